import { type ByteReader, type ByteWriter, unreachable } from '@env-cli/support';

import { codeIn, type Login, loginClients, type LoginLink, type Passkey } from './person.ts';

/** Uses up a login link, or uses a passkey. The member has verified the secret or the signature. */
export interface LogInEdit extends Pick<Login, 'id' | 'parent' | 'secretHash' | 'client' | 'label'> {
  readonly kind: 'log-in';
  readonly name: string;
  /** The version of the access rules in the challenge of a passkey. 0 for a login link. */
  readonly challengeVersion: number;
}

/** Creates a login link, and claims the name if no person has it. */
export interface InviteEdit extends Pick<LoginLink, 'id' | 'parent' | 'secretHash' | 'loginHash' | 'startsTerm'> {
  readonly kind: 'invite';
  readonly name: string;
  readonly allowsCertificate: boolean;
  /** Revokes all other credentials of the person. */
  readonly resets: boolean;
}

/** One change of a person. Feature level 8. */
export type PersonEdit =
  | InviteEdit
  | LogInEdit
  | ({ readonly kind: 'add-passkey'; readonly name: string } & Pick<
      Passkey,
      'id' | 'parent' | 'label' | 'publicKey' | 'credentialId' | 'host'
    >)
  /** With `revokes`, also all that came from the credential. */
  | { readonly kind: 'end-credential'; readonly name: string; readonly id: string; readonly revokes: boolean }
  /** Blocks any principal, revokes its grants, and deletes its person. The tokens end at `tokensUntilMs`, or are deleted if that is 0. */
  | {
      readonly kind: 'remove-identity';
      readonly name: string;
      readonly tokenIds: readonly string[];
      readonly tokensUntilMs: number;
    };

/** Tokens that one removal can name. */
export const removedTokensMax = 10_000;

/** Kinds in the order of their codes. Append new kinds, with a new feature level. */
export const personEditKinds = [
  'invite',
  'log-in',
  'add-passkey',
  'end-credential',
  'remove-identity',
] as const satisfies readonly PersonEdit['kind'][];

export function isPersonEdit(edit: { readonly kind: string }): edit is PersonEdit {
  return personEditKinds.some((kind) => kind === edit.kind);
}

export function writePersonEdit(writer: ByteWriter, edit: PersonEdit): void {
  writer.text(edit.name);
  switch (edit.kind) {
    case 'invite':
      writer.text(edit.id).text(edit.parent).bytes(edit.secretHash).bytes(edit.loginHash);
      writer.u8(Number(edit.startsTerm)).u8(Number(edit.allowsCertificate)).u8(Number(edit.resets));
      return;
    case 'log-in':
      writer.text(edit.id).text(edit.parent).bytes(edit.secretHash).u8(loginClients.indexOf(edit.client));
      writer.text(edit.label).varint(edit.challengeVersion);
      return;
    case 'add-passkey':
      writer.text(edit.id).text(edit.parent).text(edit.label).bytes(edit.publicKey).text(edit.credentialId).text(edit.host);
      return;
    case 'end-credential':
      writer.text(edit.id).u8(Number(edit.revokes));
      return;
    case 'remove-identity':
      writer.varint(edit.tokensUntilMs).varint(edit.tokenIds.length);
      for (const id of edit.tokenIds) writer.text(id);
      return;
    default:
      unreachable(edit);
  }
}

/** Reads what {@link writePersonEdit} wrote. */
export function readPersonEdit(reader: ByteReader, kind: PersonEdit['kind']): PersonEdit {
  const [text, flag, bytes] = [() => reader.text(), () => reader.u8() === 1, () => Uint8Array.from(reader.bytes())];
  const name = text();
  switch (kind) {
    case 'invite':
      return {
        kind,
        name,
        id: text(),
        parent: text(),
        secretHash: bytes(),
        loginHash: bytes(),
        startsTerm: flag(),
        allowsCertificate: flag(),
        resets: flag(),
      };
    case 'log-in':
      return {
        kind,
        name,
        id: text(),
        parent: text(),
        secretHash: bytes(),
        client: codeIn(reader, loginClients),
        label: text(),
        challengeVersion: reader.varint(),
      };
    case 'add-passkey':
      return { kind, name, id: text(), parent: text(), label: text(), publicKey: bytes(), credentialId: text(), host: text() };
    case 'end-credential':
      return { kind, name, id: text(), revokes: flag() };
    case 'remove-identity':
      return { kind, name, tokensUntilMs: reader.varint(), tokenIds: reader.list(text) };
    default:
      return unreachable(kind);
  }
}
