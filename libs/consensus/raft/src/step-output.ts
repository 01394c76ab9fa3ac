import { assert } from '@env-cli/support';

import type { Effect, Envelope } from './interface.ts';
import type { Entry, HardState, Index, MemberId } from './entry.ts';
import type { LogView } from './log-view.ts';
import type { ImmediateMessage, DurableMessage } from './message.ts';

const noEnvelopes: readonly Envelope[] = [];
const noEntries: readonly Entry[] = [];

/** Collects the effects of one step. Immediate messages are sent at once, durable messages after the write of the step. */
export class StepOutput {
  readonly #log: LogView;
  #effects: Effect[] = [];
  #last: Effect | null = null;
  #durableMessages: Envelope[] = [];
  #entries = noEntries;
  #hardState: HardState;

  /** `hardState` is the value on disk. */
  constructor(log: LogView, hardState: HardState) {
    this.#log = log;
    this.#hardState = hardState;
  }

  push(effect: Effect): void {
    this.#effects.push(effect);
  }

  /** Adds an effect after the `store` of this step, so that the effect can wait for the write. At most one per step. */
  pushAfterStore(effect: Effect): void {
    this.#last = effect;
  }

  send(to: MemberId, message: ImmediateMessage): void {
    this.#effects.push({ kind: 'send', to, message });
  }

  /** Sends the message when all writes up to the end of this step are durable. */
  sendWhenDurable(to: MemberId, message: DurableMessage): void {
    this.#durableMessages.push({ to, message });
  }

  /** Stores entries that the log already contains. At most once per step. */
  store(entries: readonly Entry[]): void {
    assert(this.#entries.length === 0, 'a step stores entries at most once');
    this.#entries = entries;
  }

  /** Resets the log on disk. The step has no other effects, except durable messages. */
  reset(index: Index, sequence: number): void {
    this.#effects.push({ kind: 'reset', sequence, index, term: this.#log.lastTerm, messages: this.#takeDurableMessages() });
  }

  /** Combines the writes and the durable messages of this step in one `store`. */
  conclude(term: HardState['term'], votedFor: HardState['votedFor']): void {
    this.#writeOrSend(term, votedFor);
    if (this.#last !== null) this.#effects.push(this.#last);
    this.#last = null;
  }

  take(): Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  #writeOrSend(term: HardState['term'], votedFor: HardState['votedFor']): void {
    const changed = term !== this.#hardState.term || votedFor !== this.#hardState.votedFor;
    if (changed) this.#hardState = { term, votedFor };
    const entries = this.#entries;
    if (!changed && entries.length === 0 && (this.#durableMessages.length === 0 || this.#log.writes.idle)) {
      // All earlier writes are durable.
      for (const envelope of this.#takeDurableMessages()) this.#effects.push({ kind: 'send', ...envelope });
      return;
    }
    this.#entries = noEntries;
    const first = entries[0]?.index ?? ((this.#log.lastIndex + 1) as Index);
    const sequence = this.#log.writes.begin(first, (first + entries.length - 1) as Index);
    const hardState = changed ? this.#hardState : null;
    this.#effects.push({ kind: 'store', sequence, hardState, entries, messages: this.#takeDurableMessages() });
  }

  /** Returns a list that does not change afterwards. Otherwise a message of a later step could be sent after an earlier write. */
  #takeDurableMessages(): readonly Envelope[] {
    if (this.#durableMessages.length === 0) return noEnvelopes;
    const promises = this.#durableMessages;
    this.#durableMessages = [];
    return promises;
  }
}
