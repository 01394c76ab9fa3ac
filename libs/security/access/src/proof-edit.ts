import { type ByteReader, type ByteWriter, unreachable } from '@env-cli/support';

import type { AccessHead } from './head.ts';
import type { WithOrigin } from './origin.ts';
import {
  type Authorship,
  decodeIdentityLimit,
  decodeIssuer,
  decodeToken,
  encodeIdentityLimit,
  encodeIssuer,
  encodeToken,
  type IdentityLimitInput,
  type IssuerInput,
  keyOfIdentity,
  keyOfIssuer,
  keyOfToken,
  prefixOfService,
  secretHashBytes,
  type TokenInput,
} from './proof.ts';
import { keyOfTokenUse } from './token-uses.ts';

/** One change of the proofs that members accept. */
export type ProofEdit =
  | { readonly kind: 'create-token'; readonly token: TokenInput }
  /** Changes nothing if there is no such token. */
  | { readonly kind: 'delete-token'; readonly id: string }
  /** Adds an issuer, or replaces its settings. */
  | { readonly kind: 'set-issuer'; readonly issuer: IssuerInput }
  | { readonly kind: 'delete-issuer'; readonly name: string }
  | { readonly kind: 'limit-identity'; readonly limit: IdentityLimitInput };

/** Kinds in the order of their codes. Append new kinds, with a new feature level. */
export const proofEditKinds = [
  'create-token',
  'delete-token',
  'set-issuer',
  'delete-issuer',
  'limit-identity',
] as const satisfies readonly ProofEdit['kind'][];

/** Whether an edit changes the proofs that members accept, and not the grants. */
export function isProofEdit(edit: { readonly kind: string }): edit is ProofEdit {
  return proofEditKinds.some((kind) => kind === edit.kind);
}

export function writeProofEdit(writer: ByteWriter, edit: ProofEdit): void {
  switch (edit.kind) {
    case 'create-token': {
      const { id, service, secretHash, untilMs } = edit.token;
      writer.text(id).text(service).raw(secretHash).varint(untilMs);
      return;
    }
    case 'delete-token':
      writer.text(edit.id);
      return;
    case 'set-issuer':
      writer.text(edit.issuer.name).text(edit.issuer.settings);
      return;
    case 'delete-issuer':
      writer.text(edit.name);
      return;
    case 'limit-identity':
      writer
        .text(edit.limit.principal)
        .u8(edit.limit.blocked ? 1 : 0)
        .varint(edit.limit.issuedAfterMs);
      return;
    default:
      unreachable(edit);
  }
}

/** Reads what {@link writeProofEdit} wrote. */
export function readProofEdit(reader: ByteReader, kind: ProofEdit['kind']): ProofEdit {
  switch (kind) {
    case 'create-token': {
      const [id, service] = [reader.text(), reader.text()];
      return { kind, token: { id, service, secretHash: reader.raw(secretHashBytes).slice(), untilMs: reader.varint() } };
    }
    case 'delete-token':
      return { kind, id: reader.text() };
    case 'set-issuer':
      return { kind, issuer: { name: reader.text(), settings: reader.text() } };
    case 'delete-issuer':
      return { kind, name: reader.text() };
    case 'limit-identity':
      return { kind, limit: { principal: reader.text(), blocked: reader.u8() === 1, issuedAfterMs: reader.varint() } };
    default:
      return unreachable(kind);
  }
}

/** What an edit changes in the table. */
export interface ProofChange {
  readonly rows: readonly (readonly [key: string, value: Uint8Array | undefined])[];
  /** Requests with a proof that was accepted before must be checked again. */
  readonly removes: boolean;
  readonly counts: Partial<Pick<AccessHead, 'tokens' | 'issuers' | 'identityLimits'>>;
  /** The token that was added or removed. */
  readonly token: Pick<TokenInput, 'id' | 'untilMs'> | null;
}

/** Plans an edit. `rowOf` returns the current row. Null if the edit changes nothing. */
export function proofChangeOf(
  edit: ProofEdit,
  rowOf: (key: string) => Uint8Array | undefined,
  authorship: Authorship & WithOrigin,
): ProofChange | null {
  const change = { token: null, counts: {}, removes: false };
  switch (edit.kind) {
    case 'create-token': {
      const { token } = edit;
      const key = keyOfToken(token.id);
      // An id is random, so this is the same command again.
      if (rowOf(key) !== undefined) return null;
      const listed = [`${prefixOfService(token.service)}${token.id}`, new Uint8Array(1)] as const;
      return { ...change, rows: [[key, encodeToken({ ...token, ...authorship })], listed], counts: { tokens: 1 }, token };
    }
    case 'delete-token': {
      const key = keyOfToken(edit.id);
      const row = rowOf(key);
      if (row === undefined) return null;
      const token = decodeToken(key, row);
      const listed = `${prefixOfService(token.service)}${token.id}`;
      return {
        rows: [
          [key, undefined],
          [listed, undefined],
          [keyOfTokenUse(token.id), undefined],
        ],
        removes: true,
        counts: { tokens: -1 },
        token,
      };
    }
    case 'set-issuer': {
      const key = keyOfIssuer(edit.issuer.name);
      const row = rowOf(key);
      if (row !== undefined && decodeIssuer(key, row).settings === edit.issuer.settings) return null;
      const rows = [[key, encodeIssuer({ ...edit.issuer, ...authorship })]] as const;
      return { ...change, rows, removes: row !== undefined, counts: row === undefined ? { issuers: 1 } : {} };
    }
    case 'delete-issuer': {
      const key = keyOfIssuer(edit.name);
      return rowOf(key) === undefined ? null : { ...change, rows: [[key, undefined]], removes: true, counts: { issuers: -1 } };
    }
    case 'limit-identity':
      return identityChangeOf(edit.limit, rowOf, authorship);
    default:
      return unreachable(edit);
  }
}

function identityChangeOf(
  limit: IdentityLimitInput,
  rowOf: (key: string) => Uint8Array | undefined,
  authorship: Authorship,
): ProofChange | null {
  const key = keyOfIdentity(limit.principal);
  const row = rowOf(key);
  const before = row === undefined ? { blocked: false, issuedAfterMs: 0 } : decodeIdentityLimit(key, row);
  const { blocked, issuedAfterMs } = limit;
  if (before.blocked === blocked && before.issuedAfterMs === issuedAfterMs) return null;
  const isLimited = blocked || issuedAfterMs > 0;
  return {
    rows: [[key, isLimited ? encodeIdentityLimit({ ...limit, ...authorship }) : undefined]],
    removes: (blocked && !before.blocked) || issuedAfterMs > before.issuedAfterMs,
    counts: { identityLimits: (isLimited ? 1 : 0) - (row === undefined ? 0 : 1) },
    token: null,
  };
}
