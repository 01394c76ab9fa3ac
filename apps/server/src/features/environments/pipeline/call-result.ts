import { create, toBinary } from '@bufbuild/protobuf';
import type { Mark } from '@env-cli/regions';
import { StatusSchema, type Status, HeldVariableSchema, StuckMirrorSchema, ProtoWriter } from '@env-cli/wire';
import type { status } from '@grpc/grpc-js';

import { headerOf } from '../../../calls/reads/snapshot.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { writeDependents } from '../../../calls/responses/link-writer.ts';
import { writeHeader } from '../../../calls/responses/response-header.ts';
import type { ProposalResult } from '../../../calls/writes/proposal-result.ts';
import type { Member } from '../../../member/member.ts';

/** Field numbers of `envcli.v1.PipelineResult`. */
const field = { id: 1, get: 2, batch_get: 3, write: 4, error: 5 } as const;
const resultsField = 2;

/** Approximate size of the response to a write. */
const writeResponseBytes = 16;

/** The result of one call of a pipeline. The response has no header. */
export interface CallResult {
  readonly id: bigint;
  readonly kind: 'get' | 'batch_get' | 'write' | 'error';
  /** The response. The response to a write is encoded later. */
  readonly response: Encoded | ProposalResult;
  /** A state with this applied index contains the result. 0 for errors. */
  readonly appliedIndex: number;
  readonly revision: number;
  /** For metrics and traces. Absent if the call succeeded. */
  readonly failure?: { readonly code: status; readonly error: unknown };
}

const writer = new ProtoWriter(64 * 1024);

/** Writes the fields of a `WriteResponse` after its header. */
export function writeWriteResponse(to: ProtoWriter, done: ProposalResult): void {
  to.uint(2, done.revision);
  to.bool(3, done.changed);
  to.bool(4, done.replayed);
  for (const name of done.mirrorsBehind ?? []) to.string(5, name);
  // There are few of them: at most one for each mirror.
  for (const stuck of done.mirrorsStuck ?? []) {
    to.presentBytes(6, toBinary(StuckMirrorSchema, create(StuckMirrorSchema, stuck)));
  }
  if (done.dependents !== undefined) writeDependents(to, 7, done.dependents);
  for (const held of done.heldVariables ?? []) to.presentBytes(8, toBinary(HeldVariableSchema, create(HeldVariableSchema, held)));
  for (const { environment, name } of done.marked ?? []) {
    const start = to.begin(9);
    to.string(1, environment);
    to.string(2, name);
    to.end(start);
  }
}

/** Approximate size of a response. */
export function bytesOf({ response }: CallResult): number {
  return response instanceof Uint8Array ? response.length : writeResponseBytes;
}

export function resultOfWrite(id: bigint, done: ProposalResult): CallResult {
  return { id, kind: 'write', response: done, appliedIndex: done.appliedIndex, revision: done.stateRevision ?? done.revision };
}

export function resultOfFailure(id: bigint, failure: Status, error: unknown): CallResult {
  return {
    id,
    kind: 'error',
    response: toBinary(StatusSchema, failure),
    appliedIndex: 0,
    revision: 0,
    // google.rpc.Status has the codes of gRPC as plain numbers.
    // oxlint-disable-next-line typescript/no-unsafe-enum-assignment
    failure: { code: failure.code, error },
  };
}

/** Encodes several results. The header describes a state that contains all of them. */
export function pipelineResponse(member: Member, results: readonly CallResult[], marks?: readonly Mark[]): Encoded {
  writer.truncate(0);
  let appliedIndex = 0;
  let revision = 0;
  for (const result of results) {
    appliedIndex = Math.max(appliedIndex, result.appliedIndex);
    revision = Math.max(revision, result.revision);
  }
  // Without a successful call, there is no state to describe.
  if (appliedIndex > 0) writeHeader(writer, headerOf(member, appliedIndex, revision, marks));
  for (const { id, kind, response } of results) {
    const start = writer.begin(resultsField);
    writer.int64(field.id, id);
    if (response instanceof Uint8Array) writer.presentBytes(field[kind], response);
    else {
      const write = writer.begin(field[kind]);
      writeWriteResponse(writer, response);
      writer.end(write);
    }
    writer.end(start);
  }
  return writer.take();
}
