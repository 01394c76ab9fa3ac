import { durationUnitsMs, formatTime } from '@env-cli/support';

/** `doctor` and `notify` find the state environments by this label. */
export const stateLabel = 'rotation/state';
/** The variable with the state as JSON. It contains no secret, so a masked read shows it. */
export const stateVariable = 'STATE';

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
  /** Rises with each new password. The target stores it with the password. */
  readonly generation: number;
  /** The user of this generation. It is published, except in the phase `prepared`. */
  readonly user: string;
  /** `urgent`: by `--now`. `held`: by `--unretire`. */
  readonly mode: 'scheduled' | 'urgent' | 'held';
  /** By `--repair`: until the publication, the published variables need not work. */
  readonly isRepair: boolean;
  /** A hash of the published credential. Empty if the rotator has not generated it, because a hash can reveal a weak password. */
  readonly digest: string;
  /** The start of the phase `prepared`, or else the publication, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** The consumers that have received this generation. Members forget reads at a restart. */
  readonly received: readonly string[];
  /** From the file, for readers that do not have it. */
  readonly everyMs: number;
  readonly drainMs: number;
  readonly stop: StopCause | null;
}

const isString = (value: unknown): boolean => typeof value === 'string';
/** The limit keeps the sum of a time and a duration within the range of `Date`. */
const isCount = (value: unknown): boolean => Number.isInteger(value) && (value as number) >= 0 && (value as number) < 1e15;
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
  received: (value) => Array.isArray(value) && value.every(isString),
  everyMs: isCount,
  drainMs: isCount,
  stop: oneOf(null, ...Object.keys(stopTexts)),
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
  readonly kind: 'overdue' | 'stuck';
  /** Completes "the rotation is overdue:". */
  readonly problem: string;
}

/** The time that a rotation may be late, or a drain may wait for its uses. */
const patienceMs = durationUnitsMs.d;
/** The time for steps that wait for nothing. */
const stepPatienceMs = durationUnitsMs.h;

/** Null if the rotation needs no operator. A null `state` is a damaged one. */
export function troubleOf(state: RotationState | null, nowMs: number): Trouble | null {
  if (state === null) return { kind: 'stuck', problem: 'its state is damaged' };
  const { phase, sinceMs, stop } = state;
  // oxlint-disable-next-line no-restricted-globals -- It formats a given time, and reads no clock.
  const since = formatTime(new Date(sinceMs));
  const after = (waitMs: number, kind: Trouble['kind'], problem: string): Trouble | null =>
    nowMs > sinceMs + waitMs ? { kind, problem } : null;
  if (stop !== null) return { kind: 'stuck', problem: stopTexts[stop] };
  if (phase === 'idle') return after(state.everyMs + patienceMs, 'overdue', `the password is from ${since}`);
  if (phase === 'prepared') return after(stepPatienceMs, 'stuck', `the password that was prepared at ${since} is not published`);
  const waitMs = state.mode === 'urgent' ? stepPatienceMs : state.drainMs + patienceMs;
  return after(waitMs, 'stuck', `the login that was replaced at ${since} is not retired`);
}
