import { shellWord } from '@env-cli/support';

import type { Rows } from './refusal-row.ts';

/** The refusal of a move that would end a protection. */
export const moveRows = {
  'move-unprotected': {
    reason: 'PROTECTION_INCOMPLETE',
    problem: ({ namespace, environment, to, approvals, approvers, authors, pipelines, exempt, emergency }) => {
      const options = Object.entries({
        approvers,
        authors,
        pipelines,
        exempt,
        emergency,
        approvals: approvals > 1 ? String(approvals) : '',
        namespace: namespace === 'default' ? '' : namespace,
      }).flatMap(([option, value]) => (value === '' ? [] : [`--${option}`, value]));
      const words = ['protect', to, ...(approvals === 0 ? ['--self-approval'] : []), ...options].map(shellWord);
      const step =
        approvals > 0 && approvers === ''
          ? `give the new name and its folders the protections of ${environment}, which has several protections with different approvers`
          : `protect the new name: \`env-cli ${words.join(' ')}\``;
      return (
        `the write moves ${environment} to ${to}, which is not protected as strictly. If it is no move, delete ${environment} separately. ` +
        `Otherwise, an administrator must first ${step}`
      );
    },
    namesNextStep: true,
    metadata: ({ environment, to }) => ({ environment, to }),
  },
} as const satisfies Partial<Rows>;
