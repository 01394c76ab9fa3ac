import { Violation } from './checks.ts';
import { harmlessCauses } from './connections.ts';
import type { FaultContext } from './fault-context.ts';
import type { Random } from './random.ts';
import type { EffectCounts } from './watched-core.ts';

interface CheckedRun {
  /** Runs events until the condition holds. */
  readonly runUntil: (done: () => boolean) => void;
  readonly effects: Readonly<EffectCounts>;
}

/**
 * Breaks connections of the leader, and then kills it, while clients write. No other fault may be active, because it could cause
 * or prevent an election.
 */
export function checkFailover(context: FaultContext, random: Random, { runUntil, effects }: CheckedRun): void {
  const { members, connections, timeline, electionMs } = context;
  if (members.length < 3) return;
  const newestTerm = (): number => Math.max(...members.map(({ status }) => status?.term ?? 0));
  const passElectionTimeout = (): void => {
    const endMs = timeline.nowMs + electionMs;
    runUntil(() => timeline.nowMs >= endMs);
  };
  runUntil(() => members.every(({ status }) => status?.leader != null && status.term === newestTerm()));
  const leader = context.leader!;
  const term = newestTerm();
  const one = [random.pick(members.filter((member) => member !== leader))];

  for (const [peers, cause] of [
    [random.pick([one, members, members]), random.pick(harmlessCauses)],
    [one, 'rejecting firewall'],
  ] as const) {
    connections.break(leader, peers, cause, random);
    passElectionTimeout();
    if (context.leader !== leader || newestTerm() !== term)
      throw new Violation('a broken connection deposes no leader', `member ${leader.id} lost term ${term} (${cause})`);
  }

  // A snapshot can complete after the stop of its sender, and then counts as a message of a running leader.
  if (effects['send-snapshot'] > 0) return;
  leader.crash('the check of the failover');
  passElectionTimeout();
  // With more than two remaining voters, the vote can still be split.
  if (members.length === 3 ? context.leader === null : newestTerm() === term)
    throw new Violation('a stopped leader is replaced without a timeout', `member ${leader.id} has no successor`);
}
