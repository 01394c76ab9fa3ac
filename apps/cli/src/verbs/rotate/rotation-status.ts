import { type RotationState, type StopCause, type Trouble, troubleOf } from '@env-cli/editing';

import { formatTime, oneLine } from '../../output/text.ts';
import { type Action, otherUser, type Plan, type Step, type Wait } from './next-step.ts';
import type { Credential } from './target.ts';

const waitsShownMax = 100;

/** The output of `-o json`. */
export interface RotationStatus {
  readonly environment: string;
  readonly phase: RotationState['phase'] | 'new';
  readonly generation: number;
  /** The user of this generation. */
  readonly user: string | null;
  /** The start of the next rotation. Null while one is running. */
  readonly dueTime: Date | null;
  /** The steps of this run. */
  readonly done: readonly Action[];
  /** Only with `--status` and `--dry-run`: the step with which a run would begin. */
  readonly next: Action | null;
  readonly waitsFor: readonly Wait[];
  readonly waitCount: number;
  readonly stop: StopCause | null;
  readonly trouble: Trouble | null;
}

export function statusOf(
  { environment, everyMs }: Plan,
  { step, state, done }: { readonly step: Step; readonly state: RotationState | null; readonly done: readonly Action[] },
  nowMs: number,
): RotationStatus {
  const waits = step.kind === 'wait' ? step.waits : [];
  return {
    environment,
    phase: state?.phase ?? 'new',
    generation: state?.generation ?? 0,
    user: state?.user ?? null,
    dueTime: state?.phase === 'idle' ? new Date(state.sinceMs + everyMs) : null,
    done,
    next: step.kind === 'wait' || step.kind === 'stop' || step.kind === 'refuse' ? null : step.kind,
    waitsFor: waits.slice(0, waitsShownMax),
    waitCount: waits.length,
    stop: step.kind === 'stop' ? step.cause : null,
    trouble: state && troubleOf({ ...state, stop: step.kind === 'stop' ? step.cause : null }, nowMs),
  };
}

export function formatStatus({
  environment,
  phase,
  generation,
  user,
  dueTime,
  next,
  waitsFor,
  waitCount,
}: RotationStatus): string {
  const lines = [
    phase === 'new' ? `${environment}: not rotated yet` : `${environment}: ${phase}, generation ${generation}, user ${user}`,
    ...(dueTime === null ? [] : [`Next rotation: ${formatTime(dueTime)}`]),
    ...(next === null ? [] : [`Next step: ${next}`]),
    ...(waitCount === 0 ? [] : ['The old login stays enabled, because:']),
    ...waitsFor.map(({ message }) => `  - ${message}`),
    ...(waitCount > waitsFor.length ? [`  - and ${waitCount - waitsFor.length} more`] : []),
  ];
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

/** `replaced` is the credential that was published before the step. */
export function formatStep(plan: Plan, { kind, state }: Step & { readonly kind: Action }, replaced: Credential | null): string {
  const { user, generation, mode } = state;
  const old = otherUser(plan, user);
  const isForeign = replaced !== null && !plan.users.includes(replaced.user);
  const note = isForeign ? ' The earlier user is not one of the two users, so it can still log in. Disable it yourself.' : '';
  return {
    prepare: `Prepared generation ${generation} for ${user}.`,
    install: `Installed the password of ${user}.`,
    publish: `Published ${user} in ${plan.environment}.${note}`,
    retire: `Disabled the login of ${old}${mode === 'urgent' ? ', and ended its connections' : ''}.`,
    unretire: `Enabled the login of ${old}.`,
  }[kind];
}
