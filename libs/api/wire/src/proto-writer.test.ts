import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { expect, test } from '@jest/globals';

import { ProtoWriter } from './proto-writer.ts';

test.each([0, 1, 48, 49, 128])('a range of %i bytes has the encoding of protobuf-es', (length) => {
  const source = Uint8Array.from({ length: 200 }, (_, at) => 255 - at);
  const writer = new ProtoWriter(1);
  writer.presentRange(2, source, 3, 3 + length);
  const expected = new BinaryWriter().tag(2, WireType.LengthDelimited).bytes(source.subarray(3, 3 + length));
  expect([...writer.take()]).toEqual([...expected.finish()]);
});
