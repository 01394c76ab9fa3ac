import {
  readReferences,
  secretHashBytes,
  type Template,
  type VariableContent,
  variableTypes,
  writeReferences,
} from '@env-cli/keyspace';
import { eventShape, type Mark, readCrdt, readEach, readOrigin, sharedStepShape, writeCrdt, writeOrigin } from '@env-cli/regions';
import { type ByteReader, type ByteWriter, MalformedBytes, unreachable } from '@env-cli/support';

import { readLabels, readStrings, readValue, writeLabels, writeStrings, writeValue } from '../commands/operation-codec.ts';
import { linkLimits } from '../links/link-limits.ts';
import { readLinkGrant, writeLinkGrants } from '../links/link-properties.ts';
import { readPolicy, writePolicy } from '../policies/policy.ts';
import { type RegionBody, type TakeChangesBody, type TakenChange, takenKinds, type TakenLinks } from './region-bodies.ts';

const secretFlag = 0x01;
const sealedFlag = 0x02;
const detailsFlag = 0x04;
const templateFlag = 0x08;
const hashedFlags = secretFlag | sealedFlag | templateFlag;

export function writeRegionBody(writer: ByteWriter, body: RegionBody): void {
  switch (body.kind) {
    case 'change-regions':
      writer.text(JSON.stringify(body.event));
      return;
    case 'take-changes':
      writeEach(writer, body.placements, ({ id, token }) => writer.varint(id).varint(token));
      writer.varint(body.token).varint(body.rows);
      if ('position' in body.reaches) writer.u8(0).varint(body.reaches.position);
      else writer.u8(1).text(body.reaches.name ?? '');
      writeEach(writer, body.changes, (change) => writeChange(writer, change));
      return;
    case 'take-policies':
      writeMark(writer.varint(body.placement), body.mark);
      writeEach(writer, body.policies, (policy) => writePolicy(writer, policy));
      return;
    case 'dismiss-conflicts':
      writeEach(writer, body.conflicts, ({ name, revision }) => writer.text(name).varint(revision));
      return;
    case 'merge-shared':
      writer.varint(body.placement).text(body.writer).varint(body.rows).text(JSON.stringify(body.step));
      writeEach(writer, body.states, ({ name, sequence, state }) => writeCrdt(writer.text(name).varint(sequence), state));
      return;
    default:
      unreachable(body);
  }
}

/** Decodes the result of {@link writeRegionBody}. */
export function readRegionBody(reader: ByteReader, kind: RegionBody['kind']): RegionBody {
  switch (kind) {
    case 'change-regions':
      return { kind, event: eventShape(parseJson(reader.text())) };
    case 'take-changes':
      return {
        kind,
        placements: readEach(reader, () => ({ id: reader.varint(), token: reader.varint() })),
        token: reader.varint(),
        rows: reader.varint(),
        reaches: readReach(reader),
        changes: readEach(reader, () => readChange(reader)),
      };
    case 'take-policies':
      return { kind, placement: reader.varint(), mark: readMark(reader), policies: reader.list(readPolicy) };
    case 'dismiss-conflicts':
      return { kind, conflicts: readEach(reader, () => ({ name: reader.text(), revision: reader.varint() })) };
    case 'merge-shared':
      return {
        kind,
        placement: reader.varint(),
        writer: reader.text(),
        rows: reader.varint(),
        step: sharedStepShape(parseJson(reader.text())),
        states: readEach(reader, () => ({ name: reader.text(), sequence: reader.varint(), state: readCrdt(reader) })),
      };
    default:
      return unreachable(kind);
  }
}

function readReach(reader: ByteReader): TakeChangesBody['reaches'] {
  return reader.u8() === 0 ? { position: reader.varint() } : { name: reader.text() || null };
}

function writeChange(writer: ByteWriter, change: TakenChange): void {
  writeOrigin(writer.varint(change.placement).text(change.name).u8(takenKinds.indexOf(change.kind)), change.origin);
  writeMark(writer, change.replaces);
  writeLabels(writer.varint(change.version).text(change.principal).bytes(change.reason), change.labels);
  writeEach(writer.bytes(change.description), change.variables, (variable) => writeVariable(writer, variable));
  writeStrings(writer, change.removed);
  writer.u8(Number(change.links !== undefined));
  if (change.links !== undefined) writeLinks(writer, change.links);
}

function writeMark(writer: ByteWriter, mark: Mark | null): void {
  if (mark === null) writer.u8(0);
  else writer.u8(1).varint(mark.region).varint(mark.revision);
}

function readMark(reader: ByteReader): Mark | null {
  return reader.u8() === 0 ? null : { region: reader.varint(), revision: reader.varint() };
}

const linkStates = { none: 0, following: 1, frozen: 2 } as const;

function writeLinks(writer: ByteWriter, { parents, grants, causes, frozen }: TakenLinks): void {
  writer.u8(parents === null ? linkStates.none : frozen ? linkStates.frozen : linkStates.following);
  if (parents !== null) writeStrings(writer, parents);
  writeEach(writeLinkGrants(writer, grants), causes, ({ environment, revision }) => writer.text(environment).varint(revision));
}

function readLinks(reader: ByteReader): TakenLinks {
  const state = reader.u8();
  return {
    ...(state === linkStates.frozen && { frozen: true }),
    parents: state === linkStates.none ? null : readStrings(reader),
    grants: reader.list(readLinkGrant),
    causes: reader.list(() => ({ environment: reader.text(), revision: reader.varint() })),
  };
}

function writeVariable(writer: ByteWriter, { name, secret, value, hash, type, comment, details }: VariableContent): void {
  const template = details?.template;
  const flags =
    (secret ? secretFlag : 0) |
    (value.kind === 'sealed' ? sealedFlag : 0) |
    (details ? detailsFlag : 0) |
    (template ? templateFlag : 0);
  writeValue(writer.u8(flags).text(name), value);
  if ((flags & hashedFlags) !== 0) writer.raw(hash!);
  writer.u8(type === null ? 0 : variableTypes.indexOf(type) + 1).bytes(comment);
  if (details) writer.varint(details.expireMs).text(details.origin);
  if (!template) return;
  writeReferences(writer.u8(Number(template.secret)), template.references);
  writeEach(writer, template.parts, (part) => writeVariable(writer, part));
}

function readChange(reader: ByteReader): TakenChange {
  return {
    placement: reader.varint(),
    name: reader.text(),
    kind: itemOf(takenKinds, reader.u8()),
    origin: readOrigin(reader),
    replaces: readMark(reader),
    version: reader.varint(),
    principal: reader.text(),
    reason: reader.bytes(),
    labels: readLabels(reader),
    description: reader.bytes(),
    variables: readEach(reader, () => readVariable(reader)),
    removed: readStrings(reader),
    ...(reader.u8() !== 0 && { links: readLinks(reader) }),
  };
}

const typesByCode = [null, ...variableTypes];

function readVariable(reader: ByteReader, level = 1): VariableContent {
  const flags = reader.u8();
  return {
    name: reader.text(),
    secret: (flags & secretFlag) !== 0,
    value: readValue(reader, (flags & sealedFlag) !== 0),
    hash: (flags & hashedFlags) === 0 ? null : reader.raw(secretHashBytes),
    type: itemOf(typesByCode, reader.u8()),
    comment: reader.bytes(),
    ...(flags >= detailsFlag && {
      details: {
        expireMs: reader.varint(),
        origin: reader.text(),
        template: (flags & templateFlag) === 0 ? null : readTemplate(reader, level),
      },
    }),
  };
}

function readTemplate(reader: ByteReader, level: number): Template {
  if (level > linkLimits.templateLevelsMax) throw new MalformedBytes('a template with too many levels');
  return {
    secret: reader.u8() === 1,
    references: readReferences(reader),
    parts: readEach(reader, () => readVariable(reader, level + 1)),
  };
}

function itemOf<T>(items: readonly T[], code: number): T {
  if (code >= items.length) throw new MalformedBytes(`the unknown code ${code} in a change of another region`);
  return items[code]!;
}

function writeEach<T>(writer: ByteWriter, items: readonly T[], write: (item: T) => unknown): void {
  writer.varint(items.length);
  for (const item of items) write(item);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new MalformedBytes('an event of a federation that is not JSON');
  }
}
