import { sessionIdBytes } from '@env-cli/keyspace';
import { assert, ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { readBody, writeBody } from './body-codec.ts';
import type { Command, RequestId, SessionUse } from './command.ts';
import { commandLevel, featureLevelMax, featureLevelMin } from './feature-levels.ts';
import { UnsupportedVersion } from './unsupported-version.ts';

const commandFormat = 1;

/**
 * Encodes a command in format 1: format u8, level, group, request id (member u32, start nonce u32, counter u48), namespace,
 * principal, authorisation revision, session (0, or 1 with 16 bytes, sequence and first incomplete), reason, kind of the body u8,
 * body.
 */
export function encodeCommand(command: Command): Uint8Array {
  return encodeCommandView(command, command.requestId).slice();
}

/** The shared buffer is replaced after a command that is larger than this. */
const sharedWriterBytesMax = 64 * 1024;
let sharedWriter = new ByteWriter(sharedWriterBytesMax);

/** Like {@link encodeCommand}, but returns a view that the next call overwrites. The caller must copy it at once. */
export function encodeCommandView(command: Omit<Command, 'requestId'>, requestId: RequestId): Uint8Array {
  const writer = sharedWriter;
  // Discards the partial output of a command that failed to encode.
  writer.lend();
  writer.u8(commandFormat).varint(command.level).varint(command.group);
  writeRequestId(writer, requestId);
  writer.text(command.namespace).text(command.principal).varint(command.authorisationRevision);
  writeSession(writer, command.session);
  writer.bytes(command.reason);
  writeBody(writer, command.body);
  if (writer.length > sharedWriterBytesMax) sharedWriter = new ByteWriter(sharedWriterBytesMax);
  return writer.lend();
}

/**
 * Decodes the result of {@link encodeCommand}. Byte arrays in the command are views of `bytes`.
 *
 * Throws {@link UnsupportedVersion} for a format or feature level of a later version, and `MalformedBytes` for invalid bytes. New
 * kinds of commands always have a new level, so an unknown kind at a known level is invalid in every version.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  const found = reader.u8();
  if (found !== commandFormat) throw new UnsupportedVersion('command', found, commandFormat);
  const level = reader.varint();
  if (level > featureLevelMax) throw new UnsupportedVersion('level', level, featureLevelMax);
  const command = {
    level,
    group: reader.varint(),
    requestId: readRequestId(reader),
    namespace: reader.text(),
    principal: reader.text(),
    authorisationRevision: reader.varint(),
    session: readSession(reader),
    reason: reader.bytes(),
    body: readBody(reader),
  };
  reader.end();
  // Apply skips a malformed command. The commands in the logs of earlier releases have levels below the floor, and must pass.
  if (Math.max(level, featureLevelMin) < commandLevel(command.body))
    throw new MalformedBytes('a command at a lower feature level than it needs');
  return command;
}

/**
 * The request id of an encoded command; null if this version cannot read it. Reject such commands from outside, because in the
 * log they would stop every member.
 */
export function requestIdOf(bytes: Uint8Array): RequestId | null {
  try {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== commandFormat || reader.varint() > featureLevelMax) return null;
    reader.varint();
    return readRequestId(reader);
  } catch {
    return null;
  }
}

export function writeRequestId(writer: ByteWriter, { member, startNonce, counter }: RequestId): void {
  assert(Number.isSafeInteger(counter) && counter >= 0 && counter < 2 ** 48, 'a request counter fits into 48 bits');
  writer
    .u32(member)
    .u32(startNonce)
    .u16(Math.floor(counter / 0x1_0000_0000))
    .u32(counter >>> 0);
}

function readRequestId(reader: ByteReader): RequestId {
  return { member: reader.u32(), startNonce: reader.u32(), counter: reader.u16() * 0x1_0000_0000 + reader.u32() };
}

function writeSession(writer: ByteWriter, session: SessionUse | null): void {
  writer.u8(session === null ? 0 : 1);
  if (session === null) return;
  assert(session.session.length === sessionIdBytes, 'a session id has 16 bytes');
  writer.raw(session.session).varint(session.sequence).varint(session.firstIncomplete);
}

function readSession(reader: ByteReader): SessionUse | null {
  if (reader.u8() === 0) return null;
  return { session: reader.raw(sessionIdBytes), sequence: reader.varint(), firstIncomplete: reader.varint() };
}
