import { ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { SessionResults } from './session-results.ts';

/** The length of a session id. */
export const sessionIdBytes = 16;

/**
 * The format of sessions that are neither counted nor record fingerprints, and the format of all others, which exist from feature
 * level 3 on.
 */
const format = 1;
const fingerprintFormat = 2;
/** The format of sessions that a region of a federation has opened. */
const regionFormat = 3;

/** When a region opened a session. */
export interface SessionStart {
  readonly federationVersion: number;
  readonly clusterTimeMs: number;
  readonly peopleTimeMs: number;
}

/** A client session. Its key is its 16-byte id. */
export interface Session {
  /** The principal that opened the session. No other can use it. */
  readonly principal: string;
  /** True if the session is included in the count of its principal (`session-counts.ts`). */
  readonly counted: boolean;
  /** The kind of the recorded fingerprints (`Fingerprint.kind`); 0: none. */
  readonly fingerprintKind: number;
  /** Undefined outside of a federation. */
  readonly opened?: SessionStart | undefined;
  /** The time of the last use, in cluster time. */
  lastUsedMs: number;
  /** The lowest sequence number whose result the client may still request. */
  firstIncomplete: number;
  readonly results: SessionResults;
}

/** Encodes a row of `sessions`: format u8, [counted u8, kind of the fingerprints u8], [start], then the other fields. */
export function encodeSession(writer: ByteWriter, session: Session): Uint8Array {
  const { counted, fingerprintKind, opened } = session;
  const isFirstFormat = !counted && fingerprintKind === 0 && opened === undefined;
  if (isFirstFormat) writer.u8(format);
  else
    writer
      .u8(opened === undefined ? fingerprintFormat : regionFormat)
      .u8(counted ? 1 : 0)
      .u8(fingerprintKind);
  if (opened !== undefined) writer.varint(opened.federationVersion).varint(opened.clusterTimeMs).varint(opened.peopleTimeMs);
  writer.text(session.principal).varint(session.lastUsedMs).varint(session.firstIncomplete);
  session.results.encode(writer, !isFirstFormat);
  return writer.take();
}

/** Reads what {@link encodeSession} wrote. */
export function decodeSession(bytes: Uint8Array): Session {
  const reader = new ByteReader(bytes);
  const found = reader.u8();
  if (found !== format && found !== fingerprintFormat && found !== regionFormat)
    throw new MalformedBytes('a session of an unknown format');
  const isFirstFormat = found === format;
  const session = {
    counted: !isFirstFormat && reader.u8() === 1,
    fingerprintKind: isFirstFormat ? 0 : reader.u8(),
    opened:
      found === regionFormat
        ? { federationVersion: reader.varint(), clusterTimeMs: reader.varint(), peopleTimeMs: reader.varint() }
        : undefined,
    principal: reader.text(),
    lastUsedMs: reader.varint(),
    firstIncomplete: reader.varint(),
    results: SessionResults.decode(reader, !isFirstFormat),
  };
  reader.end();
  return session;
}
