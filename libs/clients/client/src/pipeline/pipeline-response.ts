import {
  type PipelineResponse as WireResponse,
  PipelineResponseSchema,
  type PipelineResult as WireResult,
  PipelineResultSchema,
  type ResponseHeader,
} from '@env-cli/wire';

import { ResponseReader } from '../encoding/response-reader.ts';

/** Each read decodes its own result, so that invalid content fails no other call. */
interface ReadResult {
  readonly case: 'get' | 'batchGet';
  readonly value: Buffer;
}

export interface PipelineResult {
  readonly id: bigint;
  readonly result: ReadResult | Exclude<WireResult['result'], { case: ReadResult['case'] }>;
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
  const other: WireResult = { $typeName: 'envcli.v1.PipelineResult', id: 0n, result: { case: undefined } };
  let read: ReadResult | undefined;
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 1) other.id = reader.int64() as bigint;
    else if (field === 2) read = { case: 'get', value: reader.bytes() };
    else if (field === 3) read = { case: 'batchGet', value: reader.bytes() };
    else reader.mergeField(PipelineResultSchema, other);
  }
  return { id: other.id, result: read ?? (other.result as PipelineResult['result']) };
}
