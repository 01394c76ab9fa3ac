import { ByteReader } from '@env-cli/support';

import { bodyKinds } from './body-codec.ts';
import { commandFormat, readRequestId, readSession } from './command-codec.ts';
import type { Command } from './command.ts';
import { featureLevelMax } from './feature-levels.ts';
import { operationKinds, readVariableInput } from './operation-codec.ts';
import type { VariableInput } from './operation.ts';

const writeCode = bodyKinds.indexOf('write') + 1;
const setCode = operationKinds.indexOf('set') + 1;

/** A write that sets one variable, without conditions and without a reason. */
export interface SingleSet extends Omit<Command, 'reason' | 'body'> {
  /** The encoded command. */
  readonly bytes: Uint8Array;
  /** The range of the environment's name in `bytes`. */
  readonly nameStart: number;
  readonly nameEnd: number;
  readonly createIfAbsent: boolean;
  readonly input: VariableInput;
}

/** Decodes a command like `decodeCommand`, if it is a {@link SingleSet}. Returns null for all others. Throws `MalformedBytes`. */
export function decodeSingleSet(bytes: Uint8Array): SingleSet | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== commandFormat) return null;
  const level = reader.varint();
  if (level > featureLevelMax) return null;
  const group = reader.varint();
  const requestId = readRequestId(reader);
  const namespace = reader.text();
  const principal = reader.text();
  const authorisationRevision = reader.varint();
  const session = readSession(reader);
  const reasonBytes = reader.varint();
  // A single set has no reason, no conditions and one operation.
  if (reasonBytes > 0 || reader.u8() !== writeCode || reader.varint() !== 0 || reader.varint() !== 1) return null;
  if (reader.u8() !== setCode) return null;
  const nameBytes = reader.varint();
  const nameStart = reader.position;
  reader.skip(nameBytes);
  const flags = reader.u8();
  const createIfAbsent = flags === 1;
  if (flags > 1 || reader.varint() !== 1) return null;
  const input = readVariableInput(reader);
  reader.end();
  const nameEnd = nameStart + nameBytes;
  return {
    level,
    group,
    requestId,
    namespace,
    principal,
    authorisationRevision,
    session,
    bytes,
    nameStart,
    nameEnd,
    createIfAbsent,
    input,
  };
}
