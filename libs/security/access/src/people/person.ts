import { binaryString, bytesOfBinaryString, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { readOrigin, type WithOrigin, writeOrigin } from '../origin.ts';

export const peopleMax = 1_000;

/** In the order of their codes. */
export const loginClients = ['browser', 'command-line'] as const;
export type LoginClient = (typeof loginClients)[number];

/** In the order of their codes. `ended`: used up, replaced or logged out. `revoked` also voids the requests and approvals of a login. */
const states = ['valid', 'ended', 'revoked'] as const;

interface Common extends WithOrigin {
  readonly id: string;
  /** The login, login link or passkey from which it came. That of an administrator's login link is a login of another person, a token, or empty. */
  readonly parent: string;
  /** It does not change at {@link untilMs}, because a clock can return from a jump. */
  readonly state: (typeof states)[number];
  /** Milliseconds since 1970. `untilMs` is 0 for a passkey. */
  readonly madeAtMs: number;
  readonly untilMs: number;
  /** The author of a login link, or the name of the device of a login or a passkey. */
  readonly label: string;
}

export interface LoginLink extends Common {
  readonly kind: 'login-link';
  readonly secretHash: Uint8Array;
  /** The hash of the secret from which its login must be derived. Empty for any. */
  readonly loginHash: Uint8Array;
  /** False if the person has made it with a login, whose term then goes on. */
  readonly startsTerm: boolean;
  /** A restore raises the epoch of the cluster. */
  readonly epoch: number;
}

export interface Login extends Common {
  readonly kind: 'login';
  readonly secretHash: Uint8Array;
  readonly client: LoginClient;
  /** The latest end of a login of a command line that comes from this one. */
  readonly termUntilMs: number;
}

export interface Passkey extends Common {
  readonly kind: 'passkey';
  /** In the format COSE. */
  readonly publicKey: Uint8Array;
  /** The id at its authenticator, in base64url. */
  readonly credentialId: string;
  /** The host for which the authenticator signs. */
  readonly host: string;
  /** The version of the access rules after its last use. An earlier challenge is not accepted. */
  readonly usedVersion: number;
}

export type PersonCredential = LoginLink | Login | Passkey;

/** The claim of a plain name. */
export interface Claim {
  readonly name: string;
  /** Whether a client certificate with this name counts too. */
  readonly allowsCertificate: boolean;
  readonly madeBy: string;
  readonly madeAtMs: number;
}

export interface Person extends Claim {
  /** The oldest is first. Ended ones stay until newer ones need their space. */
  readonly credentials: readonly PersonCredential[];
}

const format = 1;
const kinds = ['login-link', 'login', 'passkey'] as const;
const personPrefix = 'p';
/** Rows with the name of the person of each credential. */
const ownerPrefix = 'l';

export const keyOfPerson = (name: string): string => `${personPrefix}${name}`;
export const keyOfCredential = (id: string): string => `${ownerPrefix}${id}`;

export function encodePerson({ allowsCertificate, madeBy, madeAtMs, credentials }: Person): Uint8Array {
  const writer = new ByteWriter().u8(format).u8(Number(allowsCertificate)).text(madeBy).varint(madeAtMs);
  writer.varint(credentials.length);
  for (const each of credentials) {
    writer.u8(kinds.indexOf(each.kind)).u8(states.indexOf(each.state)).text(each.id).text(each.parent);
    writer.varint(each.madeAtMs).varint(each.untilMs).text(each.label);
    if (each.kind === 'login-link')
      writer.bytes(each.secretHash).bytes(each.loginHash).u8(Number(each.startsTerm)).varint(each.epoch);
    else if (each.kind === 'login') writer.bytes(each.secretHash).u8(loginClients.indexOf(each.client)).varint(each.termUntilMs);
    else writer.bytes(each.publicKey).text(each.credentialId).text(each.host).varint(each.usedVersion);
  }
  if (credentials.some(({ origin }) => origin !== undefined)) for (const each of credentials) writeOrigin(writer, each);
  return writer.take();
}

export function decodePerson(key: string, value: Uint8Array): Person {
  const reader = new ByteReader(value);
  const person = { ...claimIn(key, reader), credentials: reader.list(credentialIn) };
  for (const each of person.credentials) Object.assign(each, readOrigin(reader));
  reader.end();
  return person;
}

function claimIn(key: string, reader: ByteReader): Claim {
  if (reader.u8() !== format) throw new MalformedBytes('a person of an unknown format');
  return {
    name: key.slice(personPrefix.length),
    allowsCertificate: reader.u8() === 1,
    madeBy: reader.text(),
    madeAtMs: reader.varint(),
  };
}

function credentialIn(reader: ByteReader): PersonCredential {
  const [kind, state] = [codeIn(reader, kinds), codeIn(reader, states)];
  const common = {
    state,
    id: reader.text(),
    parent: reader.text(),
    madeAtMs: reader.varint(),
    untilMs: reader.varint(),
    label: reader.text(),
  };
  // The bytes of a row are valid only during its transaction.
  const bytes = (): Uint8Array => Uint8Array.from(reader.bytes());
  if (kind === 'login-link')
    return { kind, ...common, secretHash: bytes(), loginHash: bytes(), startsTerm: reader.u8() === 1, epoch: reader.varint() };
  if (kind === 'login')
    return { kind, ...common, secretHash: bytes(), client: codeIn(reader, loginClients), termUntilMs: reader.varint() };
  return { kind, ...common, publicKey: bytes(), credentialId: reader.text(), host: reader.text(), usedVersion: reader.varint() };
}

export function codeIn<T>(reader: ByteReader, known: readonly T[]): T {
  const found = known[reader.u8()];
  if (found === undefined) throw new MalformedBytes('a credential of an unknown kind, state or client');
  return found;
}

function rowsOfPeople(tables: ReadTables, after = '', limit = peopleMax): { readonly key: string; readonly value: Uint8Array }[] {
  const [from, to] = [bytesOfBinaryString(`${keyOfPerson(after)}\0`), bytesOfBinaryString(`${personPrefix}\xff`)];
  return tables.range('access', { from, to, limit }).map(({ key, value }) => ({ key: binaryString(key), value }));
}

export function readClaims(tables: ReadTables): Claim[] {
  return rowsOfPeople(tables).map(({ key, value }) => claimIn(key, new ByteReader(value)));
}

/** The people whose names follow `after`, in their order. */
export function readPeople(tables: ReadTables, after?: string, limit?: number): Person[] {
  return rowsOfPeople(tables, after, limit).map(({ key, value }) => decodePerson(key, value));
}

export function readPerson(tables: ReadTables, name: string): Person | null {
  const row = tables.get('access', bytesOfBinaryString(keyOfPerson(name)));
  return row === undefined ? null : decodePerson(keyOfPerson(name), row);
}

/** The credential with an id, also an ended one. Null if there is none. */
export function readCredential(
  tables: ReadTables,
  id: string,
): { readonly person: Person; readonly credential: PersonCredential } | null {
  const owner = tables.get('access', bytesOfBinaryString(keyOfCredential(id)));
  if (owner === undefined) return null;
  const person = readPerson(tables, binaryString(owner))!;
  return { person, credential: person.credentials.find((each) => each.id === id)! };
}
