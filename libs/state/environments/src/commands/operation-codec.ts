import {
  type Label,
  nonceBytes,
  readReferences,
  type Revision,
  secretHashBytes,
  type VariableType,
  variableTypes,
  type VariableValue,
  writeReferences,
} from '@env-cli/keyspace';
import { assert, type ByteReader, type ByteWriter, MalformedBytes, unreachable } from '@env-cli/support';

import { readLinkGrant, writeLinkGrants } from '../links/link-properties.ts';
import { type Operation, secretGuesses, type ValueFacts, type VariableInput } from './operation.ts';

/** Kinds in the order of their codes, from 1. Append new kinds, with a new feature level. */
export const operationKinds = [
  'create',
  'set',
  'replace',
  'unset',
  'label',
  'describe',
  'delete',
  'restore',
  'set-parents',
  'link-grants',
] as const satisfies Operation['kind'][];

/** Writes the kind, the environment, then the fields of that kind. */
export function writeOperation(writer: ByteWriter, operation: Operation): void {
  writer.u8(operationKinds.indexOf(operation.kind) + 1).text(operation.environment);
  switch (operation.kind) {
    case 'create':
      writeLabels(writer, operation.labels);
      writer.bytes(operation.description);
      writeVariables(writer, operation.variables);
      return;
    case 'set':
    case 'replace':
      writer.u8((operation.createIfAbsent ? 1 : 0) | (operation.isDefinition ? definitionFlag : 0));
      writeVariables(writer, operation.variables);
      return;
    case 'unset':
      writeStrings(writer, operation.variables);
      return;
    case 'label':
      writeLabels(writer, operation.set);
      writeStrings(writer, operation.remove);
      return;
    case 'describe':
      writer.bytes(operation.description);
      return;
    case 'delete':
      return;
    case 'set-parents':
      writeStrings(writer, operation.parents);
      return;
    case 'link-grants':
      writeStrings(writeLinkGrants(writer, operation.give), operation.revoke);
      writer.u8(Number(operation.replaces));
      return;
    case 'restore':
      writer.varint(operation.revision);
      return;
    default:
      unreachable(operation);
  }
}

/** Decodes the result of {@link writeOperation}. */
export function readOperation(reader: ByteReader): Operation {
  const code = reader.u8();
  const kind = operationKinds[code - 1];
  if (kind === undefined) throw new MalformedBytes(`${code} is not the code of an operation (1 to ${operationKinds.length})`);
  const environment = reader.text();
  switch (kind) {
    case 'create':
      return {
        kind,
        environment,
        labels: readLabels(reader),
        description: reader.bytes(),
        variables: reader.list(readVariableInput),
      };
    case 'set':
    case 'replace': {
      const flags = reader.u8();
      const operation = {
        kind,
        environment,
        createIfAbsent: (flags & ~definitionFlag) === 1,
        variables: reader.list(readVariableInput),
      };
      return (flags & definitionFlag) === 0 ? operation : { ...operation, isDefinition: true };
    }
    case 'set-parents':
      return { kind, environment, parents: readStrings(reader) };
    case 'link-grants':
      return { kind, environment, give: reader.list(readLinkGrant), revoke: readStrings(reader), replaces: reader.u8() === 1 };
    case 'unset':
      return { kind, environment, variables: readStrings(reader) };
    case 'label':
      return { kind, environment, set: readLabels(reader), remove: readStrings(reader) };
    case 'describe':
      return { kind, environment, description: reader.bytes() };
    case 'delete':
      return { kind, environment };
    case 'restore':
      return { kind, environment, revision: reader.varint() as Revision };
    default:
      return unreachable(kind);
  }
}

/** In the byte with `createIfAbsent`, since feature level 4. */
const definitionFlag = 0x02;

const valueFlag = 0x01;
const sealedFlag = 0x02;
const hashFlag = 0x04;
const typeFlag = 0x08;
const commentFlag = 0x10;
/** Two bits: 0 unchanged, 1 not secret, 2 secret. Since feature level 4, 3 means that details follow, which begin with these bits. */
const secretShift = 5;
const secretMask = 0x03;
/** Since feature level 3. */
const factsFlag = 0x80;
/** In the byte with the types of the facts, since feature level 4. */
const keptFlag = 0x80;
/** In the first byte of the details. */
const referencesFlag = 0x04;
const expiryFlag = 0x08;
/** Two bits: 0, or the code of a guess. Since feature level 9. */
const guessShift = 4;
const guessMask = 0x03 << guessShift;

function writeVariables(writer: ByteWriter, variables: readonly VariableInput[]): void {
  writer.varint(variables.length);
  for (const variable of variables) writeVariableInput(writer, variable);
}

/** Name, flags, [type], [hash], [comment], [facts: types u8, revision], [value], [details: flags, [references], [expiry]]. */
export function writeVariableInput(
  writer: ByteWriter,
  { name, value, secret, hash, type, comment, facts, references, expireMs, guess }: VariableInput,
): void {
  const mark = secret === null ? 0 : secret ? 2 : 1;
  const details =
    (references === undefined ? 0 : referencesFlag) |
    (expireMs === undefined ? 0 : expiryFlag) |
    (guess === undefined ? 0 : (secretGuesses.indexOf(guess) + 1) << guessShift);
  const flags =
    (value === null ? 0 : valueFlag) |
    (value?.kind === 'sealed' ? sealedFlag : 0) |
    (hash === null ? 0 : hashFlag) |
    (type === null ? 0 : typeFlag) |
    (comment === null ? 0 : commentFlag) |
    (facts === null ? 0 : factsFlag) |
    ((details === 0 ? mark : secretMask) << secretShift);
  writer.text(name).u8(flags);
  if (type !== null) writer.u8(type === 'none' ? 0 : variableTypes.indexOf(type) + 1);
  if (hash !== null) {
    assert(hash.length === secretHashBytes, 'a keyed hash has 16 bytes');
    writer.raw(hash);
  }
  if (comment !== null) writer.bytes(comment);
  if (facts !== null) writer.u8(facts.types | (facts.isKept ? keptFlag : 0)).varint(facts.unchangedSince);
  if (value !== null) writeValue(writer, value);
  if (details === 0) return;
  writer.u8(mark | details);
  if (references !== undefined) writeReferences(writer, references);
  if (expireMs !== undefined) writer.varint(expireMs);
}

/** Writes the key id, the nonce and the plain length of a sealed value, then the bytes of any value. */
export function writeValue(writer: ByteWriter, value: VariableValue): void {
  if (value.kind === 'sealed') {
    assert(value.nonce.length === nonceBytes, 'a nonce has 12 bytes');
    writer.u32(value.keyId).raw(value.nonce).varint(value.plainLengthBytes);
  }
  writer.bytes(value.bytes);
}

export function readVariableInput(reader: ByteReader): VariableInput {
  const name = reader.text();
  const flags = reader.u8();
  const type = (flags & typeFlag) === 0 ? null : readType(reader);
  const hash = (flags & hashFlag) === 0 ? null : reader.raw(secretHashBytes);
  const comment = (flags & commentFlag) === 0 ? null : reader.bytes();
  const facts = (flags & factsFlag) === 0 ? null : readFacts(reader);
  const value = (flags & valueFlag) === 0 ? null : readValue(reader, (flags & sealedFlag) !== 0);
  const secret = (flags >> secretShift) & secretMask;
  const input = { name, value, secret: secret === 0 ? null : secret === 2, hash, type, comment, facts };
  return secret === secretMask ? withDetails(input, reader) : input;
}

function withDetails(input: VariableInput, reader: ByteReader): VariableInput {
  const flags = reader.u8();
  if ((flags & (referencesFlag | expiryFlag | guessMask)) === 0) throw new MalformedBytes('a variable with empty details');
  const mark = flags & secretMask;
  return {
    ...input,
    secret: mark === 0 ? null : mark === 2,
    ...((flags & referencesFlag) !== 0 && { references: readReferences(reader) }),
    ...((flags & expiryFlag) !== 0 && { expireMs: reader.varint() }),
    ...((flags & guessMask) !== 0 && { guess: secretGuesses[((flags & guessMask) >> guessShift) - 1]! }),
  };
}

function readFacts(reader: ByteReader): ValueFacts {
  const types = reader.u8();
  const unchangedSince = reader.varint() as Revision;
  return (types & keptFlag) === 0 ? { types, unchangedSince } : { types: types & ~keptFlag, unchangedSince, isKept: true };
}

function readType(reader: ByteReader): VariableType | 'none' {
  const code = reader.u8();
  if (code === 0) return 'none';
  const type = variableTypes[code - 1];
  if (type === undefined) throw new MalformedBytes(`${code} is not the code of a variable type (0 to ${variableTypes.length})`);
  return type;
}

/** Decodes the result of {@link writeValue}. */
export function readValue(reader: ByteReader, sealed: boolean): VariableValue {
  if (!sealed) return { kind: 'plain', bytes: reader.bytes() };
  const keyId = reader.u32();
  const nonce = reader.raw(nonceBytes);
  const plainLengthBytes = reader.varint();
  return { kind: 'sealed', keyId, nonce, plainLengthBytes, bytes: reader.bytes() };
}

export function writeLabels(writer: ByteWriter, labels: readonly Label[]): void {
  writer.varint(labels.length);
  for (const { key, value } of labels) writer.text(key).text(value);
}

export function readLabels(reader: ByteReader): Label[] {
  const labels: Label[] = [];
  for (let left = reader.varint(); left > 0; left--) labels.push({ key: reader.text(), value: reader.text() });
  return labels;
}

export function writeStrings(writer: ByteWriter, strings: readonly string[]): void {
  writer.varint(strings.length);
  for (const text of strings) writer.text(text);
}

export function readStrings(reader: ByteReader): string[] {
  const strings: string[] = [];
  for (let left = reader.varint(); left > 0; left--) strings.push(reader.text());
  return strings;
}
