import { ByteReader, ByteWriter } from '@env-cli/support';

import type { EntryData } from './log-entry.ts';
import { UnsupportedVersion } from './unsupported-version.ts';

const format = 1;

/**
 * Encodes the data of a command entry in format 1: format u8, stamp u64, delta varint, count varint, then each command with its
 * length.
 */
export function encodeEntryData(entry: EntryData): Uint8Array {
  let capacity = 32;
  for (const command of entry.commands) capacity += command.length + 4;
  const writer = new ByteWriter(capacity).u8(format).u64(entry.stampMs).varint(entry.deltaMs).varint(entry.commands.length);
  for (const command of entry.commands) writer.bytes(command);
  // No copy is needed: the buffer has the exact size and is not used again.
  return writer.cut();
}

/**
 * Decodes the result of {@link encodeEntryData}. The commands are views of `data`. Throws {@link UnsupportedVersion} or
 * `MalformedBytes`.
 */
export function decodeEntryData(data: Uint8Array): EntryData {
  const reader = new ByteReader(data);
  const found = reader.u8();
  if (found !== format) throw new UnsupportedVersion('entry', found, format);
  const stampMs = reader.u64();
  const deltaMs = reader.varint();
  const commands: Uint8Array[] = [];
  for (let left = reader.varint(); left > 0; left--) commands.push(reader.bytes());
  reader.end();
  return { stampMs, deltaMs, commands };
}
