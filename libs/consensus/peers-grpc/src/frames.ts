import type { Writable } from 'node:stream';
import { MalformedBytes } from '@env-cli/support';

import { frameBytesMax } from './peers-service.ts';

/** gRPC begins each message with a flag for compression u8 and its length u32. */
const headBytes = 5;

/** Up to this size, a copy of a frame costs less than a second write. */
const copiedBytesMax = 2048;

/** Writes a frame as an uncompressed gRPC message. The caller must not change it afterwards. */
export function writeFrame(stream: Writable, frame: Uint8Array): void {
  const isCopied = frame.length <= copiedBytesMax;
  const head = Buffer.allocUnsafe(isCopied ? headBytes + frame.length : headBytes);
  head[0] = 0;
  head.writeUInt32BE(frame.length, 1);
  if (isCopied) {
    head.set(frame, headBytes);
    stream.write(head);
    return;
  }
  stream.cork();
  stream.write(head);
  stream.write(frame);
  stream.uncork();
}

/** Splits the data of an HTTP/2 stream into uncompressed gRPC messages. */
export class FrameReader {
  readonly #onFrame: (frame: Uint8Array) => void;
  #headRead = 0;
  #length = 0;
  /** A frame that continues in the next chunk. */
  #partial: Uint8Array | null = null;
  #partialRead = 0;

  /** Each frame has memory of its own, so that an entry in the cache keeps no other data alive. */
  constructor(onFrame: (frame: Uint8Array) => void) {
    this.#onFrame = onFrame;
  }

  /** Throws {@link MalformedBytes} if a message is compressed or larger than {@link frameBytesMax}. */
  add(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      for (; this.#headRead < headBytes; at++) {
        if (at === chunk.length) return;
        this.#readHead(chunk[at]!);
      }
      const frame = (this.#partial ??= new Uint8Array(this.#length));
      const end = Math.min(chunk.length, at + frame.length - this.#partialRead);
      frame.set(new Uint8Array(chunk.buffer, chunk.byteOffset + at, end - at), this.#partialRead);
      this.#partialRead += end - at;
      at = end;
      if (this.#partialRead < frame.length) return;
      this.#headRead = this.#length = this.#partialRead = 0;
      this.#partial = null;
      this.#onFrame(frame);
    }
  }

  #readHead(byte: number): void {
    if (this.#headRead++ === 0 && byte !== 0) throw new MalformedBytes('a compressed message');
    this.#length = this.#length * 256 + byte;
    if (this.#length > frameBytesMax) throw new MalformedBytes(`a message of more than ${frameBytesMax} bytes`);
  }
}
