import type { AccessMode, Client, Grant } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { formatCount, formatTime, oneLine } from '../../output/text.ts';
import { modeTexts } from './access-status.ts';
import { denialsOfCluster, proposalFor } from './denials.ts';

/** Used in the message for a change with an unknown outcome. */
const modeChange = { checkCommand: 'env-cli access status' } as const;

/** `env-cli access dry-run`. */
export async function startDryRun(invocation: Invocation): Promise<void> {
  const { mode } = await withClient(invocation, administratorsOf);
  if (mode === 'on')
    throw refusedError(
      "access control is on, and a dry run would let every certificate do everything. Nothing was changed. If you mean that, first run 'env-cli access off'.",
    );
  await setMode(invocation, 'dry-run');
}

/** `env-cli access off`. */
export async function switchOff(invocation: Invocation): Promise<void> {
  await setMode(invocation, 'off');
}

async function setMode(invocation: Invocation, mode: AccessMode): Promise<void> {
  invocation.attempt = modeChange;
  const response = await withClient(invocation, (client) => client.access.change([{ setMode: mode }]));
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, modeTexts[mode]);
}

/** `env-cli access on`. Changes nothing if clients would lose rights that they use, unless `force` is set. */
export async function switchOn(invocation: Invocation, force: boolean): Promise<void> {
  invocation.attempt = modeChange;
  const response = await withClient(invocation, async (client) => {
    const { mode, admins } = await administratorsOf(client);
    const { principal, loginId, grants } = await client.access.whoAmI();
    if (principal === null)
      throw refusedError(
        'access control needs TLS, because only certificates prove who a client is. See docs/security/encryption.md.',
      );
    // A login or a token has only its grants in every mode, and does not see those of the administrators.
    if ((loginId !== undefined || principal.includes(':')) && !grants.some(({ role }) => role === 'admin'))
      throw refusedError(`${oneLine(principal)} is no administrator. Ask an administrator to switch access control on.`);
    // While access control is on, a client may not see the grants of the administrators.
    if (admins.length === 0 && mode !== 'on')
      throw refusedError(`the cluster has no administrator. First run 'env-cli access grant ${shellWord(principal)} admin'.`);
    if (admins.length > 0) await printMessage(invocation.io, `Administrators: ${admins.map(formatAdmin).join(', ')}.`);
    const problem = mode === 'on' ? null : await problemOf(client, mode);
    if (problem !== null && !force)
      throw refusedError(`${problem} Nothing was changed. To switch access control on anyway, add --force.`);
    return await client.access.change([{ setMode: 'on' }]);
  });
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, modeTexts.on);
}

async function administratorsOf({ access }: Client): Promise<{ readonly mode: AccessMode; readonly admins: readonly Grant[] }> {
  const admins: Grant[] = [];
  let mode: AccessMode = 'off';
  for await (const page of access.show().pages()) {
    mode = page.mode;
    admins.push(...page.items.filter(({ role }) => role === 'admin'));
  }
  return { mode, admins };
}

function formatAdmin({ subject, expireTime }: Grant): string {
  return `${oneLine(subject)}${expireTime === null ? '' : ` (until ${formatTime(expireTime)})`}`;
}

/** Returns why clients could lose rights that they use, or null. */
async function problemOf(client: Client, mode: AccessMode): Promise<string | null> {
  if (mode === 'off')
    return "without a dry run, the members do not know which requests would be denied. First run 'env-cli access dry-run'.";
  const { denials, unreached } = await denialsOfCluster(client);
  const missing = denials.filter(({ granted, dryRun }) => dryRun && !granted);
  if (missing.length > 0) {
    const principals = [...new Set(missing.map(({ principal }) => oneLine(principal)))];
    const requests = formatCount(
      missing.reduce((sum, { count }) => sum + count, 0),
      'request',
    );
    const proposal = proposalFor(missing);
    const next = `See 'env-cli access denials', and grant the missing rights${proposal === null ? '' : `, such as '${proposal.command}'`}.`;
    return `${requests} of ${principals.slice(0, 10).join(', ')} would have been denied. ${next}`;
  }
  const [first] = unreached;
  return first === undefined
    ? null
    : `member ${first.memberId} did not report the denials of the dry run: ${oneLine(first.error)}.`;
}
