import type { StateHashes } from '@env-cli/environments';
import type { Entry } from '@env-cli/raft';
import { assert } from '@env-cli/support';

import type { AppliedResult, ApplyObserver, Clock, StateMachine, StateStore } from './ports.ts';

/**
 * The number of commands and the time after which a transaction takes no further entries. It never waits for entries, so only a
 * backlog makes it long. Each transaction wakes the API thread and can rewrite pages, which costs as much as dozens of writes.
 */
const transactionLimits = { commandsMax: 2048, durationMs: 20 } as const;
/** The limits while the store is slow. The delay between transactions limits the rate of writes only if they are short. */
const slowTransactionLimits = { commandsMax: 256, durationMs: 2 } as const;

export interface ApplyLoopPorts {
  readonly store: StateStore;
  readonly machine: StateMachine;
  readonly observer: ApplyObserver;
  readonly clock: Clock;
  /** Asks the host to call `turn` soon. */
  readonly wake: () => void;
}

/** Identifies this process. The loop reports only the results of requests that this process accepted (`RequestId`). */
export interface ApplyLoopOptions {
  readonly memberId: number;
  readonly startNonce: number;
  /** The applied index of the state when it was opened. */
  readonly appliedIndex: number;
}

/**
 * Applies committed entries to the state in order, one transaction at a time, and makes checkpoints.
 *
 * The grouping of entries into transactions affects only speed. The state after entry n is always the same.
 */
export class ApplyLoop {
  readonly #ports: ApplyLoopPorts;
  readonly #options: ApplyLoopOptions;
  /** Entries to apply, starting at `#next`. The core limits their size (`RaftOptions.applyingBytesMax`). */
  #entries: Entry[] = [];
  #next = 0;
  #appliedIndex: number;

  constructor(options: ApplyLoopOptions, ports: ApplyLoopPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#appliedIndex = options.appliedIndex;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get idle(): boolean {
    return this.#next === this.#entries.length;
  }

  apply(entries: readonly Entry[]): void {
    if (this.idle) {
      this.#entries = [];
      this.#next = 0;
    } else if (this.#next > this.#entries.length / 2) {
      // Applied entries are also removed while others wait: if the load equals the speed of the disk, the queue is never empty.
      this.#entries = this.#entries.slice(this.#next);
      this.#next = 0;
    }
    for (const entry of entries) this.#entries.push(entry);
    this.#ports.wake();
  }

  /**
   * Runs one transaction if entries wait, then starts a checkpoint if one is due. Throws if the state cannot be written; the
   * member must then stop.
   */
  turn(): void {
    if (!this.idle) this.#transact();
    const { store, observer, clock } = this.#ports;
    const nowMs = clock.monotonicMs();
    if (store.checkpointDue(nowMs)) store.checkpoint(nowMs, (appliedIndex) => observer.checkpointed(appliedIndex));
    if (!this.idle) this.#ports.wake();
  }

  /** Called after the state was replaced by one that has applied `appliedIndex`. The loop must be idle. */
  replaced(appliedIndex: number): void {
    assert(this.idle, 'a state is replaced only after all waiting entries are applied');
    this.#appliedIndex = appliedIndex;
  }

  #transact(): void {
    const { store, machine, observer, clock } = this.#ports;
    const results: AppliedResult[] = [];
    const first = this.#next;
    let end = first;
    let hashes: StateHashes | null = null;
    let progress = { revision: 0, backgroundDue: false };
    const { commandsMax, durationMs } = store.isSlow() ? slowTransactionLimits : transactionLimits;
    store.transact((tables) => {
      const transaction = machine.begin(tables);
      const untilMs = clock.monotonicMs() + durationMs;
      let commands = 0;
      do {
        const entry = this.#entries[end]!;
        assert(entry.index === this.#appliedIndex + 1 + (end - first), 'entries are applied in order, and each only once');
        const outcome = transaction.apply(entry);
        for (const { requestId, result } of outcome.outcomes) {
          commands++;
          if (requestId.member !== this.#options.memberId || requestId.startNonce !== this.#options.startNonce) continue;
          results.push({ counter: requestId.counter, index: entry.index, result });
        }
        hashes = outcome.hashes ?? hashes;
        end++;
      } while (end < this.#entries.length && commands < commandsMax && clock.monotonicMs() < untilMs);
      progress = transaction.finish();
    });
    const { index, term } = this.#entries[end - 1]!;
    this.#next = end;
    this.#appliedIndex = index;
    if (this.idle) {
      this.#entries = [];
      this.#next = 0;
    }
    observer.applied({ index, term, revision: progress.revision, results, hashes });
    // Reported after each transaction until no background work remains. The report leads to a further entry, which continues the
    // work.
    if (progress.backgroundDue) observer.backgroundDue();
  }
}
