import type { Index, MemberId } from '@env-cli/raft';
import { MalformedBytes } from '@env-cli/support';

import type { AcceptedStream } from './accepted-stream.ts';
import type { ByteRateLimiter } from './byte-rate-limiter.ts';
import { decodeReply, encodePart, type SnapshotOffer } from './snapshot-bytes.ts';
import { SnapshotPump, type SnapshotFileSource } from './snapshot-pump.ts';

/** A copy of the state that is reserved for one transfer. */
export interface SnapshotLease {
  readonly offer: SnapshotOffer;
  readonly source: SnapshotFileSource;
  /** Called once. `taken`: the receiver has the whole snapshot. */
  release(taken: boolean): void;
}

/** Provides snapshots for members that fetch the state. */
export interface FetchHost {
  /**
   * Rejects with a message for the operator if there is no snapshot of this index or a later one, or no disk space for a copy.
   */
  leaseSnapshot(from: MemberId, indexMin: Index): Promise<SnapshotLease>;
}

export interface SnapshotServerOptions {
  readonly stream: AcceptedStream;
  readonly host: FetchHost;
  /** See `SnapshotSenderOptions.rate`. */
  readonly rate: ByteRateLimiter;
  /** Milliseconds without a request, or without progress at the receiver, after which the stream is closed. */
  readonly silenceMsMax: number;
  /** Reports an event to the operator. */
  readonly report: (message: string) => void;
}

/** Serves one member that fetches the state. */
export class SnapshotServer {
  readonly #options: SnapshotServerOptions;
  #isWanted = false;
  #isClosed = false;
  #lease: SnapshotLease | null = null;
  #pump: SnapshotPump | null = null;
  #takenBytes = -1;
  /**
   * Detects a receiver whose disk hangs, which still responds to pings. Without this timer, it would block a file that can be as
   * large as the state. The timer does not run while the state is copied, because the receiver then waits.
   */
  #silenceTimer: NodeJS.Timeout | undefined;

  constructor(options: SnapshotServerOptions) {
    this.#options = options;
    this.#waitForMore();
  }

  /** Throws {@link MalformedBytes} on an unexpected message. */
  take(bytes: Uint8Array): void {
    const reply = decodeReply(bytes);
    if (reply.kind === 'want' && !this.#isWanted) {
      this.#isWanted = true;
      clearTimeout(this.#silenceTimer);
      void this.#offer(reply.indexMin);
    } else if (reply.kind === 'have' && this.#lease !== null && reply.offset <= this.#lease.source.size) {
      if (reply.offset > this.#takenBytes) {
        this.#takenBytes = reply.offset;
        this.#waitForMore();
      }
      this.#pump?.taken(reply.offset);
    } else if (reply.kind === 'done' && this.#lease !== null) {
      this.#release(true);
      this.#options.stream.close();
    } else {
      throw new MalformedBytes(`an unexpected message of kind ${reply.kind}`);
    }
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#silenceTimer);
    this.#release(false);
  }

  async #offer(indexMin: Index): Promise<void> {
    const { stream, host, rate } = this.#options;
    let lease: SnapshotLease;
    try {
      lease = await host.leaseSnapshot(stream.memberId as MemberId, indexMin);
    } catch (error) {
      stream.write(encodePart({ kind: 'unavailable', problem: (error as Error).message }));
      return stream.close();
    }
    if (this.#isClosed) return lease.release(false);
    this.#lease = lease;
    this.#pump = new SnapshotPump({ stream, source: lease.source, rate, onProblem: () => stream.close() });
    stream.write(encodePart({ kind: 'offer', offer: lease.offer }));
    this.#waitForMore();
    return undefined;
  }

  #waitForMore(): void {
    const { stream, silenceMsMax, report } = this.#options;
    clearTimeout(this.#silenceTimer);
    this.#silenceTimer = setTimeout(() => {
      const doing = this.#isWanted ? 'made no progress with the state that it fetches' : 'not requested a state';
      report(`member ${stream.memberId} has ${doing} for ${silenceMsMax} ms. Its stream was closed`);
      stream.close();
    }, silenceMsMax);
  }

  #release(taken: boolean): void {
    this.#pump?.stop();
    this.#lease?.release(taken);
    this.#lease = null;
  }
}
