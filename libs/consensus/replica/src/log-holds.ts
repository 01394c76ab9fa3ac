import type { Index, MemberId, Status, Term } from '@env-cli/raft';

/** Milliseconds within which a member that received a snapshot must reduce its distance to the end of the log. */
const catchUpMs = 60_000;

interface SnapshotHold {
  readonly term: Term;
  /** Entries after this index are kept. */
  index: Index;
  /**
   * The smallest number of entries that the receiver lacked since it has the snapshot, and when. Null while the snapshot is in
   * transit.
   */
  smallestLag: { readonly entries: number; readonly atMs: number } | null;
}

/**
 * Keeps log entries for members that receive a snapshot. Copying, sending and installing a large snapshot takes time. If the log
 * were compacted as usual, the entries after the snapshot could be gone when it arrives, and the member would need another
 * snapshot, again and again under a steady load.
 *
 * Entries are kept until the receiver needs no more of them than other followers do, as long as it catches up. The log therefore
 * grows at most by the entries that the receiver lacked when it got the snapshot, and the entries written within {@link
 * catchUpMs}.
 */
export class LogHolds {
  readonly #holds = new Map<MemberId, SnapshotHold>();

  /** Called when a snapshot of this index is in transit or will be. Replaces the previous snapshot for the member. */
  begun(to: MemberId, term: Term, index: Index): void {
    this.#holds.set(to, { term, index, smallestLag: null });
  }

  /** Called when the snapshot of this term arrived. Ignored for an earlier snapshot. */
  arrived(to: MemberId, term: Term, nowMs: number): void {
    const hold = this.#holds.get(to);
    if (hold?.term === term) hold.smallestLag = { entries: Infinity, atMs: nowMs };
  }

  failed(to: MemberId, term: Term): void {
    if (this.#holds.get(to)?.term === term) this.#holds.delete(to);
  }

  /**
   * Returns the highest index up to which the log can be compacted. `unneeded` is the highest index that no other follower needs.
   */
  releasableIndex(unneeded: number, status: Pick<Status, 'role' | 'term' | 'lastIndex' | 'followers'>, nowMs: number): number {
    let lowest = unneeded;
    for (const [to, hold] of this.#holds) {
      if (hold.smallestLag === null || isNeeded(to, hold, unneeded, status, nowMs)) lowest = Math.min(lowest, hold.index);
      else this.#holds.delete(to);
    }
    return lowest;
  }
}

function isNeeded(
  to: MemberId,
  hold: SnapshotHold,
  unneeded: number,
  { role, term, lastIndex, followers }: Parameters<LogHolds['releasableIndex']>[1],
  nowMs: number,
): boolean {
  const follower = role === 'leader' && term === hold.term ? followers.find(({ id }) => id === to) : undefined;
  if (follower === undefined) return false;
  hold.index = Math.max(hold.index, follower.matchIndex) as Index;
  if (hold.index >= unneeded) return false;
  const entries = lastIndex - hold.index;
  if (entries < hold.smallestLag!.entries) hold.smallestLag = { entries, atMs: nowMs };
  return nowMs - hold.smallestLag!.atMs <= catchUpMs;
}
