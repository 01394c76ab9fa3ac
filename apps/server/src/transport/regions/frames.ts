import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { RegionError, regionErrorCodes } from '@env-cli/federation';

// A call is one HTTP/2 stream. Each frame is a length of four bytes and JSON. The request is one frame, and the responses are `Reply`s.

/** The path of a call is this prefix and the method. */
export const pathPrefix = '/env-cli/regions/1/';

export const messageBytesMax = 32 * 2 ** 20;
const lengthBytes = 4;
/** Node.js does not read from a connection during a write. One large write on a slow network would look like a dead connection. */
const sliceBytes = 64 * 1024;
const errorCharactersMax = 1_024;

/** A stream without `end` or `error` was interrupted. */
export type Reply =
  | { readonly kind: 'message'; readonly body: unknown }
  | { readonly kind: 'error'; readonly code: string; readonly message: string; readonly namesNextStep?: boolean }
  | { readonly kind: 'end' };

/** Throws a `RegionError` if the message is too large. */
export function frameOf(message: unknown): Buffer {
  const json = JSON.stringify(message);
  const length = checkedLength(Buffer.byteLength(json));
  const frame = Buffer.allocUnsafe(lengthBytes + length);
  frame.writeUInt32BE(length);
  frame.write(json, lengthBytes);
  return frame;
}

/** Waits while the receiver does not read. Rejects when `closed` aborts. */
export async function writeFrame(stream: Writable, frame: Buffer, closed: AbortSignal): Promise<void> {
  for (let at = 0; at < frame.length; at += sliceBytes) {
    closed.throwIfAborted();
    if (!stream.write(frame.subarray(at, at + sliceBytes))) await once(stream, 'drain', { signal: closed });
  }
}

/** Ends a stream with a frame. A small one is one packet with the end, because each lost packet delays all calls of a connection. */
export async function endWithFrame(stream: Writable, frame: Buffer, closed: AbortSignal): Promise<void> {
  if (frame.length > sliceBytes) await writeFrame(stream, frame.subarray(0, -sliceBytes), closed);
  stream.end(frame.subarray(-sliceBytes));
}

/** Returns the complete messages. `admit` receives the size of each one before it is read, and can throw. */
export async function* messagesIn(chunks: AsyncIterable<Buffer>, admit?: (bytes: number) => void): AsyncGenerator {
  let held: Buffer[] = [];
  let heldBytes = 0;
  let length: number | null = null;
  for await (const chunk of chunks) {
    held.push(chunk);
    heldBytes += chunk.length;
    for (let needed: number = length ?? lengthBytes; heldBytes >= needed; needed = length ?? lengthBytes) {
      const bytes = held.length === 1 ? held[0]! : Buffer.concat(held);
      held = [bytes.subarray(needed)];
      heldBytes -= needed;
      length = length === null ? checkedLength(bytes.readUInt32BE()) : null;
      if (length === null) yield parsed(bytes.toString('utf8', 0, needed));
      else admit?.(length);
    }
  }
}

/** The error in a reply. The code of a later version becomes `rejected`. */
export function errorIn(reply: Reply | null): RegionError {
  if (reply?.kind !== 'error' || typeof reply.message !== 'string')
    return new RegionError('rejected', 'another region sent a malformed response');
  const code = regionErrorCodes.find((each) => each === reply.code) ?? 'rejected';
  return new RegionError(code, printable(reply.message), { namesNextStep: reply.namesNextStep === true });
}

/** A string of another region, for logs and terminals. */
export function printable(message: string): string {
  return message.slice(0, errorCharactersMax).replaceAll(/\p{Cc}/gu, ' ');
}

function checkedLength(bytes: number): number {
  if (bytes <= messageBytesMax) return bytes;
  throw new RegionError('rejected', `a message between regions exceeds the limit of ${messageBytesMax} bytes`);
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    // The message of the parser quotes its input.
    throw new RegionError('rejected', 'a message between regions is not valid JSON');
  }
}
