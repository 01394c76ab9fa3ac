import type { GrpcPeers, SnapshotLease, SnapshotOffer, SnapshotSink, SnapshotFileSource } from '@env-cli/peers-grpc';
import type { Configuration, Index, MemberId, Term } from '@env-cli/raft';
import type { Replica, Snapshots } from '@env-cli/replica';
import { newSpoolPath, removeSpool, type SpoolReader, SpoolReceiver } from '@env-cli/store-lmdb';
import { equalBytes } from '@env-cli/support';

import type { ApplyToConsensus, SnapshotRequest, StateReport } from '../threads/thread-messages.ts';
import { type Spool, SpoolCache } from './spool-cache.ts';

export interface SnapshotTransfersOptions {
  readonly dataDir: string;
  readonly peers: Pick<GrpcPeers, 'sendSnapshot'>;
  readonly request: (request: SnapshotRequest) => void;
  readonly report: (message: string) => void;
  /**
   * Timeout in milliseconds without data after which an incomplete snapshot is deleted. Defaults to 120,000. This is twice the
   * time after which a sender gives up (`snapshotSilenceMsMax`).
   */
  readonly incompleteSilenceMsMax?: number;
  /** See `SpoolCacheOptions.retentionMs`. */
  readonly spoolRetentionMs?: number;
  /** Delay in milliseconds before a failed copy of the state is retried. Defaults to 5,000. */
  readonly copyRetryMs?: number;
}

const copyRetryMsDefault = 5_000;

const incompleteSilenceMsMaxDefault = 120_000;

/** The part of the replica that snapshots need. */
type SnapshotsReplica = Pick<
  Replica,
  'appliedIndex' | 'received' | 'snapshotBegun' | 'snapshotFailed' | 'snapshotInstalled' | 'snapshotRefused' | 'snapshotSent'
>;

/** A snapshot that is being sent. */
interface Outgoing {
  readonly to: MemberId;
  readonly term: Term;
  spool: Spool | null;
  sending: { cancel(): void } | null;
  /** Set after a copy of the state failed. */
  retryTimer: NodeJS.Timeout | undefined;
}

/** A snapshot that is being received, or an incomplete one whose stream broke. */
interface Incoming {
  offer: SnapshotOffer;
  readonly file: SpoolReceiver;
  /** Settles when the current write is finished. */
  writing: Promise<unknown>;
  /** Set once the snapshot is complete. */
  settle: ((problem: string | null) => void) | null;
  /** Runs while more data is expected. */
  silenceTimer: NodeJS.Timeout | undefined;
}

/** Time in milliseconds in which Raft decides about a received snapshot. It decides in the next turn or never. */
const decisionTimeoutMs = 30_000;

/** Sends and receives snapshots of the state. The apply thread writes and installs them. */
export class SnapshotTransfers implements Snapshots {
  readonly #options: SnapshotTransfersOptions;
  readonly #spools: SpoolCache;
  /** By receiver. */
  readonly #outgoing = new Map<MemberId, Outgoing>();
  /** By sender. */
  readonly #incoming = new Map<MemberId, Incoming>();
  #replica: SnapshotsReplica | null = null;
  #sentBytes = 0;
  #receivedBytes = 0;
  #installing: { readonly from: MemberId; readonly incoming: Incoming } | null = null;

  constructor(options: SnapshotTransfersOptions) {
    this.#options = options;
    this.#spools = new SpoolCache({
      request: options.request,
      appliedIndex: () => this.#replica?.appliedIndex ?? 0,
      ...(options.spoolRetentionMs === undefined ? {} : { retentionMs: options.spoolRetentionMs }),
    });
  }

  setReplica(replica: SnapshotsReplica): void {
    this.#replica = replica;
  }

  /** Returns the metrics without the prefix of their names. */
  metrics(): Record<string, number> {
    return { snapshot_sent_bytes_total: this.#sentBytes, snapshot_received_bytes_total: this.#receivedBytes };
  }

  send(to: MemberId, term: Term, indexMin: Index): void {
    const previous = this.#outgoing.get(to);
    if (previous !== undefined) this.#endOutgoing(previous, false);
    const outgoing: Outgoing = { to, term, spool: null, sending: null, retryTimer: undefined };
    this.#outgoing.set(to, outgoing);
    // The snapshot has at least this index. The log must keep all later entries until it is installed.
    this.#replica?.snapshotBegun(to, term, indexMin);
    this.#options.report(`member ${to} needs entries that the log no longer contains: a snapshot is sent`);
    void this.#stream(outgoing, indexMin);
  }

  async leaseSnapshot(from: MemberId, indexMin: Index): Promise<SnapshotLease> {
    const spool = await this.#spools.acquire(from, indexMin);
    const index = spool.index as Index;
    const indexTerm = spool.term as Term;
    this.#options.report(`member ${from} fetches a snapshot up to index ${index} to repair its state`);
    return {
      offer: { header: { kind: 'snapshot', term: indexTerm, index, indexTerm }, id: spool.id, sizeBytes: spool.file.size },
      source: this.#counted(spool.file),
      release: (taken) => spool.release(taken),
    };
  }

  install(from: MemberId, index: Index): void {
    const incoming = this.#incoming.get(from);
    if (incoming === undefined || incoming.offer.header.index !== index) {
      this.#replica?.snapshotRefused();
      return;
    }
    this.#incoming.delete(from);
    this.#installing = { from, incoming };
    this.#options.report(`installing a snapshot of member ${from} up to index ${index}`);
    this.#options.request({ kind: 'install', path: incoming.file.path });
  }

  discard(from: MemberId, index: Index): void {
    const incoming = this.#incoming.get(from);
    if (incoming === undefined || incoming.offer.header.index !== index || incoming.settle === null) return;
    this.#incoming.delete(from);
    this.#removeIncoming(incoming, null);
  }

  async offered(from: MemberId, offer: SnapshotOffer): Promise<SnapshotSink> {
    const known = this.#incoming.get(from);
    if (known !== undefined && known.settle === null && equalBytes(known.offer.id, offer.id)) {
      // The sender resumes the same file, perhaps in a later term.
      known.offer = offer;
      // The broken stream may have left an unfinished write. The sender resumes after it.
      await known.writing;
      return this.#sinkOf(from, known);
    }
    if (known !== undefined) {
      this.#incoming.delete(from);
      await known.file.close();
      this.#removeIncoming(known, 'replaced by another snapshot');
    }
    const file = await SpoolReceiver.create(newSpoolPath(this.#options.dataDir));
    const incoming: Incoming = { offer, file, writing: Promise.resolve(), settle: null, silenceTimer: undefined };
    this.#incoming.set(from, incoming);
    return this.#sinkOf(from, incoming);
  }

  async arrived(from: MemberId, offer: SnapshotOffer): Promise<string | null> {
    const incoming = this.#incoming.get(from);
    if (incoming === undefined || !equalBytes(incoming.offer.id, offer.id)) return 'replaced by another snapshot';
    clearTimeout(incoming.silenceTimer);
    await incoming.file.close();
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        if (this.#incoming.get(from) !== incoming) return;
        this.#incoming.delete(from);
        this.#removeIncoming(incoming, 'the member did not decide in time whether to install the snapshot');
      }, decisionTimeoutMs);
      incoming.settle = (problem) => {
        clearTimeout(timer);
        resolve(problem);
      };
      this.#replica?.received(from, offer.header);
    });
  }

  /** Called with the reply of the apply thread. */
  onApplyReply(message: Extract<ApplyToConsensus, { readonly kind: 'spooled' | 'spool-failed' | 'install-refused' }>): void {
    if (message.kind === 'install-refused') {
      this.#options.report(message.problem);
      this.#installed(message.problem);
      this.#replica?.snapshotRefused();
    } else {
      void this.#spools.onSpooled(message);
    }
  }

  installed(state: StateReport, configuration: Configuration): void {
    this.#installed(null);
    this.#replica?.snapshotInstalled({
      index: state.appliedIndex as Index,
      term: state.appliedTerm as Term,
      configuration,
      configurationIndex: 0 as Index,
    });
  }

  async close(): Promise<void> {
    for (const outgoing of this.#outgoing.values()) this.#endOutgoing(outgoing, false);
    this.#spools.close();
    for (const incoming of this.#incoming.values()) {
      if (incoming.settle === null) await incoming.file.close();
      this.#removeIncoming(incoming, 'this member is stopping');
    }
    this.#incoming.clear();
  }

  async #stream(outgoing: Outgoing, indexMin: Index): Promise<void> {
    const { to, term } = outgoing;
    let spool: Spool;
    try {
      spool = await this.#spools.acquire(to, indexMin);
    } catch (error) {
      if (this.#outgoing.get(to) === outgoing) this.#retryCopyLater(outgoing, (error as Error).message);
      return;
    }
    if (this.#outgoing.get(to) !== outgoing) return spool.release(false);
    outgoing.spool = spool;
    const index = spool.index as Index;
    this.#replica?.snapshotBegun(to, term, index);
    const header = { kind: 'snapshot', term, index, indexTerm: spool.term as Term } as const;
    const offer = { header, id: spool.id, sizeBytes: spool.file.size };
    outgoing.sending = this.#options.peers.sendSnapshot(to, offer, this.#counted(spool.file), (problem) => {
      if (problem !== null) return this.#failed(outgoing, problem);
      this.#endOutgoing(outgoing, true);
      return this.#replica?.snapshotSent(to, term, index);
    });
    if (outgoing.sending === null) this.#failed(outgoing, 'it is no longer a member');
    return undefined;
  }

  /** Wraps the file to count the bytes that are sent. */
  #counted(file: SpoolReader): SnapshotFileSource {
    return {
      size: file.size,
      readAt: async (offset, maxBytes) => {
        const bytes = await file.readAt(offset, maxBytes);
        this.#sentBytes += bytes.length;
        return bytes;
      },
    };
  }

  /**
   * Raft requests the snapshot again with the next heartbeat. Without the delay, each attempt could write most of a copy and fail
   * again.
   */
  #retryCopyLater(outgoing: Outgoing, problem: string): void {
    const { to, term } = outgoing;
    this.#options.report(`there is no snapshot for member ${to}: ${problem}`);
    outgoing.retryTimer = setTimeout(() => {
      this.#endOutgoing(outgoing, false);
      this.#replica?.snapshotFailed(to, term);
    }, this.#options.copyRetryMs ?? copyRetryMsDefault);
  }

  #failed(outgoing: Outgoing, problem: string): void {
    this.#options.report(`the snapshot for member ${outgoing.to} was not delivered: ${problem}`);
    this.#endOutgoing(outgoing, false);
    this.#replica?.snapshotFailed(outgoing.to, outgoing.term);
  }

  #endOutgoing(outgoing: Outgoing, taken: boolean): void {
    const { to, spool, sending, retryTimer } = outgoing;
    this.#outgoing.delete(to);
    clearTimeout(retryTimer);
    sending?.cancel();
    spool?.release(taken);
  }

  /**
   * Returns the sink for the data of a snapshot. An incomplete snapshot is deleted after a timeout, because it may be as large as
   * the state.
   */
  #sinkOf(from: MemberId, incoming: Incoming): SnapshotSink {
    const { file } = incoming;
    this.#restartSilenceTimer(from, incoming);
    return {
      get receivedBytes() {
        return file.receivedBytes;
      },
      append: async (bytes) => {
        // Do not count the time of slow local writes as silence of the sender.
        clearTimeout(incoming.silenceTimer);
        const written = file.append(bytes);
        incoming.writing = written.catch(() => undefined);
        await written;
        this.#receivedBytes += bytes.length;
        this.#restartSilenceTimer(from, incoming);
      },
    };
  }

  #restartSilenceTimer(from: MemberId, incoming: Incoming): void {
    clearTimeout(incoming.silenceTimer);
    if (this.#incoming.get(from) !== incoming) return;
    const waitMs = this.#options.incompleteSilenceMsMax ?? incompleteSilenceMsMaxDefault;
    incoming.silenceTimer = setTimeout(() => void this.#discardIncomplete(from, incoming, waitMs), waitMs);
  }

  async #discardIncomplete(from: MemberId, incoming: Incoming, waitedMs: number): Promise<void> {
    if (this.#incoming.get(from) !== incoming || incoming.settle !== null) return;
    this.#incoming.delete(from);
    await incoming.file.close();
    this.#removeIncoming(incoming, null);
    const { receivedBytes } = incoming.file;
    this.#options.report(
      `member ${from} sent ${receivedBytes} of ${incoming.offer.sizeBytes} bytes of a snapshot, and then nothing for ${waitedMs} ms. The incomplete snapshot is deleted`,
    );
  }

  #installed(problem: string | null): void {
    const installing = this.#installing;
    this.#installing = null;
    if (installing !== null) this.#removeIncoming(installing.incoming, problem);
  }

  #removeIncoming(incoming: Incoming, problem: string | null): void {
    clearTimeout(incoming.silenceTimer);
    removeSpool(incoming.file.path);
    incoming.settle?.(problem);
  }
}
