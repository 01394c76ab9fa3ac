import type { InstanceBehind, Sent } from '@env-cli/client';

import { CliError, exitCodes } from '../errors/cli-error.ts';
import { proposedCommand } from '../output/proposed-commands.ts';
import { formatCount, oneLine } from '../output/text.ts';

const namedMax = 10;
const remarks: Readonly<Record<InstanceBehind['state'], string>> = {
  waiting: '',
  disconnected: ', and has disconnected',
  frozen: ', which is frozen',
};

/** The error of a `--wait sent` without success, or null. */
export function sentErrorOf({ count, behind, incomplete, otherRegions }: Sent, namespace: string): CliError | null {
  const unasked = formatUnasked(otherRegions);
  const causes = incomplete.length === 0 ? '' : `the list of instances is incomplete: ${oneLine(incomplete.join('; '))}`;
  const [first] = behind;
  if (first !== undefined) {
    const lines = behind
      .slice(0, namedMax)
      .map(
        ({ principal, host, revision, environment, state }) =>
          `  ${oneLine(principal)}${host && ` at ${oneLine(host)}`} has revision ${revision} of ${environment}${remarks[state]}`,
      );
    if (behind.length > namedMax) lines.push(`  and ${behind.length - namedMax} more`);
    if (causes !== '') lines.push(`Also, ${causes}.`);
    const command = proposedCommand(namespace, first.state === 'frozen' ? 'check' : 'instances', first.environment);
    const problem = `the change was written, but not sent to ${behind.length} of ${formatCount(count + behind.length, 'subscribed instance')}:`;
    return new CliError(
      exitCodes.unavailable,
      [problem, ...lines, `To see the present state, run ${command}.${unasked}`].join('\n'),
    );
  }
  const command = proposedCommand(namespace, 'instances', 'ENVIRONMENT');
  if (causes !== '')
    return new CliError(exitCodes.unavailable, `the change was written, but ${causes}. Check later with ${command}.${unasked}`);
  if (count > 0) return null;
  return new CliError(
    exitCodes.unavailable,
    `the change was written, but no instance is subscribed. Programs that read once need a restart. To list them, run ${command}.${unasked}`,
  );
}

export function formatSent({ count, otherRegions }: Sent): string {
  return `Sent to ${formatCount(count, 'subscribed instance')}.${formatUnasked(otherRegions)}`;
}

/** A sentence after a space, or nothing. */
export function formatUnasked(regions: readonly string[] = []): string {
  if (regions.length === 0) return '';
  const [which, context] = regions.length === 1 ? ['region', 'its context'] : ['regions', 'their contexts'];
  return ` Instances in the ${which} ${oneLine(regions.join(', '))} were not checked: use 'env-cli instances ENVIRONMENT' with ${context}.`;
}
