import type { Alarm, Environment, Finding, Mirror } from '@env-cli/client';
import { stateIn, troubleOf } from '@env-cli/rotation';
import { shellWord } from '@env-cli/support';

import { formatCount, formatTime } from '../../output/text.ts';
import { clip, type Event, idOf, listText, textOf } from './event.ts';
import type { ProblemPosition } from './position.ts';

/** Returns the active problems that were not reported yet, and the next position. */
export function newProblems(
  before: ProblemPosition,
  active: readonly Event[],
): { readonly events: readonly Event[]; readonly position: ProblemPosition } {
  const added = active.filter(({ id }) => !before.active.includes(id));
  const hasEnded = active.length - added.length < before.active.length;
  return {
    events: added.map((event) => ({ ...event, id: idOf(event.id, before.round) })),
    position: { active: active.map(({ id }) => id), round: before.round + Number(hasEnded) },
  };
}

/** Null if the mirror needs no operator. The event omits the error of the target, which another system has written. */
export function mirrorEvent(mirror: Mirror, time: Date): Event | null {
  const { namespace, name, createRevision, failedCount, missingRight, fenced = false, abandonedCount = 0 } = mirror;
  const causes = [
    [fenced, 'fenced', 'has stopped, because another cluster wrote to its target'],
    [missingRight !== '', 'owner-lacks-right', 'has stopped, because its owner lacks a right'],
    [failedCount > 0, 'dead-letter', `could not deliver ${formatCount(failedCount, 'environment')}`],
    [abandonedCount > 0, 'abandoned', `no longer updates ${formatCount(abandonedCount, 'environment')}`],
  ] as const;
  const [, cause, problem] = causes.find(([applies]) => applies) ?? [];
  if (cause === undefined) return null;
  return {
    type: 'mirror.failed',
    id: idOf('mirror', namespace, name, createRevision, cause),
    time,
    data: { namespace, mirror: name, cause, failedCount },
    text: textOf(namespace, `The mirror ${name} ${problem}. See 'env-cli mirror status ${shellWord(name)}'.`),
  };
}

/** Null if the rotation with this state environment needs no operator. */
export function rotationEvent(own: Environment, time: Date): Event | null {
  const { namespace, name } = own;
  const state = stateIn(own);
  const trouble = troubleOf(state, time.getTime());
  if (trouble === null) return null;
  const { kind, problem } = trouble;
  return {
    type: `rotation.${kind}`,
    id: idOf('rotation', namespace, name, problem),
    time,
    data: { namespace, state: name, problem },
    text: textOf(namespace, `The rotation in ${name} is ${kind}: ${problem}. See 'env-cli rotate -f FILE --status'.`),
  };
}

export function alarmEvent({ kind, memberId, index, raisedTime, description = '' }: Alarm, now: Date): Event {
  const problem = clip(description);
  const headline = `The cluster raised the alarm ${kind}${memberId === 0 ? '' : ` for member ${memberId}`}.`;
  return {
    type: 'alarm.raised',
    id: idOf('alarm', kind, memberId, index, raisedTime),
    time: raisedTime ?? now,
    data: { kind, memberId, index, problem },
    text: textOf('default', headline, problem, "See 'env-cli cluster alarms'."),
  };
}

/** The result of a daily check. `first` has the findings with the earliest times. */
export interface Expiries {
  readonly namespace: string;
  readonly first: readonly Finding[];
  readonly count: number;
}

export function expiryEvent({ namespace, first, count }: Expiries, previousCheckMs: number, time: Date): Event {
  const variables = first.map(({ environment, variable, kind, expireTime }) => ({ environment, variable, kind, expireTime }));
  const names = first.map(({ environment, variable, expireTime }) => `${variable} in ${environment} (${formatTime(expireTime)})`);
  return {
    type: 'secrets.expiring',
    id: idOf('expiry', namespace, previousCheckMs),
    time,
    data: { namespace, variables, variableCount: count },
    text: textOf(namespace, `Expired, or expiring within 14 days: ${listText(names, count)}. See 'env-cli check'.`),
  };
}
