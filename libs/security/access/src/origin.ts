import type { ByteReader, ByteWriter } from '@env-cli/support';

/** From this feature level on, tokens, grants and the credentials of people store their origin (docs/decisions/0171-own-people.md). */
export const originsLevel = 9;

/** One use of a login, or of another proof of a user, that gave access to another identity. */
export interface OriginStep {
  readonly principal: string;
  /** Empty for a certificate, or a token of an issuer. */
  readonly loginId: string;
  /** Milliseconds since 1970. */
  readonly atMs: number;
}

export interface WithOrigin {
  /**
   * The steps that led to the row, the earliest first. A row has all of them, because a thief can delete the rows in between.
   * Absent if a member made the row, or below {@link originsLevel}.
   */
  readonly origin?: readonly OriginStep[];
}

/** Steps in the origin of a login link. */
export const originStepsMax = 16;
/** A step can leave a full origin after this time. A thief must not be able to displace one. */
const stepKeptMs = 90 * 86_400_000;

/** Only the origin of a row, to copy it into another one. */
export function originOf({ origin }: WithOrigin): WithOrigin {
  return origin === undefined ? {} : { origin };
}

/** Null if the origin is too long for a login link. */
export function limitedOrigin({ origin }: WithOrigin, nowMs: number): WithOrigin | null {
  if (origin === undefined) return {};
  const dropped = origin.slice(0, -originStepsMax);
  return dropped.every(({ atMs }) => atMs + stepKeptMs <= nowMs) ? { origin: origin.slice(dropped.length) } : null;
}

export function writeOrigin(writer: ByteWriter, { origin = [] }: WithOrigin): ByteWriter {
  writer.varint(origin.length);
  for (const { principal, loginId, atMs } of origin) writer.text(principal).text(loginId).varint(atMs);
  return writer;
}

/** Reads what {@link writeOrigin} wrote at the end of a row. A row without an origin can end before it. */
export function readOrigin(reader: ByteReader): WithOrigin {
  if (reader.remaining === 0) return {};
  const origin = reader.list(() => ({ principal: reader.text(), loginId: reader.text(), atMs: reader.varint() }));
  return origin.length === 0 ? {} : { origin };
}
