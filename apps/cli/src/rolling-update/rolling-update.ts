import { restartObstacle, rollOrder, type RollMember } from '@env-cli/operating';

import { CliError, exitCodes, refusedError, usageError } from '../errors/cli-error.ts';

/** The connections of an update to the world. */
export interface RollPorts {
  /** Empty if no member responds. */
  readonly survey: () => Promise<readonly RollMember[]>;
  /** Must be fast, because a restart can take less than a second. */
  readonly isDown: (memberId: number) => Promise<boolean>;
  /** Runs the command for at most `limitMs`. Returns its problem, or null. Never rejects. */
  readonly restart: (memberId: number, limitMs: number) => Promise<string | null>;
  readonly report: (line: string) => Promise<void>;
  /** Gets the line before a restart. Defaults to `report`. */
  readonly announce?: (line: string) => Promise<void>;
  readonly pause: (durationMs: number) => Promise<void>;
  readonly nowMs: () => number;
}

export interface RollLimits {
  readonly waitMs: number;
  readonly settleMs: number;
}

const pollMs = { stop: 50, health: 250 } as const;
/** No member has this id, so the rule for all others applies to every member. */
export const noMember = 0;
const waitMsDefault = 600_000;
const waitMsMax = 86_400_000;
const settleMsDefault = 10_000;

/** Checks `--wait` and `--settle`. */
export function rollLimitsOf(flags: { readonly wait?: number; readonly settle?: number }): RollLimits {
  const { wait: waitMs = waitMsDefault, settle: settleMs = settleMsDefault } = flags;
  if (waitMs <= settleMs || waitMs > waitMsMax)
    throw usageError(`--wait must be longer than --settle (${settleMs / 1000}s), and at most 1d`);
  return { waitMs, settleMs };
}

/** A member that is down is first. Otherwise a failed update could not be reverted. */
export function orderOf(members: readonly RollMember[], ids: readonly number[]): RollMember[] {
  return rollOrder(members.filter(({ memberId }) => ids.includes(memberId))).toSorted(
    (a, b) => Number(a.connected) - Number(b.connected),
  );
}

/** Restarts the members one at a time. The order is chosen again at each step, because the leader can change. */
export async function rollMembers(
  ids: readonly number[],
  ports: RollPorts,
  limits: RollLimits,
  adviceFor: (remaining: readonly number[]) => string = continuationOf,
): Promise<void> {
  let remaining = ids;
  try {
    while (remaining.length > 0) {
      const done = await rollOne(remaining, ports, limits);
      remaining = remaining.filter((id) => id !== done);
    }
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(error.exitCode, `${error.message}${adviceFor(remaining)}`);
  }
}

function continuationOf(remaining: readonly number[]): string {
  return `. See 'env-cli cluster status', and continue with --members ${remaining.join(',')}. Omit a member that is already updated, because it would not restart`;
}

async function rollOne(remaining: readonly number[], ports: RollPorts, { waitMs, settleMs }: RollLimits): Promise<number> {
  const deadlineMs = ports.nowMs() + waitMs;
  let reported = '';
  const waitBecause = async (why: string, pauseMs: number = pollMs.health): Promise<void> => {
    if (ports.nowMs() >= deadlineMs) throw new CliError(exitCodes.unavailable, `the time of --wait has ended: ${why}`);
    if (why !== reported) await ports.report(`Waiting: ${why}.`);
    reported = why;
    await ports.pause(pauseMs);
  };

  const { memberId, role, connected } = await nextMember(remaining, ports, waitBecause);
  await (ports.announce ?? ports.report)(`Restarting member ${memberId} (${connected ? role : 'down'}).`);
  let hasFailed = false;
  const command = ports.restart(memberId, deadlineMs - ports.nowMs()).then((problem) => {
    hasFailed = problem !== null;
    return problem;
  });
  // Many commands return before the member stops. Without this wait, all members would look healthy and then stop together.
  const isStopAwaited = async (): Promise<boolean> => connected && !hasFailed && !(await ports.isDown(memberId));
  try {
    while (await isStopAwaited()) await waitBecause(`member ${memberId} has not stopped`, pollMs.stop);
  } finally {
    await command;
  }
  const problem = await command;
  if (problem !== null) throw refusedError(`member ${memberId}: ${problem}`);

  for (let healthySinceMs = Infinity; ;) {
    const obstacle = restartObstacle(await ports.survey(), noMember);
    healthySinceMs = obstacle === null ? Math.min(healthySinceMs, ports.nowMs()) : Infinity;
    if (ports.nowMs() - healthySinceMs >= settleMs) return memberId;
    await waitBecause(obstacle ?? `member ${memberId} must stay healthy for ${settleMs / 1000} s`);
  }
}

async function nextMember(
  remaining: readonly number[],
  ports: RollPorts,
  waitBecause: (why: string) => Promise<void>,
): Promise<RollMember> {
  for (;;) {
    const members = await ports.survey();
    const [next] = orderOf(members, remaining);
    const obstacle = restartObstacle(members, next?.memberId ?? noMember);
    if (obstacle !== null) await waitBecause(obstacle);
    else if (next === undefined) throw refusedError(`the cluster no longer has member ${remaining.join(', ')}`);
    else return next;
  }
}
