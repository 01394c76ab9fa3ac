import { ProtoWriter } from '@env-cli/wire';

/** The kinds of pipeline calls with their field numbers in `envcli.v1.PipelineCall`. */
export const callFields = { get: 2, batchGet: 3, write: 4 } as const;

export type CallKind = keyof typeof callFields;

/** The fields of `envcli.v1.SessionWrite`. */
export interface SessionPlace {
  /** 16 bytes. */
  readonly sessionId: Uint8Array;
  readonly sequence: number;
  readonly firstIncomplete: number;
}

/** A call that is ready to be sent. */
export interface EncodedCall {
  readonly id: number;
  readonly kind: CallKind;
  /** The encoded request. The session of a write is added for each attempt. */
  readonly request: Uint8Array;
  readonly session: SessionPlace | null;
  /** Absent or empty for none. */
  readonly traceparent?: string;
}

/** `PipelineRequest.calls`. */
const callsField = 1;
/** `PipelineCall.traceparent`. */
const traceparentField = 5;
/** `WriteRequest.session`. */
const sessionField = 4;

/** Maximum number of bytes that a call adds to its request: ids, session, trace and lengths. */
export const callOverheadBytes = 140;

/** A buffer that grew beyond this size is released after the message. */
const retainedBytesMax = 256 * 1024;
const writer = new ProtoWriter(4_096, retainedBytesMax);

/**
 * Returns the bytes of `envcli.v1.PipelineRequest`.
 *
 * The bytes of each request are encoded once, when the call is made, and reused by every attempt. The id and the session fields differ between
 * attempts and are added here. Protobuf allows fields in any order.
 */
export function encodePipelineRequest(calls: readonly EncodedCall[]): Buffer {
  for (const { id, kind, request, session, traceparent = '' } of calls) {
    const call = writer.begin(callsField);
    writer.uint(1, id);
    const body = writer.begin(callFields[kind]);
    writer.raw(request);
    if (session !== null) {
      const place = writer.begin(sessionField);
      writer.bytes(1, session.sessionId);
      writer.uint(2, session.sequence);
      writer.uint(3, session.firstIncomplete);
      writer.end(place);
    }
    writer.end(body);
    if (traceparent !== '') writer.string(traceparentField, traceparent);
    writer.end(call);
  }
  return writer.take();
}
