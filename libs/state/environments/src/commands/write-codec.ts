import { type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { readChecks, writeChecks } from '../policies/value-check.ts';
import type { WriteBody } from './command.ts';
import { readCondition, writeCondition } from './condition-codec.ts';
import { readOperation, writeOperation } from './operation-codec.ts';

/** In the order of their codes, from 0. */
const causes = [undefined, 'import', 'emergency'] as const;

/** Conditions, operations, [options of feature level 4, [options of level 5, [of level 6]]]. No other field can follow. */
export function writeWrite(writer: ByteWriter, { conditions, operations, options }: WriteBody): ByteWriter {
  writer.varint(conditions.length);
  for (const condition of conditions) writeCondition(writer, condition);
  writer.varint(operations.length);
  for (const operation of operations) writeOperation(writer, operation);
  if (options === undefined) return writer;
  const { isAtomic, freezes, checks, cause, temporaryMs, isPermanent } = options;
  writeChecks(writer.u8(Number(isAtomic)).u8(Number(freezes)), checks);
  if (cause === undefined && temporaryMs === undefined && !isPermanent) return writer;
  writer.u8(causes.indexOf(cause)).varint(temporaryMs ?? 0);
  return isPermanent ? writer.u8(1) : writer;
}

export function readWrite(reader: ByteReader): WriteBody {
  const body = { kind: 'write', conditions: reader.list(readCondition), operations: reader.list(readOperation) } as const;
  if (reader.remaining === 0) return body;
  const options = { isAtomic: reader.u8() === 1, freezes: reader.u8() === 1, checks: readChecks(reader) };
  if (reader.remaining === 0) return { ...body, options };
  const [cause, temporaryMs] = [causes[reader.u8()], reader.varint()];
  const isPermanent = reader.remaining > 0 && reader.u8() === 1;
  // Earlier versions skip such a command too.
  if (cause === undefined && temporaryMs === 0 && !isPermanent) throw new MalformedBytes('a write with unknown options');
  return {
    ...body,
    options: {
      ...options,
      ...(cause && { cause }),
      ...(temporaryMs > 0 && { temporaryMs }),
      ...(isPermanent && { isPermanent }),
    },
  };
}
