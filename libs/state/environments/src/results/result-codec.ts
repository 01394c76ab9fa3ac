import type { SessionResult, Revision } from '@env-cli/keyspace';
import { assert, ByteReader, ByteWriter, MalformedBytes, unreachable } from '@env-cli/support';

import { readRefusal, refusalCodes, writeRefusal } from './refusal-codec.ts';
import type { CommandResult } from './command-result.ts';

const resultKinds = ['applied', 'unchanged', 'refused', 'replayed'] as const satisfies CommandResult['kind'][];

/** Results in the order of the numbers that sessions store. */
const resultCodes = ['applied', 'unchanged', ...refusalCodes] as const;

/**
 * Encodes a result for another thread or member: kind u8, then the revision, the refusal, or the revision with the stored result
 * u8.
 */
export function encodeResult(result: CommandResult): Uint8Array {
  const writer = new ByteWriter(32).u8(resultKinds.indexOf(result.kind));
  switch (result.kind) {
    case 'applied':
    case 'unchanged':
      return writer.varint(result.revision).take();
    case 'refused':
      writeRefusal(writer, result.refusal);
      return writer.take();
    case 'replayed':
      return writer.varint(result.revision).u8(resultCodes.indexOf(result.outcome)).take();
    default:
      return unreachable(result);
  }
}

/** Decodes the result of {@link encodeResult}. Throws `MalformedBytes`. */
export function decodeResult(bytes: Uint8Array): CommandResult {
  const reader = new ByteReader(bytes);
  const kind = resultKinds[reader.u8()];
  switch (kind) {
    case 'applied':
    case 'unchanged':
      return { kind, revision: reader.varint() as Revision };
    case 'refused':
      return { kind, refusal: readRefusal(reader) };
    case 'replayed': {
      const revision = reader.varint() as Revision;
      const outcome = resultCodes[reader.u8()];
      if (outcome === undefined) throw new MalformedBytes('an unknown stored result');
      return { kind, revision, outcome };
    }
    case undefined:
      throw new MalformedBytes('an unknown kind of result');
    default:
      return unreachable(kind);
  }
}

/** The part of a result that a session stores. */
export function storedResultOf(result: CommandResult, newest: Revision): SessionResult {
  assert(result.kind !== 'replayed', 'only the result of an executed command is stored');
  if (result.kind === 'refused') return { code: resultCodes.indexOf(result.refusal.code), revision: newest };
  return { code: resultCodes.indexOf(result.kind), revision: result.revision };
}

/** The result of a command that the session has already executed. */
export function replayOf(stored: SessionResult): CommandResult {
  const outcome = resultCodes[stored.code];
  assert(outcome !== undefined, 'a stored result has a known code');
  return { kind: 'replayed', revision: stored.revision, outcome };
}
