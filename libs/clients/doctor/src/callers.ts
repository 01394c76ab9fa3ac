import { formatSize, shellWord } from '@env-cli/support';

import type { CallerFacts, Facts } from './facts.ts';
import { type Check, type Finding, notChecked, unseen, warning } from './finding.ts';
import { formatMembers } from './member-warnings.ts';

const listCommand = 'env-cli cluster status --callers';

export function formatShare(share: number): string {
  return `${Math.round(100 * share)} %`;
}

/** Null if no block should be proposed. The command line would read a name with a leading hyphen as an option. */
export function blockCommandOf({ name, blockable }: Pick<CallerFacts, 'name' | 'blockable'>): string | null {
  return blockable && !name.startsWith('-') ? `env-cli access block ${shellWord(name)}` : null;
}

export function heavyCallerFindings(caller: CallerFacts): Finding[] {
  const uses = {
    time: `takes ${formatShare(caller.timeShare)} of the time of a member`,
    connections: `holds ${caller.connections} connections, and a member is near its limit`,
    space: `has added ${formatSize(caller.addedBytes)} while space was low`,
  };
  const command = blockCommandOf(caller);
  const effect = command === null ? '' : ' A block refuses all of its calls until you unblock it.';
  return Object.entries(uses)
    .filter(([resource]) => caller.heavyIn.includes(resource))
    .map(([resource, use]) =>
      warning(`caller-${resource}`, `The caller ${caller.name} ${use}.${effect}`, command ?? listCommand),
    );
}

/** It has no summary, so that the report of a healthy cluster fits on one screen. */
export function* callers({ callers: { value, gap } }: Facts): Check {
  if (gap) return yield unseen(gap);
  yield* value.callers.flatMap(heavyCallerFindings);
  const silent = value.uncountedMembers;
  if (silent.length > 0) yield notChecked('member-unseen', `${formatMembers(silent)} did not respond.`, 'env-cli cluster status');
}
