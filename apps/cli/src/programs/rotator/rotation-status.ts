import { type RotationState, type StopCause, type Trouble, troubleOf } from '@env-cli/rotation';

import { formatTime, oneLine } from '../../output/text.ts';
import { type Action, type ActionStep, type Facts, otherUser, type Plan, type Step, type Wait } from './plan.ts';

const waitsShownMax = 100;

/** The output of `-o json`. */
export interface RotationStatus {
  readonly environment: string;
  readonly phase: RotationState['phase'] | 'new';
  readonly generation: number;
  /** The user of this generation. */
  readonly user: string | null;
  /** Whether `--now` has started this generation. */
  readonly isUrgent: boolean;
  /** The start of the next rotation. Null while one is running. */
  readonly dueTime: Date | null;
  /** The steps of this run. */
  readonly done: readonly Action[];
  /** Only with `--status` and `--dry-run`: the step with which a run would begin. */
  readonly next: Action | null;
  /** Only with `--dry-run --repair`: what the repair would do. */
  readonly effect: string | null;
  readonly waitsFor: readonly Wait[];
  readonly waitCount: number;
  /** From this time on, readers of the old password no longer keep its login enabled. Null without such readers. */
  readonly readersEndTime: Date | null;
  /** Why the next password cannot be published. */
  readonly obstacles: readonly string[];
  readonly stop: StopCause | null;
  readonly trouble: Trouble | null;
}

export interface RunResult {
  readonly step: Step;
  readonly state: RotationState | null;
  readonly done: readonly Action[];
  readonly effect: string | null;
}

export function statusOf(
  { environment, everyMs }: Plan,
  { step, state, done, effect }: RunResult,
  nowMs: number,
): RotationStatus {
  const waits = step.kind === 'wait' ? step.waits : [];
  const hasReaders = state?.mode === 'scheduled' && waits.some(({ kind }) => kind === 'reader');
  return {
    environment,
    phase: state?.phase ?? 'new',
    generation: state?.generation ?? 0,
    user: state?.user ?? null,
    isUrgent: state?.mode === 'urgent',
    dueTime: state?.phase === 'idle' ? new Date(state.sinceMs + everyMs) : null,
    done,
    next: step.kind === 'wait' || step.kind === 'stop' || step.kind === 'block' || step.kind === 'refuse' ? null : step.kind,
    effect,
    waitsFor: waits.slice(0, waitsShownMax),
    waitCount: waits.length,
    readersEndTime: hasReaders ? new Date(state.sinceMs + everyMs) : null,
    obstacles: step.kind === 'block' ? step.obstacles.slice(0, waitsShownMax) : [],
    stop: step.kind === 'stop' ? step.cause : null,
    trouble: state && troubleOf({ ...state, stop: step.kind === 'stop' ? step.cause : null }, nowMs),
  };
}

/** `command` is the command line of this rotation, without a request. */
export function formatStatus(status: RotationStatus, command: string): string {
  const { environment, phase, generation, user, dueTime, next, effect, waitsFor, waitCount, readersEndTime, obstacles } = status;
  const lines = [
    phase === 'new' ? `${environment}: not rotated yet` : `${environment}: ${phase}, generation ${generation}, user ${user}`,
    ...(dueTime === null ? [] : [`Next rotation: ${formatTime(dueTime)}`]),
    ...(next === null ? [] : [`Next step: ${next}`]),
    ...(effect === null ? [] : [`The repair ${effect}.`]),
    ...(obstacles.length === 0 ? [] : ['A new password would break programs, because:']),
    ...obstacles.map((obstacle) => `  - ${obstacle}`),
    ...(waitCount === 0 ? [] : [headingOf(status)]),
    ...waitsFor.map(({ message }) => `  - ${message}`),
    ...(waitCount > waitsFor.length ? [`  - and ${waitCount - waitsFor.length} more`] : []),
    ...(readersEndTime === null
      ? []
      : [
          `Restart the programs with the old password. Without a connection, they keep its login only until ${formatTime(readersEndTime)}.`,
          `If they no longer run, end the wait with '${command} --retire'.`,
        ]),
  ];
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

function headingOf({ phase, isUrgent }: RotationStatus): string {
  if (phase === 'prepared') return 'The new password is not published yet, because:';
  return isUrgent ? 'The old login is disabled, but:' : 'The old login stays enabled, because:';
}

/** `facts` are those before the step. */
export function formatStep(plan: Plan, { kind, state, isKept, warnings = [] }: ActionStep, facts: Facts): string[] {
  const { user, generation, mode } = state;
  const old = otherUser(plan, user);
  const isForeign = facts.published !== null && !plan.users.includes(facts.published.user);
  const note = isForeign ? ' The earlier user is not one of the two users, so it can still log in. Disable it yourself.' : '';
  const hasEnded = mode === 'urgent' && warnings.length === 0;
  const line = {
    prepare: `Prepared generation ${generation} for ${user}${isKept === true ? ', with its present password' : ''}.`,
    install: `Installed the password of ${user}.`,
    publish: `Published ${user} in ${plan.environment}.${note}`,
    retire: `Disabled the login of ${old}${hasEnded ? ', and ended its connections' : ''}.`,
    unretire: `Enabled the login of ${old}.`,
  }[kind];
  return [line, ...warnings.map((warning) => `Warning: ${oneLine(warning)}.`)];
}
