import { ByteReader, ByteWriter } from '@env-cli/support';

import type { Outdated } from './change-request.ts';
import { readObstacle, writeObstacle } from './request-row-codec.ts';

/** The open requests that are outdated, by number. One row has all of them, because one write can outdate each open request. */
export type OutdatedMarks = Map<number, Outdated>;

export function decodeMarks(bytes: Uint8Array | undefined): OutdatedMarks {
  if (bytes === undefined) return new Map();
  const reader = new ByteReader(bytes);
  return new Map(
    reader.list(() => [reader.varint(), { version: reader.varint(), timeMs: reader.varint(), obstacle: readObstacle(reader) }]),
  );
}

export function encodeMarks(marks: OutdatedMarks): Uint8Array {
  const writer = new ByteWriter().varint(marks.size);
  for (const [number, { version, timeMs, obstacle }] of marks)
    writeObstacle(writer.varint(number).varint(version).varint(timeMs), obstacle);
  return writer.take();
}
