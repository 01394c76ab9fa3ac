import { join } from 'node:path';
import { LogFile } from '@env-cli/log-file';
import type { Entry, HardState, Index, MemberId, Term } from '@env-cli/raft';
import { DataDirectory, markBootstrapped, replaceFile } from '@env-cli/store-lmdb';
import type { Guarantees } from './guarantees.ts';
import { applyEntry, positionOf } from './counter-machine.ts';
import { logOptions } from './log-options.ts';
import { openStateUnderTest, type StateUnderTest, type SyncMode } from './state-under-test.ts';
import { InFlight } from './in-flight.ts';

/** Number of entries before the checkpoint that stay in the log for slow members. */
const logTail = 20;

/** The log, the state and the checkpoints of a member without a cluster. The caller decides which entries are committed. */
export class MemberUnderTest {
  readonly log: LogFile;
  readonly state: StateUnderTest;
  readonly #directory: DataDirectory;
  readonly #mark: (text: string) => void;
  readonly #inFlight = new InFlight();
  #toApply: Entry[] = [];
  #syncing: Promise<void> | null = null;

  private constructor(directory: DataDirectory, log: LogFile, state: StateUnderTest, mark: (text: string) => void) {
    this.#directory = directory;
    this.log = log;
    this.state = state;
    this.#mark = mark;
  }

  /** Opens an existing member, or creates it if it was never ready. Does not replay the log. */
  static async open(mode: SyncMode, path: string, ready: boolean, mark: (text: string) => void): Promise<MemberUnderTest> {
    const opening = logOptions(path);
    const directory = DataDirectory.open(path, { bootstrapped: ready, reserveBytes: 0 });
    const { memberId, diskId, clusterId } = opening.identity;
    if (directory.identity === null) directory.claim({ bootstrapId: new Uint8Array(16), clusterId: null, memberId, diskId });
    else directory.expect(ready && mode === 'checkpoint' ? opening.identity : { memberId, diskId });
    if (directory.identity?.clusterId === null) replaceFile(join(path, 'founding'), clusterId);
    const log = await LogFile.open({
      ...opening,
      createIfEmpty: !ready,
      onFailure: (failure) => {
        throw failure;
      },
    });
    let state: StateUnderTest | null = null;
    try {
      state = await openStateUnderTest(mode, path);
      const { appliedIndex } = state.snapshot(positionOf);
      // The controls store their state in another directory, and a bootstrapped directory needs a state of its own.
      if (mode === 'checkpoint') markBootstrapped(path, clusterId);
      directory.expectLogFrom(log.contents.previous.index + 1, appliedIndex);
      return new MemberUnderTest(directory, log, state, mark);
    } catch (error) {
      await log.close();
      await state?.close(false);
      directory.close();
      throw error;
    }
  }

  get applied(): number {
    return this.state.snapshot(positionOf).appliedIndex;
  }

  /**
   * Recovers like a member after its start: applies the committed entries in the log. If the state is ahead of the log, a
   * snapshot was installed just before the crash. The log then starts after the state.
   */
  async recover({ committed }: Guarantees): Promise<void> {
    const { appliedIndex, appliedTerm } = this.state.snapshot(positionOf);
    const { lastIndex } = this.log.contents;
    if (appliedIndex > lastIndex) {
      await new Promise<void>((resolve) => {
        this.log.reset(appliedIndex as Index, appliedTerm as Term, resolve);
      });
      return;
    }
    const termOf = (index: number) => committed.find(({ from, to }) => from <= index && index <= to)?.term;
    for (let from = appliedIndex + 1; from <= lastIndex;) {
      const entries = await new Promise<Entry[]>((resolve) => {
        this.log.read(from as Index, (lastIndex + 1) as Index, 64 * 1024, resolve);
      });
      const chosen = entries.slice(0, entries.findIndex(({ index, term }) => termOf(index) !== term) >>> 0);
      if (chosen.length > 0) this.#apply(chosen);
      if (chosen.length < entries.length || entries.length === 0) return;
      from += entries.length;
    }
  }

  /**
   * Appends entries. Once they are durable, applies them if they are committed, and records this. Waits if too many writes are
   * running.
   */
  async write(entries: readonly Entry[], hardState: HardState | null, committed: boolean): Promise<void> {
    const first = entries[0];
    const last = entries.at(-1);
    if (committed && first !== undefined && last !== undefined) this.#mark(`commit ${first.index} ${last.index} ${first.term}`);
    this.#inFlight.begin();
    this.log.append({ hardState, entries }, () => {
      if (hardState !== null) this.#mark(`voted ${hardState.term} ${hardState.votedFor ?? 0}`);
      if (committed && this.#toApply.push(...entries) === entries.length) setImmediate(() => this.#applyWaiting());
      this.#inFlight.end();
    });
    await this.#inFlight.atMost(6);
  }

  /** Waits until all written entries are durable and the committed ones are applied. */
  async settle(): Promise<void> {
    await this.#inFlight.atMost(0);
    this.#applyWaiting();
    await this.#syncing;
  }

  /** Creates a checkpoint and releases the log entries before it. */
  sync(): Promise<void> {
    this.#syncing = this.#sync();
    return this.#syncing;
  }

  async #sync(): Promise<void> {
    const index = await this.state.sync();
    if (index > logTail) this.log.release((index - logTail) as Index);
  }

  async close(isGraceful: boolean): Promise<void> {
    await this.settle();
    await this.log.close();
    await this.state.close(isGraceful);
    this.#directory.close();
  }

  #applyWaiting(): void {
    const entries = this.#toApply;
    this.#toApply = [];
    if (entries.length === 0) return;
    this.#apply(entries);
    if (this.state.isSyncDue()) void this.sync();
  }

  #apply(entries: readonly Entry[]): void {
    this.state.transact((tables) => {
      for (const { index, term } of entries) applyEntry(tables, index, term);
    });
    this.#mark(`applied ${entries.at(-1)!.index}`);
  }
}

/** Creates entries. Their effect depends only on index and term, see `applyEntry`. */
export function entriesOf(from: number, to: number, term: number, bytes: number): Entry[] {
  const data = new Uint8Array(bytes).fill(term);
  return Array.from({ length: to - from + 1 }, (_, i) => ({
    index: (from + i) as Index,
    term: term as Term,
    kind: 'command',
    data,
  }));
}

export function voteOf(term: number, votedFor: number): HardState {
  return { term: term as Term, votedFor: votedFor === 0 ? null : (votedFor as MemberId) };
}
