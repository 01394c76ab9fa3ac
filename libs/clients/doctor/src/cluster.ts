import { formatSize } from '@env-cli/support';

import type { Facts } from './facts.ts';
import { type Check, problem, warning } from './finding.ts';
import { diskStateOf } from './machines.ts';
import { reportedBy } from './member-warnings.ts';
import { seenStatuses, statusesOf } from './seen-members.ts';

/** As for the alarm `space-low`. */
const quotaShareMax = 0.8;

export function* versions(facts: Facts): Check {
  const statuses = yield* seenStatuses(facts);
  if (statuses[0] === undefined) return undefined;
  const { featureLevel } = statuses[0];
  const names = [...new Set(statuses.map(({ version }) => version))].toSorted();
  if (names.length > 1)
    yield warning('versions-differ', `The members run ${names.join(' and ')}.`, 'env-cli cluster upgrade FOLDER');
  else if (statuses.every(({ featureLevelMax }) => featureLevelMax > featureLevel))
    yield warning('level-not-raised', `The feature level is still ${featureLevel}.`, 'env-cli cluster level');
  return `${names[0]}, feature level ${featureLevel}`;
}

export function* quota(facts: Facts): Check {
  const [newest] = statusesOf(facts);
  if (newest === undefined) return void (yield* seenStatuses(facts));
  const { stateBytes, quotaBytes } = newest;
  const usage = `The state uses ${formatSize(stateBytes)} of ${formatSize(quotaBytes)}.`;
  // The quota refuses writes, but a full disk stops a member.
  const [message, next] = statusesOf(facts).some((status) => diskStateOf(status) !== null)
    ? [`${usage} Do not raise the quota before the disks have more space.`, 'env-cli cluster status']
    : [usage, 'env-cli cluster quota SIZE'];
  if (stateBytes >= quotaBytes) yield problem('quota-full', message, next);
  else if (stateBytes >= quotaShareMax * quotaBytes) yield warning('quota-low', message, next);
  return usage;
}

export function* alarms(facts: Facts): Check {
  const [newest] = statusesOf(facts);
  // Another member can lack the newest alarms.
  if (newest?.role !== 'leader') yield* seenStatuses(facts);
  for (const { kind, description = `The alarm ${kind} is active.` } of newest?.alarms ?? [])
    yield problem(`alarm-${kind}`, description, 'env-cli cluster alarms');
  return 'No alarm is active.';
}

/** It has no summary, because a member cannot know that it has seen all proxies. */
export function* proxy(facts: Facts): Check {
  yield* reportedBy(facts, 'proxy-');
}
