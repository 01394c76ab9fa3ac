import { verbs } from '@env-cli/access';
import { type ByteReader, ByteWriter } from '@env-cli/support';

import { readCondition, writeCondition } from '../commands/condition-codec.ts';
import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import type { Person } from '../protections/protection.ts';
import type { Actor, ChangeRequest, Closure, Credential, NeededRight, Obstacle } from './change-request.ts';

/** The part of a row that needs feature level 6. It precedes the closure, and begins like one. */
const detailsKind = 'details';

export function encodeRequest(request: ChangeRequest): Uint8Array {
  const writer = new ByteWriter().varint(request.number).text(request.namespace).bytes(request.nonce).bytes(request.submission);
  writePerson(writer, request.author).bytes(request.reason).varint(request.targets.length);
  for (const { environment, actions, variables, variableCount, needsReveal } of request.targets) {
    writeStrings(writer.text(environment), actions);
    writeStrings(writer, variables);
    writer.varint(variableCount).u8(Number(needsReveal));
  }
  writeRights(writer, request.rights).varint(request.pins.length);
  for (const pin of request.pins) writeCondition(writer, pin);
  writer.bytes(request.protectionsHash).varint(request.federationVersion);
  writer.varint(request.submittedMs).varint(request.runMs).varint(request.temporaryMs).varint(request.approvals.length);
  for (const approval of request.approvals) writePerson(writer, approval).varint(approval.timeMs);
  writer.varint(request.dueMs).varint(request.version);
  const { closure, voidApprovals } = request;
  const actors = [request.author, ...request.approvals];
  if (voidApprovals.length > 0 || actors.some(({ credential }) => credential !== undefined)) {
    writer.varint(0).text(detailsKind).varint(voidApprovals.length);
    for (const { principal, timeMs, voidMs } of voidApprovals) writer.text(principal).varint(timeMs).varint(voidMs);
    for (const { credential } of actors) writeCredential(writer.u8(Number(credential !== undefined)), credential);
  }
  if (closure !== null) writer.varint(closure.timeMs).text(closure.kind);
  if (closure?.kind === 'applied') writer.varint(closure.revision);
  if (closure?.kind === 'closed') writer.text(closure.principal).bytes(closure.reason);
  if (closure?.kind === 'failed') writeObstacle(writer, closure.obstacle);
  return writer.take();
}

export function readRequest(reader: ByteReader): ChangeRequest {
  return withRest(reader, {
    number: reader.varint(),
    namespace: reader.text(),
    nonce: reader.bytes(),
    submission: reader.bytes(),
    author: readPerson(reader),
    reason: reader.bytes(),
    targets: reader.list(() => ({
      environment: reader.text(),
      actions: readStrings(reader),
      variables: readStrings(reader),
      variableCount: reader.varint(),
      needsReveal: reader.u8() === 1,
    })),
    rights: readRights(reader),
    pins: reader.list(readCondition),
    protectionsHash: reader.bytes(),
    federationVersion: reader.varint(),
    submittedMs: reader.varint(),
    runMs: reader.varint(),
    temporaryMs: reader.varint(),
    approvals: reader.list(() => ({ ...readPerson(reader), timeMs: reader.varint() })),
    dueMs: reader.varint(),
    version: reader.varint(),
    voidApprovals: [],
    closure: null,
  });
}

function withRest(reader: ByteReader, request: ChangeRequest): ChangeRequest {
  if (reader.remaining === 0) return request;
  const [timeMs, kind] = [reader.varint(), reader.text()];
  if (kind !== detailsKind) return { ...request, closure: readClosure(reader, timeMs, kind) };
  const withCredential = <T extends Actor>(actor: T): T =>
    reader.u8() === 1 ? { ...actor, credential: readCredential(reader) } : actor;
  return withRest(reader, {
    ...request,
    voidApprovals: reader.list(() => ({ principal: reader.text(), timeMs: reader.varint(), voidMs: reader.varint() })),
    author: withCredential(request.author),
    approvals: request.approvals.map(withCredential),
  });
}

function readClosure(reader: ByteReader, timeMs: number, kind: string): Closure {
  if (kind === 'applied') return { timeMs, kind, revision: reader.varint() };
  if (kind === 'closed') return { timeMs, kind, principal: reader.text(), reason: reader.bytes() };
  return { timeMs, kind: 'failed', obstacle: readObstacle(reader) };
}

export function writeObstacle(writer: ByteWriter, { code, environment, variable }: Obstacle): void {
  writer.text(code).text(environment).text(variable);
}

export function readObstacle(reader: ByteReader): Obstacle {
  return { code: reader.text(), environment: reader.text(), variable: reader.text() };
}

/** Writes nothing without a credential. */
export function writeCredential(writer: ByteWriter, credential: Credential | undefined): void {
  if (credential !== undefined) writer.text(credential.id).varint(credential.issuedMs).varint(credential.endMs);
}

export function readCredential(reader: ByteReader): Credential {
  return { id: reader.text(), issuedMs: reader.varint(), endMs: reader.varint() };
}

function writePerson(writer: ByteWriter, { principal, groups }: Person): ByteWriter {
  writeStrings(writer.text(principal), groups);
  return writer;
}

function readPerson(reader: ByteReader): Person {
  return { principal: reader.text(), groups: readStrings(reader) };
}

export function writeRights(writer: ByteWriter, rights: readonly NeededRight[]): ByteWriter {
  writer.varint(rights.length);
  for (const { verb, environment } of rights) writer.u8(verbs.indexOf(verb)).text(environment);
  return writer;
}

export function readRights(reader: ByteReader): NeededRight[] {
  return reader.list(() => ({ verb: verbs[reader.u8()] ?? 'administer', environment: reader.text() }));
}
