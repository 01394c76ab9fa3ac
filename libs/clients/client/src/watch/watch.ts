import { unreachable } from '@env-cli/support';
import type { WatchStart } from '@env-cli/wire';

import { boundsFrom, expiredError, onExpired } from '../calls/bounds.ts';
import { deferred } from '../calls/deferred.ts';
import { numberOf } from '../encoding/numbers.ts';
import type { Change } from '../environments/change.ts';
import { type Lag, lagProperty, lagSince } from '../environments/lag.ts';
import { EnvCliError } from '../errors/error.ts';
import { remedyOf } from '../errors/grpc-errors.ts';
import { RevisionParts } from './revision-parts.ts';
import type { WatchMessage } from './watch-message.ts';

/** An event of a watch. `lag` is present if the state at `revision` can be old. */
export type WatchEvent =
  /** The changes of one or more revisions, in order. Changes of one revision are never split. */
  | {
      readonly kind: 'changes';
      readonly changes: readonly Change[];
      readonly revision: number;
      readonly resumeToken: string;
      readonly lag?: Lag;
    }
  /** All changes up to `revision` were delivered. Sent only if `progress` was requested. */
  | { readonly kind: 'progress'; readonly revision: number; readonly resumeToken: string; readonly lag?: Lag };

export interface WatchLimits {
  /**
   * Maximum size of the buffered events for a slow consumer. A full buffer pauses the watch until the consumer has read the
   * events.
   */
  readonly bufferBytesMax: number;
}

export const watchLimitsDefault: WatchLimits = { bufferBytesMax: 1024 * 1024 };

/** Whether a watch can continue after this error. */
export function isTransient(error: EnvCliError): boolean {
  const remedy = remedyOf(error);
  return remedy === 'again' || remedy === 'elsewhere' || remedy === 'same-session' || remedy === 'new-access-token';
}

/** Whether a watch can continue after its last event. After a change of rights, the client may see other environments than before. */
export function canResume(error: EnvCliError): boolean {
  return isTransient(error) && error.reason !== 'RIGHTS_CHANGED';
}

/** Starts and cancels watches on a stream. */
export interface WatchTransport {
  /** Sends the start request, after connecting if necessary. */
  readonly start: (watch: Watch) => void;
  /** Cancels the watch in the cluster. Later messages for it are ignored. */
  readonly cancel: (watch: Watch) => void;
}

export interface WatchOptions {
  /** The start request. Its start position is replaced when the watch continues. */
  readonly scope: WatchStart;
  readonly signal: AbortSignal | undefined;
  readonly progress: boolean;
  /** Whether the watch declines to follow spread placements into other regions. Defaults to false. */
  readonly staysLocal?: boolean;
  readonly limits: WatchLimits;
  /** Maximum time until the cluster accepts the watch, in milliseconds. */
  readonly beginTimeoutMs: number;
  readonly onInterrupted: ((error: EnvCliError) => void) | undefined;
  readonly onResumed: (() => void) | undefined;
}

/**
 * The changes of environments as an async iterable, without gaps and without duplicates. If the connection or the member fails,
 * the watch continues on another member after the last event.
 *
 * The watch starts when it is created. It ends without an error if its signal is aborted or the consumer leaves the loop. It
 * throws an {@link EnvCliError} if it cannot continue. After COMPACTED (the position was compacted), EPOCH_CHANGED (the cluster
 * was restored) and RIGHTS_CHANGED (the client may see other environments now), list the environments again and watch from the
 * revision of that list.
 */
export class Watch implements AsyncIterableIterator<WatchEvent> {
  readonly #options: WatchOptions;
  readonly #transport: WatchTransport;
  readonly #events: { readonly event: WatchEvent; readonly bytes: number; readonly receivedMs: number }[] = [];
  readonly #readers: { resolve: (result: IteratorResult<WatchEvent>) => void; reject: (error: unknown) => void }[] = [];
  readonly #started = deferred<number>();
  /** Removes the start timer. */
  #unbind: () => void = () => undefined;
  #bufferedBytes = 0;
  /** `running`: the cluster sends events. `full`: paused until the consumer has read the buffer. */
  #state: 'running' | 'full' | 'ended' = 'running';
  #failure: EnvCliError | null = null;
  #resumeToken = '';
  #revision = 0;
  #lag: Lag | undefined;
  #begun = false;
  #wasInterrupted = false;
  /** Null until a revision can be incomplete. */
  #parts: RevisionParts | null = null;
  /** Undefined until a member offers it. */
  #spanRegions: boolean | undefined;
  #lastError: EnvCliError | null = null;

  /** @internal */
  constructor(transport: WatchTransport, options: WatchOptions) {
    this.#transport = transport;
    this.#options = options;
    // A caller that does not use `started` receives the error from the iteration.
    this.#started.promise.catch(() => undefined);
    const bounds = boundsFrom(options.beginTimeoutMs, undefined);
    if (options.signal?.aborted === true) this.#end(null);
    else {
      options.signal?.addEventListener('abort', this.#onAbort, { once: true });
      this.#unbind = onExpired(bounds, () => this.#end(expiredError(bounds, this.#lastError, false)));
      transport.start(this);
    }
  }

  /**
   * Resolves with the first revision that the watch delivers, when the cluster accepts the watch. Rejects if the watch ends
   * before that.
   */
  get started(): Promise<number> {
    return this.#started.promise;
  }

  /** Position after the newest event, to continue in another watch. Empty until the cluster accepts the watch. */
  get resumeToken(): string {
    return this.#resumeToken;
  }

  /**
   * Whether the watch follows a spread placement in several regions. This can begin at any time. Changes are then ordered only for
   * each environment, and only `resumeToken` continues the watch.
   */
  get spansRegions(): boolean {
    return this.#spanRegions === true;
  }

  /** How old the state of the newest message can be, also of the one that starts or resumes the watch. Undefined if it is current. */
  get lag(): Lag | undefined {
    return this.#lag;
  }

  /** Whether the cluster has accepted the watch. An accepted watch reconnects without a time limit. */
  get begun(): boolean {
    return this.#begun;
  }

  /**
   * The request that starts or continues the watch.
   *
   * @internal
   */
  get start(): WatchStart {
    const scope = {
      ...this.#options.scope,
      ...(this.#spanRegions !== undefined && { spanRegions: this.#spanRegions }),
    };
    if (this.#resumeToken === '') return scope;
    return { ...scope, startRevision: 0n, resumeToken: this.#resumeToken };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<WatchEvent>> {
    const first = this.#events.shift();
    if (first !== undefined) {
      this.#bufferedBytes -= first.bytes;
      if (this.#state === 'full' && this.#events.length === 0) {
        this.#state = 'running';
        this.#transport.start(this);
      }
      const { event, receivedMs } = first;
      return Promise.resolve({
        done: false,
        value: event.lag === undefined ? event : { ...event, lag: lagSince(event.lag, receivedMs) },
      });
    }
    if (this.#failure !== null) {
      const failure = this.#failure;
      this.#failure = null;
      return Promise.reject(failure);
    }
    if (this.#state === 'ended') return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve, reject) => {
      this.#readers.push({ resolve, reject });
    });
  }

  /** Ends the watch. */
  return(): Promise<IteratorResult<WatchEvent>> {
    this.#events.length = 0;
    this.#end(null);
    return Promise.resolve({ done: true, value: undefined });
  }

  /**
   * Handles a message of the cluster, except the end of the watch.
   *
   * @internal
   */
  receive(message: WatchMessage): void {
    if (this.#state !== 'running') return;
    const { event, resumeToken } = message.response;
    const { revision } = message;
    if (resumeToken !== '') this.#resumeToken = resumeToken;
    const lagging = lagProperty(message.response.lag);
    this.#lag = lagging.lag;
    switch (event.case) {
      case 'started':
        this.#begun = true;
        this.#unbind();
        this.#started.resolve(numberOf(event.value.startRevision));
        if (this.#wasInterrupted) this.#options.onResumed?.();
        this.#wasInterrupted = false;
        break;
      case 'changes': {
        // A member can send a revision again after a reconnect. Duplicates are removed here.
        const [first] = message.changes;
        const isNew = this.spansRegions || (first !== undefined && first.revision > this.#revision);
        const later = isNew ? message.changes : message.changes.filter((change) => change.revision > this.#revision);
        if (this.spansRegions || revision < (later.at(-1)?.revision ?? 0)) this.#parts ??= new RevisionParts();
        const changes = this.#parts?.take(later) ?? later;
        const last = changes.at(-1);
        if (last === undefined) break;
        // A revision that exceeds one message is sent in parts. Only the last part has its number, which completes it.
        this.#revision = revision;
        this.#push(
          {
            kind: 'changes',
            changes,
            revision: this.spansRegions ? revision : last.revision,
            resumeToken: this.#resumeToken,
            ...lagging,
          },
          message,
        );
        break;
      }
      case 'progress':
        if (this.#options.progress)
          this.#push({ kind: 'progress', revision, resumeToken: this.#resumeToken, ...lagging }, message);
        break;
      case 'ended':
      case undefined:
        // `ended` is handled elsewhere. A later version of the cluster can send events that this client does not know.
        break;
      default:
        unreachable(event);
    }
  }

  /**
   * Continues after the last event if the error is temporary. Otherwise the watch fails.
   *
   * @internal
   */
  interrupted(error: EnvCliError): void {
    if (this.#state === 'ended') return;
    if (!canResume(error)) {
      this.#end(error);
    } else if (this.#state === 'running') {
      this.#lastError = error;
      if (this.#begun) {
        this.#wasInterrupted = true;
        this.#options.onInterrupted?.(error);
      }
      this.#transport.start(this);
    }
  }

  /**
   * Starts again after the member has offered to span regions. Returns false if the watch cannot, or has answered before.
   *
   * @internal
   */
  answerSpanOffer(resumeToken: string): boolean {
    if (this.#spanRegions !== undefined) return false;
    const { staysLocal = false, scope } = this.#options;
    if (resumeToken !== '') this.#resumeToken = resumeToken;
    // A revision of this region is no position in another one.
    if (!staysLocal && !this.#begun && scope.resumeToken === '' && scope.startRevision !== 0n) return false;
    this.#spanRegions = !staysLocal;
    if (this.#state === 'running') this.#transport.start(this);
    return true;
  }

  /**
   * Ends the watch with an error, after the buffered events.
   *
   * @internal
   */
  fail(error: EnvCliError): void {
    this.#end(error);
  }

  #push(event: WatchEvent, message: WatchMessage): void {
    const reader = this.#readers.shift();
    if (reader !== undefined) {
      reader.resolve({ done: false, value: event });
      return;
    }
    const bytes = message.contentBytes;
    this.#events.push({ event, bytes, receivedMs: event.lag === undefined ? 0 : performance.now() });
    this.#bufferedBytes += bytes;
    if (this.#bufferedBytes <= this.#options.limits.bufferBytesMax) return;
    this.#state = 'full';
    this.#transport.cancel(this);
  }

  #end(error: EnvCliError | null): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#unbind();
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    this.#transport.cancel(this);
    this.#started.reject(
      error ?? new EnvCliError({ reason: 'CANCELLED', message: 'the watch ended before the cluster accepted it' }),
    );
    const [first, ...others] = this.#readers.splice(0);
    if (error === null || first === undefined) this.#failure = error;
    if (error === null) first?.resolve({ done: true, value: undefined });
    else first?.reject(error);
    for (const reader of others) reader.resolve({ done: true, value: undefined });
  }

  readonly #onAbort = (): void => {
    this.#events.length = 0;
    this.#end(null);
  };
}
