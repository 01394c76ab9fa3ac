import type { Rows } from './refusal-row.ts';

/** The refusals of redactions, and of the reads that meet one. */
export const redactionRows = {
  redacted: {
    // Released clients know this reason, and read the newest state after it.
    reason: 'COMPACTED',
    problem: ({ environment, variable }) =>
      `the value that ${variable} had in ${environment} at that revision is redacted, and cannot be read or restored. Use other variables or a later revision`,
    namesNextStep: true,
    metadata: ({ environment, variable, oldest }) => ({ environment, variable, oldest }),
  },
  'nothing-to-redact': {
    reason: 'NOTHING_TO_REDACT',
    problem: ({ environment, variable, exists, origin }) => {
      if (origin !== '') return `${environment} inherits ${variable} from ${origin}. Redact it there`;
      return exists
        ? `${variable} in ${environment} has no earlier value in the history. Replace or unset its present value first`
        : `the history of ${environment} has no own variable ${variable}. Check both names`;
    },
    namesNextStep: true,
    metadata: ({ environment, variable }) => ({ environment, variable }),
  },
  'redaction-blocked': {
    reason: 'REDACTION_BLOCKED',
    problem: ({ obstacle, environment, variable, request }) =>
      ({
        shared: `${environment} is in a shared placement, whose regions can bring an earlier value of ${variable} back. Replace the value, and compact the history in each region`,
        delayed: `the copy of ${environment} in this region has a delay, so an earlier value of ${variable} can still arrive. End the delay with \`env-cli placement set --follow-after\`, and repeat the call here`,
        conflict: `a conflict of ${environment} can contain an earlier value of ${variable}. Take or dismiss the conflicts that \`env-cli conflicts list\` shows`,
        temporary: `${variable} in ${environment} is temporary, so its earlier value would return. Set a permanent value, or keep this one with \`env-cli mark ${environment} ${variable} --expires never\``,
        dependent: `the dependent ${environment} is pending or frozen, and still has an earlier value of ${variable}. Wait for it, or remove the cause that \`env-cli check ${environment}\` shows`,
        request: `request ${request} sets ${variable} in ${environment}, and can show an earlier value or publish it again. Wait until it has run, or close it with \`env-cli request close ${request}\``,
        'requested-copy': `request ${request} would copy an earlier value of ${variable} to ${environment}. Close it with \`env-cli request close ${request}\``,
      })[obstacle],
    namesNextStep: true,
    metadata: ({ obstacle, environment, variable, request }) => ({
      obstacle,
      environment,
      variable,
      ...(request !== undefined && { request }),
    }),
  },
} satisfies Partial<Rows>;
