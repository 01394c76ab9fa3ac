import { toBinary } from '@bufbuild/protobuf';
import {
  anyHome,
  bundlesKey,
  Environments,
  reconnectsKey,
  sharedMessagesKey,
  spansRegionsKey,
  type WatchRequest,
  WatchRequestSchema,
  type WatchResponse,
} from '@env-cli/wire';
import { status, type ClientDuplexStream, type ServiceError, type StatusObject } from '@grpc/grpc-js';

import { boundsFrom } from '../calls/bounds.ts';
import { backoffMs, type BackoffOptions } from '../connection/backoff.ts';
import type { Channel } from '../connection/channel.ts';
import { closedError, type Members } from '../connection/members.ts';
import type { AccessTokens } from '../credentials/access-tokens.ts';
import { EnvCliError } from '../errors/error.ts';
import { errorOfCall, errorOfStatus, isRenewal, remedyOf } from '../errors/grpc-errors.ts';
import { decodeWatchMessages, type WatchMessage } from './watch-message.ts';
import { WatchRequests } from './watch-requests.ts';
import { canResume, type Watch, type WatchTransport } from './watch.ts';

/** Maximum number of watches on a stream (see `WatchRequest.watch_id`). */
const streamWatchesMax = 10_000;

interface WatchStream {
  readonly channel: Channel;
  /** The number of the access token that the stream uses. */
  readonly generation: number;
  readonly stream: ClientDuplexStream<WatchRequest, readonly WatchMessage[]>;
  readonly requests: WatchRequests;
  readonly watches: Map<bigint, Watch>;
  ended: boolean;
}

export interface WatchStreamsOptions {
  readonly backoff: BackoffOptions;
  readonly random: () => number;
  /** Maximum time that a new watch waits for a connection to any member, in milliseconds. */
  readonly connectTimeoutMs: number;
  readonly tokens: AccessTokens | null;
}

/**
 * The streams that carry watches. If a stream breaks, its watches continue on the next member that the client connects to.
 *
 * The client always reads from a stream, so that a slow consumer does not block other watches. If the buffer of a watch is full,
 * the client cancels the watch and later starts it again at the same position.
 */
export class WatchStreams implements WatchTransport {
  readonly #members: Members;
  readonly #options: WatchStreamsOptions;
  readonly #streams = new Set<WatchStream>();
  readonly #placements = new Map<Watch, { readonly stream: WatchStream; readonly id: bigint }>();
  /** Watches that wait to be started on a stream. */
  readonly #pendingWatches = new Set<Watch>();
  /** Watches whose connection is being renewed. They report an interruption only if the client gets no new one. */
  readonly #renewals = new WeakMap<Watch, EnvCliError>();
  #nextId = 1n;
  #failures = 0;
  /** The error of the last stream, if no message has arrived since. */
  #lastError: EnvCliError | null = null;
  #isPlacing = false;
  #pause: { readonly timer: NodeJS.Timeout; readonly end: () => void } | null = null;
  #closed = false;

  constructor(members: Members, options: WatchStreamsOptions) {
    this.#members = members;
    this.#options = options;
    options.tokens?.onRenewed(() => this.#moveToNewToken());
  }

  start(watch: Watch): void {
    if (this.#closed) {
      watch.fail(closedError());
      return;
    }
    this.#placements.delete(watch);
    this.#pendingWatches.add(watch);
    void this.#placePending();
  }

  cancel(watch: Watch): void {
    this.#pendingWatches.delete(watch);
    const place = this.#placements.get(watch);
    if (place === undefined) return;
    this.#placements.delete(watch);
    const { stream, id } = place;
    stream.watches.delete(id);
    if (stream.ended) return;
    if (stream.watches.size === 0) {
      // The stream of the last watch is closed as well, so that the member sends nothing without a consumer.
      this.#drop(stream);
      stream.stream.cancel();
    } else {
      stream.requests.cancel(id);
    }
  }

  /** Ends all watches with CLIENT_CLOSED. */
  close(): void {
    this.#closed = true;
    this.#pause?.end();
    for (const watch of [...this.#pendingWatches, ...this.#placements.keys()]) watch.fail(closedError());
    for (const stream of this.#streams) {
      this.#drop(stream);
      stream.stream.cancel();
    }
  }

  /** Continues all watches on streams with the new access token. The member ends the old streams together with the old token. */
  #moveToNewToken(): void {
    for (const stream of this.#streams) {
      for (const watch of stream.watches.values()) {
        this.cancel(watch);
        this.start(watch);
      }
    }
  }

  /** Starts the waiting watches on a stream. Connects first, with backoff, if necessary. */
  async #placePending(): Promise<void> {
    if (this.#isPlacing) return;
    this.#isPlacing = true;
    try {
      // Watches that start in the same turn of the event loop share a connection attempt.
      await Promise.resolve();
      while (this.#pendingWatches.size > 0 && !this.#closed) {
        if (this.#failures > 0) await this.#backOff();
        const { tokens } = this.#options;
        if (tokens?.isReplacing === true) await tokens.replace(tokens.generation);
        const channel = await this.#channel();
        if (channel === null || this.#closed) continue;
        for (const watch of this.#pendingWatches) this.#send(this.#streamOn(channel), watch);
      }
    } finally {
      this.#isPlacing = false;
    }
  }

  async #channel(): Promise<Channel | null> {
    try {
      return await this.#members.channel(boundsFrom(this.#options.connectTimeoutMs, undefined));
    } catch (error) {
      this.#failures++;
      // An established watch keeps trying. A new watch fails if no member can be reached.
      for (const watch of this.#pendingWatches) {
        const renewal = this.#renewals.get(watch);
        if (this.#renewals.delete(watch)) watch.interrupted(renewal!);
        if (watch.begun) continue;
        this.#pendingWatches.delete(watch);
        watch.fail(error as EnvCliError);
      }
      return null;
    }
  }

  #backOff(): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#pause = null;
        resolve();
      };
      const timer = setTimeout(end, backoffMs(this.#failures, this.#options.backoff, this.#options.random()));
      this.#pause = { timer, end };
    });
  }

  #send(stream: WatchStream, watch: Watch): void {
    this.#pendingWatches.delete(watch);
    this.#renewals.delete(watch);
    const id = this.#nextId++;
    stream.watches.set(id, watch);
    this.#placements.set(watch, { stream, id });
    stream.requests.start(id, watch.start);
  }

  #streamOn(channel: Channel): WatchStream {
    const generation = this.#options.tokens?.generation ?? 0;
    for (const stream of this.#streams) {
      const isSame = stream.channel === channel && stream.generation === generation;
      if (isSame && stream.watches.size < streamWatchesMax) return stream;
    }
    const stream: WatchStream = {
      channel,
      generation,
      stream: channel.stream<WatchRequest, readonly WatchMessage[]>(
        Environments.method.watch,
        (request) => Buffer.from(toBinary(WatchRequestSchema, request)),
        decodeWatchMessages,
        [sharedMessagesKey, bundlesKey, spansRegionsKey, reconnectsKey],
      ),
      requests: new WatchRequests((request, done) => stream.stream.write(request, done)),
      watches: new Map(),
      ended: false,
    };
    this.#streams.add(stream);
    const ended = (error: EnvCliError): void => this.#onEnded(stream, error);
    stream.stream.on('data', (messages: readonly WatchMessage[]) => {
      for (const message of messages) this.#onReceived(stream, message);
    });
    stream.stream.on('error', (error: ServiceError) => ended(errorOfCall(error, channel.address)));
    stream.stream.on('status', (at: StatusObject) => {
      const message = `${channel.address} ended its watches`;
      ended(
        at.code === status.OK
          ? new EnvCliError({ reason: 'CONNECTION_LOST', message })
          : errorOfCall(at as ServiceError, channel.address),
      );
    });
    return stream;
  }

  #onReceived(stream: WatchStream, message: WatchMessage): void {
    const { watchId, otherWatchIds } = message.response;
    this.#deliver(stream, watchId, message);
    for (const id of otherWatchIds) this.#deliver(stream, id, message);
  }

  #deliver(stream: WatchStream, watchId: bigint, message: WatchMessage): void {
    const watch = stream.watches.get(watchId);
    if (watch === undefined || stream.ended) return;
    if (message.response.event.case === 'ended') {
      this.#onWatchEnded(stream, watchId, watch, message.response);
      return;
    }
    this.#failures = 0;
    this.#lastError = null;
    try {
      watch.receive(message);
    } catch (error) {
      watch.fail(error as EnvCliError);
    }
  }

  #onWatchEnded(stream: WatchStream, watchId: bigint, watch: Watch, { event, resumeToken }: WatchResponse): void {
    stream.watches.delete(watchId);
    this.#placements.delete(watch);
    const endStatus = event.case === 'ended' ? event.value.status : undefined;
    const error =
      endStatus === undefined
        ? new EnvCliError({ reason: 'CONNECTION_LOST', message: `${stream.channel.address} ended the watch` })
        : errorOfStatus(endStatus);
    if (error.offeredHome === anyHome && watch.answerSpanOffer(resumeToken)) return;
    if (canResume(error)) this.#failures++;
    if (remedyOf(error) === 'elsewhere') this.#members.failed(stream.channel);
    watch.interrupted(error);
  }

  #onEnded(stream: WatchStream, error: EnvCliError): void {
    if (stream.ended) return;
    this.#drop(stream);
    this.#failures++;
    const { tokens } = this.#options;
    const isRefused = remedyOf(error) === 'new-access-token';
    if (isRefused) void tokens?.replace(stream.generation);
    else this.#members.failed(stream.channel);
    const isFinal = isRefused && (tokens === null || tokens.isRefusedAgain(error, this.#lastError));
    this.#lastError = error;
    for (const watch of stream.watches.values()) {
      this.#placements.delete(watch);
      if (isFinal) watch.fail(error);
      else if (isRenewal(error)) this.#renew(watch, error);
      else watch.interrupted(tokens?.explained(error) ?? error);
    }
  }

  #renew(watch: Watch, renewal: EnvCliError): void {
    this.#renewals.set(watch, renewal);
    this.start(watch);
  }

  #drop(stream: WatchStream): void {
    stream.ended = true;
    stream.requests.clear();
    this.#streams.delete(stream);
  }
}
