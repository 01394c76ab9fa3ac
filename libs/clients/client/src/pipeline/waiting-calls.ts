import { EnvCliError } from '../errors/error.ts';
import { CallQueue, type PendingCall } from './pending-call.ts';
import { callOverheadBytes } from './pipeline-codec.ts';
import { unansweredMax } from './in-flight-calls.ts';

/** Limits of the API and of this client. */
export const pipelineLimits = {
  /** Maximum number of calls in a message (see `PipelineRequest.calls`). */
  messageCallsMax: 1024,
  /** Maximum size of the calls in a message (see `PipelineRequest.calls`). */
  messageBytesMax: 3 * 1024 * 1024,
  /** Maximum number of calls in flight on a stream (see `PipelineRequest.calls`). */
  unansweredMax,
  /** Maximum number of bytes in the send buffer of gRPC. Further calls stay in the queue. */
  unsentBytesMax: 4 * 1024 * 1024,
  /** Maximum number of queued calls. Further calls fail with CLIENT_OVERLOADED. */
  waitingCallsMax: 262_144,
  /** Maximum size of all queued calls. Further calls fail with CLIENT_OVERLOADED. */
  waitingBytesMax: 128 * 1024 * 1024,
  /**
   * Time without a message from a member that has calls in flight, in milliseconds. The client then switches to another member.
   */
  silenceMsMax: 5000,
} as const;

/** The queued calls of a pipeline. */
export class WaitingCalls {
  readonly #reads = new CallQueue();
  readonly #writes = new CallQueue();
  #calls = 0;
  #bytes = 0;
  #isWriteNext = true;

  get size(): number {
    return this.#calls;
  }

  /** Returns the error for a call that exceeds a limit, or null. */
  refusalOf(request: Uint8Array): EnvCliError | null {
    const size = request.length + callOverheadBytes;
    const { messageBytesMax, waitingCallsMax, waitingBytesMax } = pipelineLimits;
    if (size > messageBytesMax) {
      const message = `the request has ${size} bytes, and the limit for a pipeline is ${messageBytesMax} bytes`;
      return new EnvCliError({ reason: 'TOO_LARGE', message });
    }
    if (this.#calls >= waitingCallsMax || this.#bytes + request.length > waitingBytesMax) {
      const message = `the client has ${this.#calls} queued calls (${this.#bytes} bytes); the limits are ${waitingCallsMax} calls and ${waitingBytesMax} bytes`;
      return new EnvCliError({ reason: 'CLIENT_OVERLOADED', message });
    }
    return null;
  }

  add(call: PendingCall): void {
    call.state = 'waiting';
    call.waitingSinceMs = performance.now();
    this.#calls++;
    this.#bytes += call.request.length;
    (call.kind === 'write' ? this.#writes : this.#reads).push(call);
  }

  /** Must be called when a call leaves the queue. */
  remove(call: PendingCall, state: 'sent' | 'settled'): void {
    call.state = state;
    this.#calls--;
    this.#bytes -= call.request.length;
  }

  /** Whether a queued write needs a sequence number of a session. */
  get needsSession(): boolean {
    const write = this.#writes.peek();
    return write !== undefined && write.place === null;
  }

  /**
   * Removes and returns the next call with at most `bytesMax` bytes, or undefined. Reads and writes alternate. A write without a
   * sequence number waits until the session has a free slot, and does not block reads.
   */
  next(bytesMax: number, hasSessionSlot: boolean): PendingCall | undefined {
    const read = this.#reads.peek();
    const write = this.#writes.peek();
    const isWriteReady = write !== undefined && (write.place !== null || hasSessionSlot);
    this.#isWriteNext = isWriteReady && (read === undefined || !this.#isWriteNext);
    const call = this.#isWriteNext ? write : read;
    if (call === undefined || call.request.length + callOverheadBytes > bytesMax) return undefined;
    (this.#isWriteNext ? this.#writes : this.#reads).shift();
    this.remove(call, 'sent');
    return call;
  }

  /** All queued calls. */
  all(): PendingCall[] {
    return [...this.#writes.waiting(), ...this.#reads.waiting()];
  }

  /** All queued writes. */
  writes(): PendingCall[] {
    return this.#writes.waiting();
  }
}
