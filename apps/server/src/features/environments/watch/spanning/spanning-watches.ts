import type { Identity } from '@env-cli/access';
import type { Status } from '@env-cli/wire';

import type { ResumePosition } from '../../../../calls/cursors/resume-token.ts';
import type { Encoded } from '../../../../calls/requests/service-definition.ts';
import type { Lag } from '../../../../calls/responses/lag.ts';
import { WatchIds } from '../watch-ids.ts';
import type { WatchLags } from '../watch-lags.ts';
import type { WatchWriter } from '../watch-writer.ts';
import type { Watched } from './slot-logs.ts';
import { type SpanningHost, SpanningWatch } from './spanning-watch.ts';

/** Reads of one stream that run or whose changes are unread. It limits the memory for a client that stops reading. */
const readsMax = 32;

export interface SpanningServices extends Pick<SpanningHost, 'logs' | 'access' | 'admit'> {
  readonly writer: WatchWriter;
  readonly lags: WatchLags;
  readonly statusOf: (error: unknown) => Status;
  /** Called when there is a new message. */
  readonly wake: () => void;
}

/** The watches of one stream that span regions, and their messages. */
export class SpanningWatches {
  readonly #services: SpanningServices;
  readonly #watches = new Map<bigint, SpanningWatch>();
  readonly #started = new Set<bigint>();
  readonly #messages: { readonly message: Encoded; readonly onTaken?: () => void }[] = [];
  readonly #waitingReads = new Map<() => void, SpanningWatch>();
  #readCount = 0;

  constructor(services: SpanningServices) {
    this.#services = services;
  }

  get size(): number {
    return this.#watches.size;
  }

  get messageCount(): number {
    return this.#messages.length;
  }

  has(id: bigint): boolean {
    return this.#watches.has(id);
  }

  /** Returns before other regions have responded, so that the next requests of the stream do not wait for them. */
  start(id: bigint, watched: Watched, identity: Identity, from: ResumePosition | null): void {
    const { writer } = this.#services;
    const ids = new WatchIds(id);
    const isCurrent = (): boolean => this.#watches.get(id) === watch;
    const host: SpanningHost = {
      ...this.#services,
      limited: (work) => this.#limited(watch, work),
      send: (changes) =>
        new Promise((resolve) =>
          this.#queue(writer.changes(ids, { changes, revision: watch.position }, this.#lagOf(watch)), resolve),
        ),
      fail: (error) => void (isCurrent() && this.end(id, error)),
    };
    const watch: SpanningWatch = new SpanningWatch(host, watched, identity);
    this.#watches.set(id, watch);
    const begin = async (): Promise<void> => {
      await watch.prepare(from);
      if (!isCurrent()) return;
      const { position } = watch;
      this.#started.add(id);
      this.#queue(writer.started(ids, position.revision + 1, this.#lagOf(watch), position));
      watch.run();
    };
    begin().catch(host.fail);
  }

  /** `reason` is null if the client has cancelled the watch. */
  end(id: bigint, reason: unknown): void {
    const { writer, statusOf } = this.#services;
    const watch = this.#watches.get(id)!;
    watch.stop();
    this.#watches.delete(id);
    for (const [begin, owner] of this.#waitingReads) if (owner === watch) this.#waitingReads.delete(begin);
    this.#queue(
      writer.ended(new WatchIds(id), this.#started.delete(id) ? watch.position : null, reason === null ? null : statusOf(reason)),
    );
  }

  /** Reports the positions, unless the client has messages to read. */
  tick(): void {
    if (this.#messages.length > 0) return;
    for (const id of this.#started) this.#progress(id);
  }

  reportLags(): void {
    if (this.#messages.length > 0) return;
    for (const id of this.#started) {
      const watch = this.#watches.get(id)!;
      if (this.#services.lags.hasNews(watch, watch.position.revision)) this.#progress(id);
    }
  }

  take(): Encoded | undefined {
    const first = this.#messages.shift();
    first?.onTaken?.();
    return first?.message;
  }

  close(): void {
    for (const watch of this.#watches.values()) watch.stop();
    this.#watches.clear();
  }

  #progress(id: bigint): void {
    const watch = this.#watches.get(id)!;
    this.#queue(this.#services.writer.progress(new WatchIds(id), watch.position, this.#lagOf(watch)));
  }

  /** The lag of the copies in this region. A silent home of another slot ends the watch. */
  #lagOf(watch: SpanningWatch): Lag | null {
    return this.#services.lags.report(watch, watch.position.revision);
  }

  #queue(message: Encoded, onTaken?: () => void): void {
    this.#messages.push({ message, ...(onTaken && { onTaken }) });
    this.#services.wake();
  }

  async #limited(watch: SpanningWatch, work: () => Promise<void>): Promise<void> {
    if (this.#readCount < readsMax) this.#readCount++;
    else await new Promise<void>((resolve) => void this.#waitingReads.set(resolve, watch));
    try {
      await work();
    } finally {
      const [begin] = this.#waitingReads.keys();
      if (begin === undefined) this.#readCount--;
      else if (this.#waitingReads.delete(begin)) begin();
    }
  }
}
