import {
  type ChannelCredentials,
  Metadata,
  type sendUnaryData,
  Server,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import type { MemberId, PeerMessage } from '@env-cli/raft';
import type {
  Forward,
  ForwardReply,
  Hello,
  HelloReply,
  HelloRefusal,
  Introduction,
  MemberLocation,
  Peers,
  DiskClaims,
} from '@env-cli/replica';
import { ByteReader, MalformedBytes } from '@env-cli/support';

import { AcceptedStream, type HelloDecision } from './accepted-stream.ts';
import { ConsumptionReporter } from './consumption-reporter.ts';
import { decodeForward, decodeForwardReply, encodeForward, encodeForwardReply } from './forward-bytes.ts';
import { decodeHello, encodeHelloReply } from './hello-bytes.ts';
import { introductionIn } from './introduction-metadata.ts';
import { Link } from './link.ts';
import { locationIn, withLocation } from './location-metadata.ts';
import { withMasterKeys } from './master-key-metadata.ts';
import { MessageLink } from './message-link.ts';
import { readPeerMessage } from './peer-message.ts';
import { ByteRateLimiter } from './byte-rate-limiter.ts';
import { widenReceiveWindow } from './receive-window.ts';
import { RoundTrips } from './round-trips.ts';
import { PeerAddressUnavailable } from './peer-address-unavailable.ts';
import { noSecurity, type PeerSecurity, type SecuredCall } from './peer-security.ts';
import { peersService, transportOptions } from './peers-service.ts';
import type { SnapshotOffer } from './snapshot-bytes.ts';
import { type SnapshotHost, SnapshotReceiver } from './snapshot-receiver.ts';
import type { SnapshotFileSource } from './snapshot-pump.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { type FetchHost, SnapshotServer } from './snapshot-server.ts';
import { exchangeHello } from './unary-hello.ts';

/** The member that uses these connections. */
export interface PeersHost extends SnapshotHost, FetchHost {
  /** The hello of this member. */
  hello(toMemberId: number): Hello;
  /** Checks whether a member may exchange messages and snapshots. Returns null if it may. */
  refuse(hello: Hello): HelloRefusal | null;
  /**
   * Checks whether a member may forward commands and fetch the state. Returns null if it may, which requires that the replicated
   * state names it.
   */
  refuseUnverified(hello: Hello): HelloRefusal | null;
  /**
   * Admits an unverified peer for messages and snapshots if its introduction proves that the cluster added it. {@link refuse}
   * then accepts it.
   */
  admit(hello: Hello, introduction: Introduction): void;
  /** Replies to a single hello, as used during a bootstrap. */
  replyToHello(hello: Hello): HelloReply;
  /** The introduction for members that may not know this one yet; null before this member knows its own peer address. */
  introduction(toMemberId: number): Introduction | null;
  /**
   * Called when an admitted member opens its stream of messages. Later messages from this member belong to this process, until
   * the next call.
   */
  streamOpened(hello: Hello, location: MemberLocation): void;
  received(from: MemberId, message: PeerMessage): void;
  /** The claims about this member's disk, which are sent to other members. Called a few times per second. */
  diskClaims(): DiskClaims;
  /** Called with the claims of an admitted member about its disk. */
  diskClaimed(hello: Hello, diskClaims: DiskClaims): void;
  unreachable(to: MemberId): void;
  /** Called when the process of a member has stopped, after its last message. Not every stop is detected. */
  peerStopped(peer: MemberId): void;
  forwarded(from: MemberId, forward: Forward): void;
  forwardReplied(from: MemberId, reply: ForwardReply): void;
  forwardsBroken(to: MemberId): void;
  /** Called when a connection to a member was opened. */
  peerReached(hello: Hello): void;
  /** Called when another member refused this one. */
  refusedBy(memberId: MemberId, refusal: HelloRefusal): void;
  /** Reports an event to the operator. */
  report(message: string): void;
}

export interface GrpcPeersOptions {
  /** The peer address of this member. */
  readonly listen: { readonly host: string; readonly port: number } | null;
  /** The location that this member announces. Defaults to none. */
  readonly location?: MemberLocation;
  /** The names of the master keys that this member announces in replies to hellos. Defaults to no announcement. */
  readonly masterKeys?: (() => readonly string[]) | undefined;
  /** How members authenticate each other. Defaults to {@link noSecurity}. */
  readonly security?: PeerSecurity;
  /** A monotonic clock in milliseconds, also used for the deadlines of batches. */
  readonly nowMs: () => number;
  /** 0 inclusive to 1 exclusive. */
  readonly random: () => number;
  /** Maximum rate of all outgoing snapshots together, in bytes per second. Defaults to 64 MiB. */
  readonly snapshotBytesPerSecondMax?: number;
  /** Milliseconds without progress at the receiver after which a snapshot transfer is aborted. Defaults to 60,000. */
  readonly snapshotSilenceMsMax?: number;
}

const snapshotBytesPerSecondMaxDefault = 64 * 1024 * 1024;
const snapshotSilenceMsMaxDefault = 60_000;

/** Maximum number of commands in a forwarded batch. */
const forwardCommandsMax = 16_384;

/** Maximum size of the forwards that wait for the connection to the leader. Further ones are not sent. */
const forwardBufferBytesMax = 16 * 1024 * 1024;

/** Milliseconds between two checks of each connection. */
const checkMs = 250;

/** Milliseconds within which the same problem with the same member is reported only once. */
const reportMs = 30_000;

/**
 * Milliseconds for which a member must be unreachable before this is reported. A member can start or restart within this time.
 */
const unreachedMsMin = 15_000;

interface PeerLinks {
  readonly messages: MessageLink;
  readonly forwards: Link;
}

/** Connects the members of a cluster over gRPC. Uses neither Nest nor protobuf, and never queues messages for a slow member. */
export class GrpcPeers implements Peers {
  readonly #options: GrpcPeersOptions;
  readonly #host: PeersHost;
  readonly #security: PeerSecurity;
  readonly #server = new Server(transportOptions);
  readonly #links = new Map<number, PeerLinks>();
  readonly #incoming = new Map<number, AcceptedStream>();
  readonly #consumptions = new Map<AcceptedStream, ConsumptionReporter>();
  readonly #forwarders = new Map<number, AcceptedStream>();
  readonly #snapshots = new Map<number, AcceptedStream>();
  readonly #fetches = new Map<number, AcceptedStream>();
  readonly #snapshotRate: ByteRateLimiter;
  readonly #snapshotSilenceMsMax: number;
  readonly #timer: NodeJS.Timeout;
  #awaitsCommits = false;
  readonly #roundTrips = new RoundTrips();
  readonly #reported = new Map<string, number>();
  /** When each unreachable member became unreachable, on the clock of the options. */
  readonly #unreachedSinceMs = new Map<number, number>();
  #members: readonly { readonly memberId: number; readonly address: string }[] = [];
  #port = 0;
  #closed = false;

  private constructor(options: GrpcPeersOptions, host: PeersHost) {
    this.#options = options;
    this.#host = host;
    this.#security = options.security ?? noSecurity;
    this.#snapshotRate = new ByteRateLimiter(
      options.snapshotBytesPerSecondMax ?? snapshotBytesPerSecondMaxDefault,
      options.nowMs,
    );
    this.#snapshotSilenceMsMax = options.snapshotSilenceMsMax ?? snapshotSilenceMsMaxDefault;
    this.#server.addService(peersService, {
      Hello: (call: ServerUnaryCall<Uint8Array, Uint8Array>, respond: sendUnaryData<Uint8Array>) =>
        this.#replyToHello(call, respond),
      Messages: (call: ServerDuplexStream<Uint8Array, Uint8Array>) => this.#acceptMessages(call),
      Forward: (call: ServerDuplexStream<Uint8Array, Uint8Array>) => this.#acceptForwards(call),
      Snapshot: (call: ServerDuplexStream<Uint8Array, Uint8Array>) => this.#acceptSnapshot(call),
      Fetch: (call: ServerDuplexStream<Uint8Array, Uint8Array>) => this.#acceptFetch(call),
    });
    this.#security.guard(this.#server);
    this.#timer = setInterval(() => this.#check(), checkMs);
  }

  /** Rejects with {@link PeerAddressUnavailable} if the address cannot be bound. */
  static async listen(options: GrpcPeersOptions, host: PeersHost): Promise<GrpcPeers> {
    const peers = new GrpcPeers(options, host);
    // A member that always runs alone needs no port.
    if (options.listen === null) return peers;
    const { host: name, port: wanted } = options.listen;
    const address = `${name.includes(':') ? `[${name}]` : name}:${wanted}`;
    try {
      peers.#port = await new Promise<number>((resolve, reject) => {
        peers.#server.bindAsync(address, peers.#security.server, (error, port) =>
          error === null ? resolve(port) : reject(error),
        );
      });
    } catch (error) {
      await peers.close();
      throw new PeerAddressUnavailable(address, error as Error);
    }
    widenReceiveWindow(peers.#server);
    return peers;
  }

  /** The bound port. */
  get port(): number {
    return this.#port;
  }

  /** The members to which this one has an open connection. */
  get connected(): readonly number[] {
    return [...this.#links].filter(([, links]) => links.messages.open).map(([memberId]) => memberId);
  }

  /** The number of messages that were dropped because there was no connection or no space. */
  get droppedMessages(): number {
    let dropped = 0;
    for (const links of this.#links.values()) dropped += links.messages.droppedMessages;
    return dropped;
  }

  /** Metrics in base units. Names have no prefix. */
  metrics(): Record<string, number> {
    return {
      peers_dropped_messages_total: this.droppedMessages,
      peers_connected: this.connected.length,
      // Dashboards for earlier versions query this metric.
      ...this.#roundTrips.figures(this.#links.keys()),
    };
  }

  /** Sets the members to connect to. Closes all connections to and from other members. */
  setMembers(members: readonly { readonly memberId: number; readonly address: string }[]): void {
    if (this.#closed) return;
    this.#members = members;
    for (const streams of this.#accepted) {
      for (const [memberId, stream] of streams) if (!members.some((member) => member.memberId === memberId)) stream.close();
    }
    for (const [memberId, links] of this.#links) {
      if (members.some((member) => member.memberId === memberId && member.address === links.messages.address)) continue;
      closeLinks(links);
      this.#links.delete(memberId);
      // No other connection brings the replies to these forwards.
      this.#host.forwardsBroken(memberId as MemberId);
    }
    for (const { memberId, address } of this.#members) {
      if (!this.#links.has(memberId)) this.#links.set(memberId, this.#dial(memberId as MemberId, address));
    }
  }

  send(to: MemberId, message: PeerMessage): void {
    this.#roundTrips.sent(to, message, this.#options.nowMs());
    this.#links.get(to)?.messages.send(message);
  }

  flush(): void {
    for (const links of this.#links.values()) links.messages.flush();
  }

  /** Sets whether a call on this member waits for commits. If none does, the leader can delay its commit notices. */
  setAwaitsCommits(awaitsCommits: boolean): void {
    this.#awaitsCommits = awaitsCommits;
    for (const consumption of this.#consumptions.values()) consumption.setAwaitsCommits(awaitsCommits);
  }

  forward(to: MemberId, forward: Forward): boolean {
    const link = this.#links.get(to)?.forwards;
    const buffered = link?.bufferedBytes ?? null;
    if (link === undefined || buffered === null || buffered > forwardBufferBytesMax) return false;
    return link.write(encodeForward(forward, this.#options.nowMs()));
  }

  replyToForward(to: MemberId, reply: ForwardReply): void {
    this.#forwarders.get(to)?.write(encodeForwardReply(reply));
  }

  /**
   * Streams a snapshot to a member. Returns null if the member is unknown. `done` is called once, unless the transfer is
   * cancelled.
   */
  sendSnapshot(
    to: MemberId,
    offer: SnapshotOffer,
    source: SnapshotFileSource,
    done: (problem: string | null) => void,
  ): { cancel(): void } | null {
    const address = this.#links.get(to)?.messages.address;
    if (address === undefined) return null;
    return new SnapshotSender({
      address,
      offer,
      source,
      done,
      rate: this.#snapshotRate,
      silenceMsMax: this.#snapshotSilenceMsMax,
      hello: () => this.#host.hello(to),
      introduction: () => this.#host.introduction(to),
      credentials: () => this.#security.dial(to),
      refuse: (hello) => this.#host.refuse(hello),
    });
  }

  /**
   * Exchanges one hello with a member, without a permanent connection. Rejects if the member does not reply within `withinMs`.
   */
  async hello(
    member: { readonly memberId: number; readonly address: string },
    withinMs: number,
    onAnnounced?: (location: MemberLocation, masterKeys: readonly string[] | null) => void,
  ): Promise<HelloReply> {
    const { memberId, address } = member;
    return exchangeHello({
      address,
      hello: this.#host.hello(memberId),
      credentials: this.#security.dial(memberId),
      withinMs,
      onAnnounced,
    });
  }

  /** The streams that other members opened, by kind. */
  get #accepted(): readonly Map<number, AcceptedStream>[] {
    return [this.#incoming, this.#forwarders, this.#snapshots, this.#fetches];
  }

  get closed(): boolean {
    return this.#closed;
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearInterval(this.#timer);
    for (const links of this.#links.values()) closeLinks(links);
    this.#links.clear();
    for (const stream of this.#accepted.flatMap((streams) => [...streams.values()])) stream.close();
    this.#server.forceShutdown();
    await Promise.resolve();
  }

  #dial(memberId: MemberId, address: string): PeerLinks {
    const host = this.#host;
    const common = {
      address,
      random: this.#options.random,
      hello: () => host.hello(memberId),
      credentials: () => this.#security.dial(memberId),
      untrustedReason: (dialed: ChannelCredentials) => this.#security.untrustedReason(dialed),
      refuse: (hello: Hello) => host.refuse(hello),
    };
    return {
      messages: new MessageLink({
        ...common,
        memberId,
        location: this.#options.location,
        introduction: () => host.introduction(memberId),
        onOpen: (hello) => {
          this.#unreachedSinceMs.delete(memberId);
          host.peerReached(hello);
        },
        onUnreachable: (to) => host.unreachable(to),
        isReceiving: () => this.#incoming.has(memberId),
        onStopped: () => host.peerStopped(memberId),
        onDiskClaims: (hello, diskClaims) => host.diskClaimed(hello, diskClaims),
        onFailed: ({ reason, refusal, isUnreached }) => {
          // During a bootstrap, members refuse each other until they are ready. This needs no action.
          if (refusal?.code !== 'not-formed' && !(isUnreached && this.#mayBeStarting(memberId)))
            this.#report(memberId, `member ${memberId} at ${address}: ${reason}`);
          if (refusal !== null) host.refusedBy(memberId, refusal);
        },
      }),
      forwards: new Link({
        ...common,
        method: peersService.Forward,
        onOpen: () => undefined,
        onFrame: (bytes) => host.forwardReplied(memberId, decodeForwardReply(bytes)),
        onBroken: () => host.forwardsBroken(memberId),
        // The link for messages reports the same failures.
        onFailed: () => undefined,
      }),
    };
  }

  #acceptMessages(call: ServerDuplexStream<Uint8Array, Uint8Array>): void {
    AcceptedStream.accept({
      call,
      checkHello: (hello) => this.#checkHello(hello, call),
      onOpen: (stream, hello) => {
        this.#replaceStream(this.#incoming, stream);
        this.#host.streamOpened(hello, locationIn(call.metadata));
        // Replies to the caller use a separate connection, whose next attempt may be delayed. Connect now, or a candidate that
        // just started would not receive its votes.
        const links = this.#links.get(stream.memberId);
        links?.messages.redial();
        links?.forwards.redial();
        const state = { diskClaims: this.#host.diskClaims(), awaitsCommits: this.#awaitsCommits };
        this.#consumptions.set(stream, new ConsumptionReporter(stream, state));
      },
      onFrame: (stream, bytes) => {
        const reader = new ByteReader(bytes);
        while (reader.remaining > 0) {
          const message = readPeerMessage(reader);
          this.#roundTrips.received(stream.memberId, message, this.#options.nowMs());
          this.#host.received(stream.memberId as MemberId, message);
        }
        this.#consumptions.get(stream)?.add(bytes.length);
      },
      onClosed: (stream) => {
        this.#consumptions.delete(stream);
        if (this.#incoming.get(stream.memberId) === stream) this.#incoming.delete(stream.memberId);
        this.#links.get(stream.memberId)?.messages.streamClosed();
      },
      report: (message) => this.#report(call.getPeer(), message),
    });
  }

  #acceptForwards(call: ServerDuplexStream<Uint8Array, Uint8Array>): void {
    AcceptedStream.accept({
      call,
      checkHello: (hello) => this.#checkVerifiedHello(hello, call),
      onOpen: (stream) => this.#replaceStream(this.#forwarders, stream),
      onFrame: (stream, bytes) =>
        this.#host.forwarded(stream.memberId as MemberId, decodeForward(bytes, this.#options.nowMs(), forwardCommandsMax)),
      onClosed: (stream) => {
        if (this.#forwarders.get(stream.memberId) === stream) this.#forwarders.delete(stream.memberId);
      },
      report: (message) => this.#report(call.getPeer(), message),
    });
  }

  #acceptSnapshot(call: ServerDuplexStream<Uint8Array, Uint8Array>): void {
    let receiving: SnapshotReceiver | null = null;
    AcceptedStream.accept({
      call,
      checkHello: (hello) => this.#checkHello(hello, call),
      onOpen: (stream) => {
        this.#replaceStream(this.#snapshots, stream);
        receiving = new SnapshotReceiver(stream, this.#host);
      },
      onFrame: (_stream, bytes) => receiving?.take(bytes),
      onClosed: (stream) => {
        receiving?.close();
        if (this.#snapshots.get(stream.memberId) === stream) this.#snapshots.delete(stream.memberId);
      },
      report: (message) => this.#report(call.getPeer(), message),
    });
  }

  #acceptFetch(call: ServerDuplexStream<Uint8Array, Uint8Array>): void {
    let serving: SnapshotServer | null = null;
    AcceptedStream.accept({
      call,
      checkHello: (hello) => this.#checkVerifiedHello(hello, call),
      onOpen: (stream) => {
        this.#replaceStream(this.#fetches, stream);
        serving = new SnapshotServer({
          stream,
          host: this.#host,
          rate: this.#snapshotRate,
          silenceMsMax: this.#snapshotSilenceMsMax,
          report: (message) => this.#report(stream.memberId, message),
        });
      },
      onFrame: (_stream, bytes) => serving?.take(bytes),
      onClosed: (stream) => {
        serving?.close();
        if (this.#fetches.get(stream.memberId) === stream) this.#fetches.delete(stream.memberId);
      },
      report: (message) => this.#report(call.getPeer(), message),
    });
  }

  /** A member that connects again has lost its previous stream, even if this side has not detected it yet. */
  #replaceStream(streams: Map<number, AcceptedStream>, stream: AcceptedStream): void {
    const former = streams.get(stream.memberId);
    streams.set(stream.memberId, stream);
    former?.close();
  }

  /**
   * Checks that the caller's certificate names the member in its hello. Returns null if it does, or if certificates are not used.
   */
  #refuseCaller(hello: Hello, call: SecuredCall): HelloRefusal | null {
    const caller = this.#security.callerOf(call);
    if (caller === undefined || caller === hello.memberId) return null;
    const shown = caller === null ? 'no member' : `member ${caller}`;
    const message = `it claims to be member ${hello.memberId}, but its certificate names ${shown}. Give each member its own certificate`;
    return { code: 'other-certificate', message };
  }

  /** Checks a member that sends messages or a snapshot. It may be an unverified peer. */
  #checkHello(hello: Hello, call: ServerDuplexStream<Uint8Array, Uint8Array>): HelloDecision {
    const mismatch = this.#refuseCaller(hello, call);
    if (mismatch !== null) return { refusal: mismatch };
    const introduction = introductionIn(call);
    if (introduction !== null) this.#host.admit(hello, introduction);
    return this.#decide(hello, this.#host.refuse(hello));
  }

  /** Checks a member that forwards commands or fetches the state. The replicated state must name it. */
  #checkVerifiedHello(hello: Hello, call: SecuredCall): HelloDecision {
    return this.#decide(hello, this.#refuseCaller(hello, call) ?? this.#host.refuseUnverified(hello));
  }

  #decide(hello: Hello, refusal: HelloRefusal | null): HelloDecision {
    return refusal === null ? { hello: this.#host.hello(hello.memberId) } : { refusal };
  }

  #replyToHello(call: ServerUnaryCall<Uint8Array, Uint8Array>, respond: sendUnaryData<Uint8Array>): void {
    try {
      const hello = decodeHello(call.request);
      const refusal = this.#refuseCaller(hello, call);
      const decided = refusal === null ? this.#host.replyToHello(hello) : { refusal };
      if ('refusal' in decided) this.#report(call.getPeer(), `${call.getPeer()} was refused: ${decided.refusal.message}`);
      else call.sendMetadata(withMasterKeys(withLocation(new Metadata(), this.#options.location), this.#options.masterKeys?.()));
      respond(null, encodeHelloReply(decided));
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      this.#report(call.getPeer(), `${call.getPeer()} sent a malformed hello: ${error.message}`);
      respond({ code: status.INVALID_ARGUMENT, details: error.message } satisfies Partial<ServiceError>);
    }
  }

  #check(): void {
    const nowMs = this.#options.nowMs();
    for (const links of this.#links.values()) {
      links.messages.check(nowMs);
      links.forwards.checkSecurity();
    }
    if (this.#consumptions.size === 0) return;
    const diskClaims = this.#host.diskClaims();
    for (const consumption of this.#consumptions.values()) consumption.report(diskClaims);
  }

  /** True if an unreachable member may just be starting, restarting or stopping. */
  #mayBeStarting(memberId: number): boolean {
    const nowMs = this.#options.nowMs();
    const sinceMs = this.#unreachedSinceMs.get(memberId) ?? nowMs;
    this.#unreachedSinceMs.set(memberId, sinceMs);
    return nowMs - sinceMs < unreachedMsMin;
  }

  #report(about: unknown, message: string): void {
    if (this.#closed) return;
    const nowMs = this.#options.nowMs();
    // A caller's port changes with each connection. Ignore it when comparing messages.
    const key = `${String(about).replace(/:\d+$/, '')} ${message.replaceAll(/:\d{4,5}\b/g, '')}`;
    const before = this.#reported.get(key);
    if (before !== undefined && nowMs - before < reportMs) return;
    if (this.#reported.size > 1000) this.#reported.clear();
    this.#reported.set(key, nowMs);
    this.#host.report(message);
  }
}

function closeLinks(links: PeerLinks): void {
  links.messages.close();
  links.forwards.close();
}
