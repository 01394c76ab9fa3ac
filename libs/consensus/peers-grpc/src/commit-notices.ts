import type { PeerMessage } from '@env-cli/raft';

/** Maximum delay in milliseconds of a commit notice that its receiver does not wait for. */
export const noticeDelayMs = 20;

/**
 * Decides when the commit notices for one member are sent.
 *
 * A notice in its own frame wakes both members. While writes follow each other, it can share the frame of the next append instead.
 * This is safe, because Raft allows the network to delay any message.
 */
export class CommitNotices {
  readonly #flush: () => void;
  /** Whether the receiver waits for commits. True until it reports otherwise. */
  #isAwaited = true;
  /** The index of the last configuration that was sent. */
  #configurationIndex = 0;
  /** Set for {@link noticeDelayMs} after a notice was sent alone, and extended by each append. Notices are delayed only during that time. */
  #timer: NodeJS.Timeout | null = null;

  /** `flush` is called when delayed notices are due. */
  constructor(flush: () => void) {
    this.#flush = flush;
  }

  /** Records whether the receiver waits for commits. */
  setAwaited(isAwaited: boolean): void {
    this.#isAwaited = isAwaited;
    if (isAwaited) this.#flush();
  }

  /** Returns true if the unsent messages wait for a further one. Otherwise the caller must send them now. */
  delays(messages: readonly PeerMessage[]): boolean {
    for (const message of messages) {
      if (message.kind !== 'append') continue;
      // An append contains the commit index, so the next notice can wait for the whole delay again.
      this.#timer?.refresh();
      for (const { kind, index } of message.entries) if (kind === 'configuration') this.#configurationIndex = index;
    }
    // The notice about a configuration can be the last message to a removed member.
    const canWait = messages.every((message) => message.kind === 'commit' && message.commit > this.#configurationIndex);
    if (this.#isAwaited || !canWait) return false;
    if (this.#timer !== null) return true;
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#flush();
    }, noticeDelayMs);
    return false;
  }

  /** Sends delayed notices, and delays no further ones. */
  close(): void {
    this.setAwaited(true);
    if (this.#timer !== null) clearTimeout(this.#timer);
  }
}

/** Removes each notice that the append after it repeats. An append alone is encoded only once for all members. */
export function withoutRepeatedNotices(messages: readonly PeerMessage[]): readonly PeerMessage[] {
  return messages.filter((message, at) => {
    const next = messages[at + 1];
    if (message.kind !== 'commit' || next?.kind !== 'append') return true;
    return Math.min(next.commit, next.previousIndex) < message.commit;
  });
}
