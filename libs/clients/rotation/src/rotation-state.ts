import { durationUnitsMs, formatTime } from '@env-cli/support';

/** `doctor` and `notify` find the state environments by this label. */
export const stateLabel = 'rotation/state';
/** The variable with the state as JSON. It contains no secret, so a masked read shows it. */
export const stateVariable = 'STATE';
/** The variable with the password that a rotation has prepared. */
export const preparedVariable = 'NEXT_PASSWORD';

/** Why a rotation needs an operator. */
export const stopTexts = {
  'lost-step': 'the target has a later generation than the state, as after a restore or a forced move',
  'variables-changed': 'the published variables differ from the state',
  'foreign-user': 'the published user is not one of the two users',
  'login-failed': 'the published credential does not work',
  'other-enabled': 'the user that is not published can log in, so it may be in use',
  'install-failed': 'the new credential does not work, and was not published',
} as const;

export type StopCause = keyof typeof stopTexts;

export interface RotationState {
  /** The environment with the published variables. */
  readonly environment: string;
  readonly phase: 'prepared' | 'draining' | 'idle';
  /**
   * Rises with each new password. The target stores it with the password, which reveals in each phase that a restore has set the state
   * back. A disabled login alone would not show that during a drain.
   */
  readonly generation: number;
  /** The user of this generation. It is published, except in the phase `prepared`. */
  readonly user: string;
  /** `urgent`: by `--now`. `held`: by `--unretire`. */
  readonly mode: 'scheduled' | 'urgent' | 'held';
  /** By `--repair`: until the publication, the published variables need not work. */
  readonly isRepair: boolean;
  /**
   * A hash of the published credential. Empty if the rotator has not generated it, because a hash can reveal a weak password.
   * A revision could not take its place, because revisions differ after a move.
   */
  readonly digest: string;
  /** The start of the phase `prepared`, or else the publication, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** The consumers that have received this generation. Members forget reads at a restart. */
  readonly received: readonly string[];
  /** From the file, for readers that do not have it. */
  readonly everyMs: number;
  readonly drainMs: number;
  readonly stop: StopCause | null;

  // A state that version 0.5.0 has stored lacks the remaining fields.

  /** The names of the variables with the user and the password. */
  readonly variables?: readonly string[];
  /** The id of the cluster in which the rotation began. The target names it too. It stays after a move to another region. */
  readonly origin?: string;
  /** A recent run. A run that has nothing else to store writes the state only after {@link runRecordMs}. */
  readonly runMs?: number;
  /** Since when the runs of a drain have seen no sign of use. 0 if the last run has seen one. */
  readonly quietMs?: number;
  /** The instances that have read the published password, and those that have read only the old one. Members forget reads. */
  readonly holders?: readonly string[];
  readonly readers?: readonly string[];
  /** When a run found that the last reader had the new password, or 0. */
  readonly servedMs?: number;
  /** Why the next password cannot be published, or empty. */
  readonly obstacle?: string;
}

/** Each write of the state is a revision, which mirrors and notifications see. */
export const runRecordMs = 12 * durationUnitsMs.h;

const isString = (value: unknown): boolean => typeof value === 'string';
/** The limit keeps the sum of a time and a duration within the range of `Date`. */
const isCount = (value: unknown): boolean => Number.isInteger(value) && (value as number) >= 0 && (value as number) < 1e15;
const isNames = (value: unknown): boolean => Array.isArray(value) && value.every(isString);
const optional = (accepts: (value: unknown) => boolean) => (value: unknown) => value === undefined || accepts(value);
const oneOf = (...choices: readonly unknown[]): ((value: unknown) => boolean) => choices.includes.bind(choices);

const fieldRules: Readonly<Record<keyof RotationState, (value: unknown) => boolean>> = {
  environment: isString,
  phase: oneOf('prepared', 'draining', 'idle'),
  generation: isCount,
  user: isString,
  mode: oneOf('scheduled', 'urgent', 'held'),
  isRepair: oneOf(true, false),
  digest: isString,
  sinceMs: isCount,
  received: isNames,
  everyMs: isCount,
  drainMs: isCount,
  stop: oneOf(null, ...Object.keys(stopTexts)),
  variables: optional(isNames),
  origin: optional(isString),
  runMs: optional(isCount),
  quietMs: optional(isCount),
  holders: optional(isNames),
  readers: optional(isNames),
  servedMs: optional(isCount),
  obstacle: optional(isString),
};

export function encodeState(state: RotationState): string {
  return JSON.stringify(state, Object.keys(fieldRules));
}

export interface StateEnvironment {
  readonly variables: readonly { readonly name: string; readonly value: string | null }[];
}

/** Null if the environment has no valid state. */
export function stateIn({ variables }: StateEnvironment): RotationState | null {
  try {
    const state = JSON.parse(variables.find(({ name }) => name === stateVariable)?.value ?? '') as Record<string, unknown>;
    return Object.entries(fieldRules).every(([key, accepts]) => accepts(state[key])) ? (state as unknown as RotationState) : null;
  } catch {
    return null;
  }
}

export interface Trouble {
  readonly kind: 'overdue' | 'stuck' | 'silent' | 'waiting';
  /** Completes "the rotation is overdue:". */
  readonly problem: string;
}

/** The time that a rotation may be late, or a drain may wait for its uses. */
const patienceMs = durationUnitsMs.d;
/** The time for steps that wait for nothing. */
const stepPatienceMs = durationUnitsMs.h;
/** The warning about readers comes this long before their login ends, or after half of `every` if that is later. */
const noticeMsMax = 7 * durationUnitsMs.d;

// oxlint-disable-next-line no-restricted-globals -- It formats a given time, and reads no clock.
const timeOf = (ms: number): string => formatTime(new Date(ms));

/** Null if the rotation needs no operator. A null `state` is a damaged one. */
export function troubleOf(state: RotationState | null, nowMs: number): Trouble | null {
  if (state === null) return { kind: 'stuck', problem: 'its state is damaged' };
  const { stop, obstacle, runMs = Infinity } = state;
  if (stop !== null) return { kind: 'stuck', problem: stopTexts[stop] };
  if (obstacle) return { kind: 'stuck', problem: obstacle };
  // The hour is for a rotator that runs once a day.
  const isSilent = nowMs > runMs + patienceMs + stepPatienceMs;
  const silence = isSilent ? ({ kind: 'silent', problem: `its last recorded run was at ${timeOf(runMs)}` } as const) : null;
  return delayOf(state, nowMs) ?? silence ?? noticeOf(state, nowMs);
}

function delayOf(state: RotationState, nowMs: number): Trouble | null {
  const { phase, mode, sinceMs, everyMs, drainMs, readers = [], servedMs = 0 } = state;
  const since = timeOf(sinceMs);
  const after = (waitMs: number, kind: Trouble['kind'], problem: string): Trouble | null =>
    nowMs > sinceMs + waitMs ? { kind, problem } : null;
  if (phase === 'idle') return after(everyMs + patienceMs, 'overdue', `the password is from ${since}`);
  if (phase === 'prepared') return after(stepPatienceMs, 'stuck', `the password that was prepared at ${since} is not published`);
  const plannedMs =
    mode === 'scheduled' && readers.length > 0 ? Math.max(everyMs, drainMs) : Math.max(0, servedMs - sinceMs) + drainMs;
  const waitMs = mode === 'urgent' ? stepPatienceMs : plannedMs + patienceMs;
  return after(waitMs, 'stuck', `the login that was replaced at ${since} is not retired`);
}

function noticeOf({ phase, mode, sinceMs, everyMs, readers = [] }: RotationState, nowMs: number): Trouble | null {
  const dueMs = sinceMs + everyMs;
  if (phase !== 'draining' || mode !== 'scheduled' || readers.length === 0) return null;
  if (nowMs < dueMs - Math.min(noticeMsMax, everyMs / 2)) return null;
  return { kind: 'waiting', problem: `programs may still have the old password, whose login ends at ${timeOf(dueMs)}` };
}

/** A restore raises the revision by this number (docs/decisions/0020-backup-and-restore.md). */
const restoreRevisionStep = 2 ** 32;

interface Revised {
  readonly variables: readonly { readonly name: string; readonly modifyRevision: number | bigint }[];
}

/** A read of the published variables. `revision` is that of the cluster. */
interface Published extends Revised {
  readonly revision: number;
}

export type RotationChange = 'variables' | 'restore' | null;

/**
 * What has happened since the rotator last compared the published variables with its state and with the target. This needs no secret,
 * because each write of the state follows that comparison.
 */
export function changeSinceRun(own: Revised, names: readonly string[], published: Published): RotationChange {
  const revisionOf = ({ variables }: Revised, variable: string): number =>
    Number(variables.find(({ name }) => name === variable)?.modifyRevision ?? Infinity);
  const written = revisionOf(own, stateVariable);
  if (names.some((name) => revisionOf(published, name) > written)) return 'variables';
  return published.revision - written >= restoreRevisionStep ? 'restore' : null;
}

/** Like {@link changeSinceRun}, with masked reads. It skips a state of version 0.5.0, which does not name its variables. */
export async function findChangeSinceRun(
  own: StateEnvironment & Revised,
  read: (environment: string, variables: string[]) => Promise<Published>,
): Promise<RotationChange> {
  const state = stateIn(own);
  if (state?.variables === undefined || state.phase === 'prepared') return null;
  return changeSinceRun(own, state.variables, await read(state.environment, [...state.variables]));
}
