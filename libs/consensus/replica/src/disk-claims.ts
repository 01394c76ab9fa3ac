import type { PeerMessage } from '@env-cli/raft';
import { unreachable } from '@env-cli/support';

/**
 * Facts about the disk of a member that can never be undone (docs/decisions/0012-outdated-disks.md).
 *
 * The term only increases, and a vote is final within its term. The entry is committed and durable on this disk, so it is never
 * overwritten. Uncommitted entries are not included, because they can be overwritten.
 */
export interface DiskClaims {
  readonly term: number;
  /** The member that got the vote in `term`; 0 if none did. */
  readonly votedFor: number;
  /** The last committed entry and its term. */
  readonly entryTerm: number;
  readonly entryIndex: number;
}

export const noDiskClaims: DiskClaims = { term: 0, votedFor: 0, entryTerm: 0, entryIndex: 0 };

/**
 * Describes which claimed data a disk has lost; null if it has lost none. `found` is the state of the disk at the start of the
 * process, including the last entry of its log, committed or not.
 *
 * Entries are compared as in an election (raft.pdf §5.4.1). The comparison is exact: a committed entry is in every log that ends
 * with a later term, and in every log of the same term that is at least as long. A longer log with an older last term is
 * therefore detected, and a log that lost only uncommitted entries is accepted.
 */
export function describeLoss(found: DiskClaims, claimed: DiskClaims): string | null {
  if (found.term < claimed.term) return `its term is ${found.term}, but it was already in term ${claimed.term}`;
  if (found.term === claimed.term && claimed.votedFor !== 0 && found.votedFor !== claimed.votedFor) {
    const now = found.votedFor === 0 ? 'has no vote' : `has a vote for member ${found.votedFor}`;
    return `it ${now} in term ${found.term}, but it had voted for member ${claimed.votedFor}`;
  }
  if (isEntryOlder(found, claimed)) {
    return (
      `its log ends with entry ${found.entryIndex} of term ${found.entryTerm}, but it had stored` +
      ` the committed entry ${claimed.entryIndex} of term ${claimed.entryTerm}`
    );
  }
  return null;
}

/** Merges two claims about the same disk. */
export function mergeClaims(a: DiskClaims, b: DiskClaims): DiskClaims {
  const vote = isVoteOlder(a, b) ? b : a;
  const entry = isEntryOlder(a, b) ? b : a;
  if (vote === entry) return vote;
  return { term: vote.term, votedFor: vote.votedFor, entryTerm: entry.entryTerm, entryIndex: entry.entryIndex };
}

/**
 * The term and vote that a message proves to be on its sender's disk; null if it proves nothing. Only messages that wait for the
 * disk count.
 */
export function promisedBy(from: number, to: number, message: PeerMessage): Pick<DiskClaims, 'term' | 'votedFor'> | null {
  switch (message.kind) {
    case 'append-accepted':
    case 'append-rejected':
    case 'stale-term':
      return { term: message.term, votedFor: 0 };
    case 'vote-request':
      return { term: message.term, votedFor: from };
    case 'vote-reply':
      return { term: message.term, votedFor: message.granted ? to : 0 };
    case 'pre-vote-request':
      // A pre-vote request contains the sender's term plus one.
      return { term: message.term - 1, votedFor: 0 };
    case 'pre-vote-reply':
      // A granted pre-vote repeats the term of the request.
      return message.granted ? null : { term: message.term, votedFor: 0 };
    case 'append':
    case 'commit':
    case 'heartbeat':
    case 'heartbeat-reply':
    case 'read-request':
    case 'read-reply':
    case 'snapshot':
    case 'timeout-now':
    case 'committed':
      return null;
    default:
      return unreachable(message);
  }
}

function isVoteOlder(a: DiskClaims, b: DiskClaims): boolean {
  return a.term < b.term || (a.term === b.term && a.votedFor === 0);
}

function isEntryOlder(a: DiskClaims, b: DiskClaims): boolean {
  return a.entryTerm < b.entryTerm || (a.entryTerm === b.entryTerm && a.entryIndex < b.entryIndex);
}
