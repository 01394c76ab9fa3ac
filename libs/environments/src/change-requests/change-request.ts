import { type Verb, verbs } from '@env-cli/access';
import { type ByteReader, ByteWriter } from '@env-cli/support';

import { readCondition, writeCondition } from '../commands/condition-codec.ts';
import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import type { Condition } from '../commands/operation.ts';
import type { Person } from '../protections/protection.ts';

/** A stored write without its operations, which have a row of their own while the request is open. It contains no values. */
export interface ChangeRequest {
  readonly number: number;
  readonly namespace: string;
  /** A hash of the content. */
  readonly nonce: Uint8Array;
  /** A retry of the submission has the same key. */
  readonly submission: Uint8Array;
  readonly author: Person;
  readonly reason: Uint8Array;
  readonly targets: readonly RequestTarget[];
  /** The rights that the author must still have when the request runs. */
  readonly rights: readonly NeededRight[];
  /** The state to which the approvals refer. */
  readonly pins: readonly Condition[];
  readonly protectionsHash: Uint8Array;
  /** 0 outside of a federation. */
  readonly federationVersion: number;
  /** All times are milliseconds since 1970 on the clock of the leader. */
  readonly submittedMs: number;
  /** 0 if it runs as soon as it is approved. */
  readonly runMs: number;
  /** 0 for permanent values. */
  readonly temporaryMs: number;
  readonly approvals: readonly Approval[];
  /** When the leader runs it, or lets it fail. */
  readonly dueMs: number;
  /** The value of the counter `version` after its last change. */
  readonly version: number;
  /** Null while it is open. */
  readonly closure: Closure | null;
}

export interface RequestTarget {
  readonly environment: string;
  /** The kinds of its operations. */
  readonly actions: readonly string[];
  /** The first names. */
  readonly variables: readonly string[];
  readonly variableCount: number;
  /** An approver can judge the change only with the right `reveal`. */
  readonly needsReveal: boolean;
}

export interface NeededRight {
  readonly verb: Verb;
  readonly environment: string;
}

export interface Approval extends Person {
  readonly timeMs: number;
}

/** Why a request cannot run. The state stores it, so it contains no sentences, which could differ between versions. */
export interface Obstacle {
  /** The code of a refusal, or `moved`, `late`, `expired`, `protections-changed`, `author-denied` or `other-request`. */
  readonly code: string;
  /** Empty if the obstacle has none. */
  readonly environment: string;
  readonly variable: string;
}

export type Closure = { readonly timeMs: number } & (
  | { readonly kind: 'applied'; readonly revision: number }
  | { readonly kind: 'closed'; readonly principal: string; readonly reason: Uint8Array }
  | { readonly kind: 'failed'; readonly obstacle: Obstacle }
);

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
  const { closure } = request;
  if (closure !== null) writer.varint(closure.timeMs).text(closure.kind);
  if (closure?.kind === 'applied') writer.varint(closure.revision);
  if (closure?.kind === 'closed') writer.text(closure.principal).bytes(closure.reason);
  if (closure?.kind === 'failed')
    writer.text(closure.obstacle.code).text(closure.obstacle.environment).text(closure.obstacle.variable);
  return writer.take();
}

export function readRequest(reader: ByteReader): ChangeRequest {
  return {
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
    closure: reader.remaining === 0 ? null : readClosure(reader),
  };
}

function readClosure(reader: ByteReader): Closure {
  const [timeMs, kind] = [reader.varint(), reader.text()];
  if (kind === 'applied') return { timeMs, kind, revision: reader.varint() };
  if (kind === 'closed') return { timeMs, kind, principal: reader.text(), reason: reader.bytes() };
  const obstacle = { code: reader.text(), environment: reader.text(), variable: reader.text() };
  return { timeMs, kind: 'failed', obstacle };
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
