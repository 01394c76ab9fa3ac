import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** Maximum numbers of a cluster. */
export const tokensMax = 100_000;
export const tokensOfServiceMax = 100;
export const issuersMax = 32;
export const identityLimitsMax = 10_000;
/** Includes ended tokens. A service can replace all its tokens before an ended one is removed. */
export const tokenRowsOfServiceMax: number = 2 * tokensOfServiceMax;
/** Length of the settings of an issuer in bytes. */
export const issuerSettingsBytesMax = 64 * 1024;
/** Length of a SHA-256 hash. */
export const secretHashBytes = 32;

/** A token as the API creates it. The cluster never gets the secret itself. */
export interface TokenInput {
  /** Names the token. The token contains it too. */
  readonly id: string;
  /** `NAMESPACE/PATH`. The principal is `service:NAMESPACE/PATH`. */
  readonly service: string;
  /** SHA-256 of the secret. */
  readonly secretHash: Uint8Array;
  /** Milliseconds since 1970. */
  readonly untilMs: number;
}

/** Who made a row, why, and when. */
interface Origin {
  readonly madeBy: string;
  readonly reason: string;
  /** Milliseconds since 1970. */
  readonly madeAtMs: number;
}

export interface ServiceToken extends TokenInput, Origin {}

/** An issuer of tokens. */
export interface IssuerInput {
  /** The first part of the principals of the issuer. */
  readonly name: string;
  /** JSON. The API checks it, and the state machine only stores it. */
  readonly settings: string;
}

export interface Issuer extends IssuerInput, Origin {}

/** Limits the proofs that members accept for one principal. Without a limit, there is no row. */
export interface IdentityLimitInput {
  readonly principal: string;
  /** No proof is accepted. */
  readonly blocked: boolean;
  /** Proofs that were issued before this time are not accepted. Milliseconds since 1970; 0 for no limit. */
  readonly issuedAfterMs: number;
}

export interface IdentityLimit extends IdentityLimitInput, Origin {}

const format = 1;
export const tokenPrefix = 't';
/** Rows that list the tokens of each service: the prefix, the service, a zero character and the id. */
export const servicePrefix = 's';
export const issuerPrefix = 'i';
export const identityPrefix = 'b';

export const keyOfToken = (id: string): string => `${tokenPrefix}${id}`;
export const keyOfIssuer = (name: string): string => `${issuerPrefix}${name}`;
export const keyOfIdentity = (principal: string): string => `${identityPrefix}${principal}`;
export const prefixOfService = (service: string): string => `${servicePrefix}${service}\0`;

export function encodeToken({ service, secretHash, untilMs, ...origin }: ServiceToken): Uint8Array {
  return withOrigin(origin).text(service).raw(secretHash).varint(untilMs).take();
}

export function decodeToken(key: string, value: Uint8Array): ServiceToken {
  const { reader, origin } = originIn(value);
  const row = { service: reader.text(), secretHash: reader.raw(secretHashBytes).slice(), untilMs: reader.varint() };
  reader.end();
  return { id: key.slice(tokenPrefix.length), ...row, ...origin };
}

export function encodeIssuer({ settings, ...origin }: Issuer): Uint8Array {
  return withOrigin(origin).text(settings).take();
}

export function decodeIssuer(key: string, value: Uint8Array): Issuer {
  const { reader, origin } = originIn(value);
  const settings = reader.text();
  reader.end();
  return { name: key.slice(issuerPrefix.length), settings, ...origin };
}

export function encodeIdentityLimit({ blocked, issuedAfterMs, ...origin }: IdentityLimit): Uint8Array {
  return withOrigin(origin)
    .u8(blocked ? 1 : 0)
    .varint(issuedAfterMs)
    .take();
}

export function decodeIdentityLimit(key: string, value: Uint8Array): IdentityLimit {
  const { reader, origin } = originIn(value);
  const row = { blocked: reader.u8() === 1, issuedAfterMs: reader.varint() };
  reader.end();
  return { principal: key.slice(identityPrefix.length), ...row, ...origin };
}

function withOrigin({ madeBy, reason, madeAtMs }: Origin): ByteWriter {
  return new ByteWriter().u8(format).text(madeBy).text(reason).varint(madeAtMs);
}

function originIn(value: Uint8Array): { readonly reader: ByteReader; readonly origin: Origin } {
  const reader = new ByteReader(value);
  if (reader.u8() !== format) throw new MalformedBytes('a token, an issuer or an identity of an unknown format');
  return { reader, origin: { madeBy: reader.text(), reason: reader.text(), madeAtMs: reader.varint() } };
}
