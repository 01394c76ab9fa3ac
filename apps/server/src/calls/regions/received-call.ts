import { toBinary } from '@bufbuild/protobuf';
import { subjectBytesMax } from '@env-cli/access';
import { boundShape, idShape, shape } from '@env-cli/regions';
import { type Status, StatusSchema } from '@env-cli/wire';

import type { CallMetadata } from '../admission/call-context.ts';
import type { RegionClaim } from '../admission/via-region.ts';
import type { Encoded } from '../requests/service-definition.ts';
import type { UnaryCall } from '../transport-calls.ts';

const { flag, list, natural, object, optional, text } = shape;
const groupsMax = 1_024;
/** Characters of a message of the API in base64. */
const messageLengthMax = 24 * 1024 * 1024;

/** More than the names of a call together with `reachRangesMax`. */
const rangesMax = 2_048;
const rangesShape = list(object({ names: boundShape, isPrefix: flag }), rangesMax);

export const callShape = object({
  federation: idShape,
  to: natural,
  path: text(128, /^[\w./]+$/),
  principal: text(subjectBytesMax),
  groups: list(text(subjectBytesMax), groupsMax),
  withheld: list(text(16, /^(read|reveal)$/), 2),
  reach: optional(object({ list: rangesShape, read: rangesShape, reveal: rangesShape })),
  timeoutMs: natural,
  traceparent: text(128),
  request: text(messageLengthMax),
  /** The handler of the method checks them. */
  details: (value) => value,
});

/** `message` is the response, or the `google.rpc.Status` of a failure. */
export const replyShape = object({ isFailure: flag, message: text(messageLengthMax) });

export function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
}

/** Presents the call of another region to the path of all calls. */
export class ReceivedCall implements UnaryCall {
  readonly via: RegionClaim;
  readonly metadata: CallMetadata;
  /** Null until the call has ended. */
  reply: shape.Of<typeof replyShape> | null = null;
  readonly #path: string;
  readonly #deadline: number;
  readonly #signal: AbortSignal;

  constructor(
    region: string,
    { path, principal, groups, withheld, reach, timeoutMs, traceparent }: shape.Of<typeof callShape>,
    signal: AbortSignal,
  ) {
    // An identity with `withheld` never counts as unlimited.
    this.via = {
      region,
      identity: { principal, groups, ...(withheld.length > 0 && { withheld }), ...(reach && { withheld, reach }) },
    };
    this.metadata = { get: (key) => (key === 'traceparent' ? [traceparent] : []) };
    this.#path = path;
    this.#deadline = Date.now() + timeoutMs;
    this.#signal = signal;
  }

  get cancelled(): boolean {
    return this.#signal.aborted;
  }

  getDeadline(): number {
    return this.#deadline;
  }

  getPath(): string {
    return this.#path;
  }

  clientAddress(): string {
    return `region ${this.via.region}`;
  }

  certificate(): null {
    return null;
  }

  once(_event: 'cancelled', listener: () => void): void {
    this.#signal.addEventListener('abort', listener, { once: true });
  }

  off(_event: 'cancelled', listener: () => void): void {
    this.#signal.removeEventListener('abort', listener);
  }

  respond(response: Encoded): void {
    this.reply ??= { isFailure: false, message: base64Of(response) };
  }

  fail(status: Status): void {
    this.reply ??= { isFailure: true, message: base64Of(toBinary(StatusSchema, status)) };
  }
}
