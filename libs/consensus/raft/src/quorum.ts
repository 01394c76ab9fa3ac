import type { Configuration } from './configuration.ts';
import type { MemberId } from './entry.ts';

/** The size of a majority: more than half of the voters. */
export function quorumOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * The highest value that a quorum has reached: the commit index from match indexes, or the confirmed round from acknowledged
 * rounds. A joint configuration needs a quorum of both halves.
 */
export function reachedByQuorum(configuration: Configuration, reachedBy: (voter: MemberId) => number): number {
  const incoming = reachedByMajority(configuration.voters, reachedBy);
  if (configuration.votersOutgoing.length === 0) return incoming;
  return Math.min(incoming, reachedByMajority(configuration.votersOutgoing, reachedBy));
}

// Quadratic in the number of voters, but without allocations. This function runs for every acknowledgement.
function reachedByMajority(voters: readonly MemberId[], reachedBy: (voter: MemberId) => number): number {
  const quorum = quorumOf(voters.length);
  let best = 0;
  for (const candidate of voters) {
    const value = reachedBy(candidate);
    if (value <= best) continue;
    let count = 0;
    for (const voter of voters) if (reachedBy(voter) >= value) count++;
    if (count >= quorum) best = value;
  }
  return best;
}

/** The result of an election. `lost` means that the missing votes cannot change the result. */
export type Tally = 'won' | 'lost' | 'open';

/** Counts votes. A joint configuration is won with both halves and lost with one of them. */
export function tally(configuration: Configuration, votes: ReadonlyMap<MemberId, boolean>): Tally {
  const incoming = tallyMajority(configuration.voters, votes);
  if (configuration.votersOutgoing.length === 0) return incoming;
  const outgoing = tallyMajority(configuration.votersOutgoing, votes);
  if (incoming === outgoing) return incoming;
  return incoming === 'lost' || outgoing === 'lost' ? 'lost' : 'open';
}

function tallyMajority(voters: readonly MemberId[], votes: ReadonlyMap<MemberId, boolean>): Tally {
  const quorum = quorumOf(voters.length);
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === true) granted++;
    else if (vote === undefined) missing++;
  }
  if (granted >= quorum) return 'won';
  return granted + missing >= quorum ? 'open' : 'lost';
}
