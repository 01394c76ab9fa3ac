import { unreachable } from '@env-cli/support';
import type { Remedy, ResponseHeader } from '@env-cli/wire';

import { backoffMs, type BackoffOptions } from '../connection/backoff.ts';
import { boundsFrom, expiredError, type Bounds } from '../calls/bounds.ts';
import type { Channel } from '../connection/channel.ts';
import { EnvCliError } from '../errors/error.ts';
import type { AccessTokens } from '../credentials/access-tokens.ts';
import { errorOfStatus, remedyOf } from '../errors/grpc-errors.ts';
import { closedError, type Members } from '../connection/members.ts';
import { CallDeadlines } from './call-deadlines.ts';
import type { ResponseWithHeader, ResponseByKind, PendingCall } from './pending-call.ts';
import { callOverheadBytes, type CallKind, type EncodedCall } from './pipeline-codec.ts';
import type { PipelineResponse, PipelineResult } from './pipeline-response.ts';
import { PipelineStream } from './pipeline-stream.ts';
import type { Session } from './session.ts';
import { pipelineLimits, WaitingCalls } from './waiting-calls.ts';

/** A call is repeated after errors with these remedies. If it ends with such an error, its timeout has expired. */
const temporaryRemedies: ReadonlySet<Remedy> = new Set(['again', 'elsewhere', 'same-session']);

export interface PipelineOptions {
  readonly backoff: BackoffOptions;
  readonly random: () => number;
  /** Maximum time that a call waits for a connection to any member, in milliseconds. */
  readonly connectTimeoutMs: number;
  /** Maximum time to open a session, in milliseconds. */
  readonly timeoutMs: number;
  readonly tokens: AccessTokens | null;
  readonly openSession: (bounds: Bounds) => Promise<Session>;
  /**
   * Receives the header of each response message, with the lowest token generation of its calls; null if one of them is a write.
   */
  readonly onHeader: (header: ResponseHeader, began: number | null) => void;
}

/**
 * Sends reads and writes over one stream to one member, with many calls in a message.
 *
 * Calls that start in the same turn of the event loop share a message. Within its bounds, a call is repeated if that is safe:
 * reads always, writes in their session with the same sequence number, so that each write is executed once.
 */
export class Pipeline {
  readonly #members: Members;
  readonly #options: PipelineOptions;
  readonly #waiting = new WaitingCalls();
  readonly #deadlines = new CallDeadlines((call) => this.#onCallExpired(call));
  #current: PipelineStream | null = null;
  readonly #streams = new Set<PipelineStream>();
  #session: Session | null = null;
  #opening = false;
  #connecting = false;
  #flushScheduled = false;
  /** Number of consecutive streams that broke before their first response. */
  #brokenStreams = 0;
  readonly #timers = new Map<NodeJS.Timeout, readonly PendingCall[]>();
  #silenceTimer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(members: Members, options: PipelineOptions) {
    this.#members = members;
    this.#options = options;
  }

  /** The open session for writes, if there is one. */
  get session(): Session | null {
    return this.#session;
  }

  /**
   * Starts a call. `request`: the encoded request, for a write without its session. `began`: the current token generation; null
   * for a write. `waitMs`: see {@link PendingCall}.
   *
   * Rejects with an {@link EnvCliError}.
   */
  call<K extends CallKind>(
    kind: K,
    request: Uint8Array,
    bounds: Bounds,
    began: number | null,
    waitMs: number,
    withHome?: PendingCall['withHome'],
  ): Promise<ResponseWithHeader<ResponseByKind[K]>> {
    return new Promise((resolve, reject) => {
      const refusal = this.#closed ? closedError() : this.#waiting.refusalOf(request);
      if (refusal !== null) {
        reject(refusal);
        return;
      }
      const call: PendingCall = {
        kind,
        request,
        withHome,
        bounds,
        waitMs,
        began,
        resolve,
        reject,
        unbind: () => undefined,
        state: 'resting',
        waitingSinceMs: 0,
        place: null,
        outcomeUnknown: false,
        failures: 0,
        lastError: null,
      };
      this.#enqueue(call);
      call.unbind = this.#deadlines.add(call);
    });
  }

  /** Closes the pipeline. Calls without a response fail with CLIENT_CLOSED. */
  close(): void {
    this.#closed = true;
    clearInterval(this.#silenceTimer);
    const resting = [...this.#timers.entries()].flatMap(([timer, calls]) => {
      clearTimeout(timer);
      return calls;
    });
    const sent = [...this.#streams].flatMap((stream) => {
      stream.abandon();
      return stream.inFlight.inSendOrder();
    });
    for (const call of [...sent, ...resting, ...this.#waiting.all()]) {
      this.#fail(call, closedError());
    }
    this.#streams.clear();
    this.#current = null;
  }

  #enqueue(call: PendingCall): void {
    this.#waiting.add(call);
    this.#flushSoon();
  }

  /** Schedules a flush for the end of this turn of the event loop, so that all calls of the turn share a message. */
  #flushSoon(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    setImmediate(() => {
      this.#flushScheduled = false;
      if (!this.#closed) this.#flush();
    });
  }

  #flush(): void {
    if (this.#waiting.size === 0) return;
    const channel = this.#members.current;
    if (channel === null || this.#options.tokens?.isReplacing === true) {
      void this.#connect();
      return;
    }
    const stream = this.#streamOn(channel);
    while (stream.unsentBytes < pipelineLimits.unsentBytesMax) {
      const batch = this.#takeBatch(stream);
      if (batch.length === 0) return;
      stream.send(batch);
    }
  }

  /**
   * Returns the stream to the member in use, with the current access token. Earlier streams only receive outstanding responses.
   */
  #streamOn(channel: Channel): PipelineStream {
    const generation = this.#options.tokens?.generation ?? 0;
    if (this.#current?.channel === channel && this.#current.generation === generation) return this.#current;
    this.#current?.finish();
    const stream = new PipelineStream(channel, generation, {
      onResponse: (from, response) => this.#onResponse(from, response),
      sent: () => this.#flushSoon(),
      ended: (from, error) => this.#onEnded(from, error),
    });
    this.#current = stream;
    this.#streams.add(stream);
    this.#silenceTimer ??= setInterval(() => this.#checkSilence(), pipelineLimits.silenceMsMax / 4).unref();
    return stream;
  }

  #takeBatch(stream: PipelineStream): EncodedCall[] {
    const batch: EncodedCall[] = [];
    let bytesLeft = pipelineLimits.messageBytesMax;
    if (this.#session === null && this.#waiting.needsSession) this.#openSession();
    while (batch.length < pipelineLimits.messageCallsMax && stream.inFlight.size < pipelineLimits.unansweredMax) {
      const call = this.#waiting.next(bytesLeft, this.#session?.hasFreeSlot === true);
      if (call === undefined) break;
      bytesLeft -= call.request.length + callOverheadBytes;
      const id = stream.inFlight.add(call);
      const { traceparent } = call.bounds;
      batch.push({ id, kind: call.kind, request: call.request, session: this.#sessionPlaceOf(call), traceparent });
    }
    return batch;
  }

  #sessionPlaceOf(call: PendingCall): EncodedCall['session'] {
    if (call.kind !== 'write') return null;
    call.place ??= { session: this.#session!, sequence: this.#session!.nextSequence() };
    const { session, sequence } = call.place;
    return { sessionId: session.id, sequence, firstIncomplete: session.firstIncomplete };
  }

  /** Connects for the queued calls, with a valid access token. Calls that waited longer than the connect timeout can fail. */
  async #connect(): Promise<void> {
    if (this.#connecting) return;
    this.#connecting = true;
    const { connectTimeoutMs, tokens } = this.#options;
    try {
      if (tokens?.isReplacing === true) await tokens.replace(tokens.generation);
      await this.#members.channel(boundsFrom(connectTimeoutMs, undefined));
    } catch (error) {
      const failure = error as EnvCliError;
      // A rejected certificate also fails calls that just started. This error is more helpful than that of their last attempt.
      const refused = failure.reason === 'CERTIFICATE_REFUSED';
      const waitingSinceMaxMs = performance.now() - (refused ? 0 : connectTimeoutMs);
      for (const call of this.#waiting.all()) {
        if (call.failures > 0 && this.#members.isWorthWaiting(failure, call.outcomeUnknown)) continue;
        if (call.waitingSinceMs <= waitingSinceMaxMs) this.#fail(call, refused ? failure : (call.lastError ?? failure));
      }
    } finally {
      this.#connecting = false;
    }
    this.#flushSoon();
  }

  #openSession(): void {
    if (this.#opening) return;
    this.#opening = true;
    void this.#createSession().finally(() => {
      this.#opening = false;
      this.#flushSoon();
    });
  }

  /** Opens a session for the queued writes. They fail if it cannot be opened, unless their own timeout allows another attempt. */
  async #createSession(): Promise<void> {
    const began = performance.now();
    const bounds = boundsFrom(this.#options.timeoutMs, undefined);
    try {
      this.#session = await this.#options.openSession(bounds);
    } catch (error) {
      const failure = error as EnvCliError;
      const isTimeout = failure.reason === 'DEADLINE_EXCEEDED' || temporaryRemedies.has(remedyOf(failure));
      for (const call of this.#waiting.writes()) {
        if (call.waitingSinceMs > began) continue;
        if (!isTimeout || call.bounds.deadlineMs - call.waitMs <= bounds.deadlineMs) this.#fail(call, failure);
        else if (failure.cause instanceof EnvCliError) call.lastError = failure.cause;
      }
    }
  }

  #onResponse(stream: PipelineStream, response: PipelineResponse): void {
    this.#brokenStreams = 0;
    const retries: PendingCall[] = [];
    let began: number | null = Infinity;
    for (const result of response.results) {
      const call = stream.inFlight.take(Number(result.id));
      if (call === undefined || call.state === 'settled') continue;
      if (result.result.case !== 'error' && began !== null) began = call.began === null ? null : Math.min(began, call.began);
      if (!this.#onResult(stream, call, result, response)) retries.push(call);
    }
    if (response.header !== undefined) this.#options.onHeader(response.header, began === Infinity ? -1 : began);
    if (retries.length > 0) this.#retryLater(retries);
    if (this.#waiting.size > 0) this.#flushSoon();
  }

  /** Handles one result. Returns false if the call must be sent again. */
  #onResult(
    stream: PipelineStream,
    call: PendingCall,
    { result }: PipelineResult,
    { header, results }: PipelineResponse,
  ): boolean {
    if (result.case === call.kind) {
      this.#settle(call);
      call.resolve({ header, isAlone: results.length === 1, response: result.value as never });
      return true;
    }
    if (result.case !== 'error') {
      const message = `${stream.channel.address} returned ${result.case ?? 'nothing'} for a call of kind ${call.kind}`;
      this.#fail(call, new EnvCliError({ reason: 'MALFORMED_ANSWER', message }));
      return true;
    }
    return this.#onRefused(stream, call, errorOfStatus(result.value), header);
  }

  #onRefused(stream: PipelineStream, call: PendingCall, error: EnvCliError, header: ResponseHeader | undefined): boolean {
    const remedy = remedyOf(error);
    const isFinal = this.#options.tokens?.isRefusedAgain(error, call.lastError) ?? true;
    call.failures++;
    call.lastError = error;
    const home = error.offeredHome;
    if (home !== undefined && call.withHome !== undefined) {
      // The sequence number stays, because an earlier attempt can have reached the home.
      call.request = call.withHome(home);
      return false;
    }
    switch (remedy) {
      case 'never':
      case 'without-token':
        // A member checks rights and the home before it looks for the result of an earlier attempt.
        if (error.code !== 'PERMISSION_DENIED' && error.code !== 'UNAUTHENTICATED' && error.reason !== 'NOT_HOME')
          call.outcomeUnknown = false;
        this.#fail(call, error);
        return true;
      case 'new-session':
        if (this.#session === call.place?.session) this.#session = null;
        // An earlier attempt may have been executed, and its result was lost with the session. Another attempt could execute the
        // write twice.
        if (call.outcomeUnknown) {
          this.#fail(call, error);
          return true;
        }
        this.#releaseSequence(call);
        return false;
      case 'as-new-write':
        call.outcomeUnknown = false;
        this.#releaseSequence(call);
        return false;
      case 'again':
        if (call.bounds.onRetry !== undefined) queueMicrotask(() => call.bounds.onRetry?.(error));
        // The session would return the stored refusal for every further attempt with this number.
        if (error.details.metadata['reason'] === 'REPLAYED_REFUSAL') {
          call.outcomeUnknown = false;
          this.#releaseSequence(call);
        }
        // The wait for another region can be long, and the number would stop the window of all other writes.
        if (!call.outcomeUnknown && (error.reason === 'HOME_UNREACHED' || error.reason === 'COPY_INCOMPLETE'))
          this.#releaseSequence(call);
        return false;
      case 'same-session':
        if (call.kind === 'write') call.outcomeUnknown = true;
        return false;
      case 'elsewhere':
        if (!isLeaderChange(call, header)) this.#members.failed(stream.channel);
        return false;
      case 'new-access-token':
        if (isFinal) this.#fail(call, error);
        else void this.#options.tokens?.replace(stream.generation);
        return isFinal;
      default:
        return unreachable(remedy);
    }
  }

  #releaseSequence(call: PendingCall): void {
    call.place?.session.complete(call.place.sequence);
    call.place = null;
  }

  #onEnded(stream: PipelineStream, error: EnvCliError): void {
    this.#streams.delete(stream);
    const wasCurrent = this.#current === stream;
    if (wasCurrent) this.#current = null;
    const remedy = remedyOf(error);
    if (remedy === 'new-access-token') void this.#options.tokens?.replace(stream.generation);
    // A member ends a stream after its last response, if the client has moved to another one.
    else if (!stream.isFinished || stream.inFlight.size > 0) this.#members.failed(stream.channel);
    const retries: PendingCall[] = [];
    for (const call of stream.inFlight.inSendOrder()) {
      if (call.state === 'settled') continue;
      if (call.kind === 'write') call.outcomeUnknown = true;
      const isFinal = remedy === 'new-access-token' && (this.#options.tokens?.isRefusedAgain(error, call.lastError) ?? true);
      call.failures++;
      call.lastError = error;
      if (remedy === 'never' || isFinal) this.#fail(call, error);
      else retries.push(call);
    }
    if (wasCurrent) this.#brokenStreams++;
    // Also needed if all calls of the stream have expired: other calls may wait for a free slot.
    if (retries.length > 0 || this.#waiting.size > 0) this.#retryLater(retries, this.#brokenStreams);
  }

  /** Sends the calls again after a delay. */
  #retryLater(calls: readonly PendingCall[], failuresMin = 0): void {
    let failures = Math.max(1, failuresMin);
    let retryAfterMs = 0;
    for (const call of calls) {
      call.state = 'resting';
      failures = Math.max(failures, call.failures);
      retryAfterMs = Math.max(retryAfterMs, call.lastError?.details.retryAfterMs ?? 0);
    }
    const waitMs = Math.max(retryAfterMs, backoffMs(failures, this.#options.backoff, this.#options.random()));
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      for (const call of calls) {
        if (call.state === 'resting') this.#enqueue(call);
      }
      this.#flushSoon();
    }, waitMs);
    this.#timers.set(timer, calls);
  }

  /** Handles a call whose bounds expired. Its sequence number is not sent again, so the cluster can remove the result. */
  #onCallExpired(call: PendingCall): void {
    if (call.kind === 'write' && call.state === 'sent') call.outcomeUnknown = true;
    this.#fail(call, expiredError(call.bounds, call.lastError, call.outcomeUnknown));
  }

  #fail(call: PendingCall, error: EnvCliError): void {
    if (call.state === 'settled') return;
    const isOutcomeUnknown =
      call.outcomeUnknown || (call.kind === 'write' && call.state === 'sent' && error.reason === 'CLIENT_CLOSED');
    this.#settle(call);
    if (!isOutcomeUnknown || error.outcomeUnknown) {
      call.reject(error);
      return;
    }
    const message = `${error.message}; the write may have been executed`;
    call.reject(new EnvCliError({ reason: 'OUTCOME_UNKNOWN', message, outcomeUnknown: true, cause: error }));
  }

  #settle(call: PendingCall): void {
    if (call.state === 'waiting') this.#waiting.remove(call, 'settled');
    call.state = 'settled';
    call.unbind();
    this.#releaseSequence(call);
    // Other writes may wait for the slot of this sequence number.
    if (this.#waiting.size > 0) this.#flushSoon();
  }

  /** Ends streams to members that do not respond. A suspended process keeps its connections open. */
  #checkSilence(): void {
    if (![...this.#streams].some(isSilent)) return;
    // If this process was blocked, responses may be waiting in the socket. Read them first.
    setImmediate(() => {
      for (const stream of [...this.#streams].filter(isSilent)) {
        stream.abandon();
        const message = `no response from ${stream.channel.address} for ${pipelineLimits.silenceMsMax / 1000} s`;
        this.#onEnded(stream, new EnvCliError({ reason: 'CONNECTION_LOST', message }));
      }
    });
  }
}

/** A member that is cut off waits longer than this for a leader before it refuses a call. */
const leaderChangeMsMax = 2000;
const leaderChangeRefusalsMax = 3;

/**
 * Whether a member of a stretched cluster refused a call only because the leader changed. The client then stays, because a move to
 * another region would pause its eventual reads.
 */
function isLeaderChange({ lastError, failures, waitingSinceMs }: PendingCall, header: ResponseHeader | undefined): boolean {
  if (header?.stretched !== true || lastError?.reason !== 'NO_LEADER' || failures > leaderChangeRefusalsMax) return false;
  return header.leaderAddress !== '' || performance.now() - waitingSinceMs < leaderChangeMsMax;
}

function isSilent(stream: PipelineStream): boolean {
  const { inFlight, lastReceivedMs } = stream;
  const silenceMs = performance.now() - lastReceivedMs - pipelineLimits.silenceMsMax;
  return inFlight.size > 0 && silenceMs > 0 && silenceMs > inFlight.waitMsMin;
}
