import { PassThrough } from 'node:stream';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { hexOf } from '@env-cli/support';

import { FrameReader, writeFrame } from './frames.ts';
import { frameBytesMax } from './peers-service.ts';

function written(frames: readonly Uint8Array[]): Buffer {
  const stream = new PassThrough({ highWaterMark: 2 ** 20 });
  for (const frame of frames) writeFrame(stream, frame);
  return stream.read(stream.readableLength) as Buffer;
}

test('a frame is written as an uncompressed gRPC message', () => {
  expect(hexOf(written([Uint8Array.of(7, 8), new Uint8Array(0)]))).toBe('000000000207080000000000');
});

test('frames arrive unchanged, wherever their data is split', () => {
  const lengths = fc.array(fc.oneof(fc.nat(20), fc.integer({ min: 2040, max: 2060 })), { minLength: 1, maxLength: 6 });
  fc.assert(
    fc.property(lengths, fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1 }), (sizes, chunkSizes) => {
      const frames = sizes.map((size, n) => Uint8Array.from({ length: size }, (_, at) => n + at));
      const bytes = written(frames);
      const found: Uint8Array[] = [];
      const reader = new FrameReader((frame) => found.push(frame));
      for (let at = 0, n = 0; at < bytes.length; n++) reader.add(bytes.subarray(at, (at += chunkSizes[n % chunkSizes.length]!)));
      expect(found.map(hexOf)).toEqual(frames.map(hexOf));
    }),
  );
});

test.each([
  ['a compressed message', 1, 3],
  [`a message of more than ${frameBytesMax} bytes`, 0, frameBytesMax + 1],
  [`a message of more than ${frameBytesMax} bytes`, 0, 0xffff_ffff],
])('the reader refuses %s before its data arrives', (problem, flag, length) => {
  const head = Buffer.alloc(5, flag);
  head.writeUInt32BE(length, 1);
  expect(() => new FrameReader(() => undefined).add(head)).toThrow(problem);
});
