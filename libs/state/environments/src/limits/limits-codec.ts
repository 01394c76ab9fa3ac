import { metaKeys, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { defaultLimits, type Limits } from './cluster-limits.ts';
import { UnsupportedVersion } from '../commands/unsupported-version.ts';

/** Limits are encoded in the order of their declaration. Append new limits. */
const limitNames = Object.keys(defaultLimits) as (keyof Limits)[];

/** Writes the number of limits, then each limit as a varint. */
export function writeLimits(writer: ByteWriter, limits: Limits): void {
  writer.varint(limitNames.length);
  for (const name of limitNames) writer.varint(limits[name]);
}

/** Decodes the result of {@link writeLimits}. Limits that an earlier version did not write get their default. */
export function readLimits(reader: ByteReader): Limits {
  const count = reader.varint();
  if (count > limitNames.length) throw new UnsupportedVersion('limits', count, limitNames.length);
  const limits: Record<keyof Limits, number> = { ...defaultLimits };
  for (const name of limitNames.slice(0, count)) limits[name] = reader.varint();
  return limits;
}

/** Encodes the row `limits` of `meta`. */
export function encodeLimitsRow(limits: Limits): Uint8Array {
  const writer = new ByteWriter(128);
  writeLimits(writer, limits);
  return writer.take();
}

/** The limits of the cluster; the defaults before `bootstrap`. */
export function limitsOf(tables: ReadTables): Limits {
  const bytes = tables.get('meta', metaKeys.limits);
  return bytes === undefined ? defaultLimits : readLimits(new ByteReader(bytes));
}
