import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { readOrigin, type WithOrigin, writeOrigin } from './origin.ts';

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
export interface Authorship {
  readonly madeBy: string;
  readonly reason: string;
  /** Milliseconds since 1970. */
  readonly madeAtMs: number;
}

export interface ServiceToken extends TokenInput, Authorship, WithOrigin {
  /** A revocation or a removal has shortened it. It can no longer change the access rules. */
  readonly isShortened?: true;
}

/** An issuer of tokens. */
export interface IssuerInput {
  /** The first part of the principals of the issuer. */
  readonly name: string;
  /** JSON. The API checks it, and the state machine only stores it. */
  readonly settings: string;
}

export interface Issuer extends IssuerInput, Authorship {}

/** Limits the proofs that members accept for one principal. Without a limit, there is no row. */
export interface IdentityLimitInput {
  readonly principal: string;
  /** No proof is accepted. */
  readonly blocked: boolean;
  /** Proofs that were issued before this time are not accepted. Milliseconds since 1970; 0 for no limit. */
  readonly issuedAfterMs: number;
}

export interface IdentityLimit extends IdentityLimitInput, Authorship {}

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

export function encodeToken(token: ServiceToken): Uint8Array {
  const writer = withAuthorship(token).text(token.service).raw(token.secretHash).varint(token.untilMs);
  if (token.origin !== undefined || token.isShortened) writeOrigin(writer, token).u8(token.isShortened ? 1 : 0);
  return writer.take();
}

export function decodeToken(key: string, value: Uint8Array): ServiceToken {
  const { reader, authorship } = authorshipIn(value);
  const row = { service: reader.text(), secretHash: reader.raw(secretHashBytes).slice(), untilMs: reader.varint() };
  const later = reader.remaining > 0 && { ...readOrigin(reader), ...(reader.u8() === 1 && ({ isShortened: true } as const)) };
  reader.end();
  return { id: key.slice(tokenPrefix.length), ...row, ...authorship, ...later };
}

export function encodeIssuer({ settings, ...authorship }: Issuer): Uint8Array {
  return withAuthorship(authorship).text(settings).take();
}

export function decodeIssuer(key: string, value: Uint8Array): Issuer {
  const { reader, authorship } = authorshipIn(value);
  const settings = reader.text();
  reader.end();
  return { name: key.slice(issuerPrefix.length), settings, ...authorship };
}

export function encodeIdentityLimit({ blocked, issuedAfterMs, ...authorship }: IdentityLimit): Uint8Array {
  return withAuthorship(authorship)
    .u8(blocked ? 1 : 0)
    .varint(issuedAfterMs)
    .take();
}

export function decodeIdentityLimit(key: string, value: Uint8Array): IdentityLimit {
  const { reader, authorship } = authorshipIn(value);
  const row = { blocked: reader.u8() === 1, issuedAfterMs: reader.varint() };
  reader.end();
  return { principal: key.slice(identityPrefix.length), ...row, ...authorship };
}

function withAuthorship({ madeBy, reason, madeAtMs }: Authorship): ByteWriter {
  return new ByteWriter().u8(format).text(madeBy).text(reason).varint(madeAtMs);
}

function authorshipIn(value: Uint8Array): { readonly reader: ByteReader; readonly authorship: Authorship } {
  const reader = new ByteReader(value);
  if (reader.u8() !== format) throw new MalformedBytes('a token, an issuer or an identity of an unknown format');
  return { reader, authorship: { madeBy: reader.text(), reason: reader.text(), madeAtMs: reader.varint() } };
}
