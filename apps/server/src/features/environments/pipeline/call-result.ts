import { toBinary } from '@bufbuild/protobuf';
import type { Mark } from '@env-cli/regions';
import { ProtoWriter, type Status, StatusSchema, WriteResponseSchema } from '@env-cli/wire';
import type { status } from '@grpc/grpc-js';

import { headerOf } from '../../../calls/reads/snapshot.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { type Header, writeHeader } from '../../../calls/responses/response-header.ts';
import { messageOf } from '../../../calls/responses/response.ts';
import type { ProposalResult } from '../../../calls/writes/proposal-result.ts';
import type { Member } from '../../../member/member.ts';

/** Field numbers of `envcli.v1.PipelineResult`. */
const field = { id: 1, get: 2, batch_get: 3, write: 4, error: 5 } as const;
const resultsField = 2;

/** The result of one call of a pipeline. The response has no header. */
export interface CallResult {
  readonly id: bigint;
  readonly kind: 'get' | 'batch_get' | 'write' | 'error';
  readonly response: Encoded;
  /** A state with this applied index contains the result. 0 for errors. */
  readonly appliedIndex: number;
  readonly revision: number;
  /** For metrics and traces. Absent if the call succeeded. */
  readonly failure?: { readonly code: status; readonly error: unknown };
}

const writer = new ProtoWriter(64 * 1024);

const { revision: revisionField, changed: changedField, replayed: replayedField } = WriteResponseSchema.field;

/** Encodes a `WriteResponse`. Most have only three small fields, which need no generated message. */
export function writeResponse(done: ProposalResult, header: Header | null): Encoded {
  const { dependents, mirrorsBehind, mirrorsStuck, heldVariables, marked } = done;
  writer.truncate(0);
  if (header !== null) writeHeader(writer, header);
  writer.uint(revisionField.number, done.revision);
  writer.bool(changedField.number, done.changed);
  writer.bool(replayedField.number, done.replayed);
  if (dependents ?? mirrorsBehind ?? mirrorsStuck ?? heldVariables ?? marked) {
    const rest = {
      dependents,
      mirrorsBehind: [...(mirrorsBehind ?? [])],
      mirrorsStuck: [...(mirrorsStuck ?? [])],
      heldVariables: [...(heldVariables ?? [])],
      marked: [...(marked ?? [])],
    };
    writer.raw(messageOf(WriteResponseSchema, rest));
  }
  return writer.take();
}

export function resultOfWrite(id: bigint, done: ProposalResult): CallResult {
  const response = writeResponse(done, null);
  return { id, kind: 'write', response, appliedIndex: done.appliedIndex, revision: done.stateRevision ?? done.revision };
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
    writer.presentBytes(field[kind], response);
    writer.end(start);
  }
  return writer.take();
}
