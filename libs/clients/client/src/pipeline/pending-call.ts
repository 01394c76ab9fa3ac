import type { ResponseHeader, WriteResponse } from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import type { EnvCliError } from '../errors/error.ts';
import type { CallKind } from './pipeline-codec.ts';
import type { Session } from './session.ts';

/** The response type of each kind of call. A read gets the bytes of its response. */
export interface ResponseByKind {
  readonly get: Buffer;
  readonly batchGet: Buffer;
  readonly write: WriteResponse;
}

/** A response with the header of the message that contained it. */
export interface ResponseWithHeader<T> {
  readonly header: ResponseHeader | undefined;
  /** Whether the message had no other result. Otherwise the header can be newer than the state of this response. */
  readonly isAlone: boolean;
  readonly response: T;
}

/** A call of a pipeline, from its start until its promise settles. */
export interface PendingCall {
  readonly kind: CallKind;
  request: Uint8Array;
  /** Returns the request with the name of its home. Undefined if the call must not go there. */
  readonly withHome?: ((home: string) => Uint8Array) | undefined;
  readonly bounds: Bounds;
  /** Time that the member can use before it responds, in milliseconds. 0, except for a write that waits for mirrors. */
  readonly waitMs: number;
  /** The token generation when the call started (see `TokenStore`); null for a write. */
  readonly began: number | null;
  readonly resolve: (result: ResponseWithHeader<never>) => void;
  readonly reject: (error: EnvCliError) => void;
  /** Removes the timer and the listener of the bounds. */
  unbind: () => void;
  /** `waiting`: in the queue. `sent`: in flight. `resting`: waits for its next attempt. */
  state: 'waiting' | 'sent' | 'resting' | 'settled';
  /** When the call entered the queue, on the clock of `performance.now()`. */
  waitingSinceMs: number;
  /** Session and sequence number of a write, assigned at its first attempt. Every attempt uses the same number. */
  place: { readonly session: Session; readonly sequence: number } | null;
  /** An earlier attempt of the write may have been executed. */
  outcomeUnknown: boolean;
  /** Number of failed attempts. */
  failures: number;
  /** The error of the last attempt. */
  lastError: EnvCliError | null;
}

/** Queued calls in sending order. Calls that were sent before come first. */
export class CallQueue {
  readonly #retried = new FifoQueue();
  readonly #firstAttempts = new FifoQueue();

  push(call: PendingCall): void {
    (call.failures > 0 ? this.#retried : this.#firstAttempts).push(call);
  }

  /** Returns the next queued call without removing it. */
  peek(): PendingCall | undefined {
    return this.#retried.peek() ?? this.#firstAttempts.peek();
  }

  /** Removes the call that `peek` returned. */
  shift(): void {
    (this.#retried.peek() === undefined ? this.#firstAttempts : this.#retried).shift();
  }

  /** All queued calls. */
  waiting(): PendingCall[] {
    return [...this.#retried.waiting(), ...this.#firstAttempts.waiting()];
  }
}

/** A first-in, first-out queue that skips calls which are no longer waiting. */
class FifoQueue {
  #calls: (PendingCall | undefined)[] = [];
  #head = 0;

  push(call: PendingCall): void {
    this.#calls.push(call);
  }

  peek(): PendingCall | undefined {
    for (; this.#head < this.#calls.length; this.#drop()) {
      const call = this.#calls[this.#head];
      if (call?.state === 'waiting') return call;
    }
    this.#calls.length = 0;
    this.#head = 0;
    return undefined;
  }

  shift(): void {
    this.#drop();
    if (this.#head < takenCallsMax) return;
    this.#calls = this.#calls.slice(this.#head);
    this.#head = 0;
  }

  waiting(): PendingCall[] {
    return this.#calls.filter((call) => call?.state === 'waiting') as PendingCall[];
  }

  /** Clears the slot, so that the array does not keep the call alive. */
  #drop(): void {
    this.#calls[this.#head++] = undefined;
  }
}

/** Number of empty slots at the start of the array before the queue removes them. */
const takenCallsMax = 4096;
