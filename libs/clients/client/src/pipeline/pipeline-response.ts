import { fromBinary } from '@bufbuild/protobuf';
import {
  PipelineResponseSchema,
  type ResponseHeader,
  type Status,
  StatusSchema,
  type PipelineResponse as WireResponse,
  type WriteResponse,
  WriteResponseSchema,
} from '@env-cli/wire';

import { ResponseReader } from '../encoding/response-reader.ts';

export interface PipelineResult {
  readonly id: bigint;
  /** Each read decodes its own result, so that invalid content fails no other call. */
  readonly result:
    | { readonly case: 'get' | 'batchGet'; readonly value: Buffer }
    | { readonly case: 'write'; readonly value: WriteResponse }
    | { readonly case: 'error'; readonly value: Status }
    | { readonly case: undefined };
}

export interface PipelineResponse {
  readonly header: ResponseHeader | undefined;
  readonly results: readonly PipelineResult[];
}

/** Decodes `envcli.v1.PipelineResponse`. Throws if the bytes are not valid. */
export function decodePipelineResponse(bytes: Buffer): PipelineResponse {
  const reader = new ResponseReader(bytes);
  const response: WireResponse = { $typeName: 'envcli.v1.PipelineResponse', results: [] };
  const results: PipelineResult[] = [];
  while (reader.hasField(reader.len)) {
    if (reader.field() === 2) results.push(readResult(reader));
    else reader.mergeField(PipelineResponseSchema, response);
  }
  return { header: response.header, results };
}

function readResult(reader: ResponseReader): PipelineResult {
  const end = reader.end();
  let id = 0n;
  let result: PipelineResult['result'] | undefined;
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 1) id = reader.int64() as bigint;
    else if (field > 5) reader.skipField();
    else if (result !== undefined) throw new RangeError('a call has two results');
    else if (field === 4) result = { case: 'write', value: readWrite(reader) };
    else if (field === 5)
      result = { case: 'error', value: fromBinary(StatusSchema, reader.bytes(), { readUnknownFields: false }) };
    else result = { case: field === 2 ? 'get' : 'batchGet', value: reader.bytes() };
  }
  return { id, result: result ?? { case: undefined } };
}

function readWrite(reader: ResponseReader): WriteResponse {
  const end = reader.end();
  const write: WriteResponse = {
    $typeName: 'envcli.v1.WriteResponse',
    revision: 0n,
    changed: false,
    replayed: false,
    mirrorsBehind: [],
    mirrorsStuck: [],
    heldVariables: [],
    marked: [],
  };
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 2) write.revision = reader.int64() as bigint;
    else if (field === 3) write.changed = reader.bool();
    else reader.mergeField(WriteResponseSchema, write);
  }
  return write;
}
