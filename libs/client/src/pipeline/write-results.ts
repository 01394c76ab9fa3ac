import { fromBinary } from '@bufbuild/protobuf';
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { type PipelineResponse, type PipelineResult, ResponseHeaderSchema, type WriteResponse } from '@env-cli/wire';

const integerTag = (field: number): number => field * 8 + WireType.Varint;
const bytesTag = (field: number): number => field * 8 + WireType.LengthDelimited;

/**
 * Decodes a `PipelineResponse` with the results of successful writes, without the reflection of protobuf-es. The result equals that of
 * `fromBinary`. Returns null for all other content, so new fields of the API need no change here.
 */
export function decodeWriteResults(bytes: Uint8Array): PipelineResponse | null {
  const reader = new BinaryReader(bytes);
  const response: PipelineResponse = { $typeName: 'envcli.v1.PipelineResponse', results: [] };
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === bytesTag(1) && response.header === undefined) {
      response.header = fromBinary(ResponseHeaderSchema, reader.bytes(), { readUnknownFields: false });
      continue;
    }
    const result = tag === bytesTag(2) ? readResult(reader) : null;
    if (result === null) return null;
    response.results.push(result);
  }
  return response;
}

function readResult(reader: BinaryReader): PipelineResult | null {
  const end = reader.uint32() + reader.pos;
  if (reader.pos === end || reader.uint32() !== integerTag(1)) return null;
  const id = reader.int64() as bigint;
  const value = reader.pos < end && reader.uint32() === bytesTag(4) ? readWrite(reader) : null;
  return value === null || reader.pos !== end
    ? null
    : { $typeName: 'envcli.v1.PipelineResult', id, result: { case: 'write', value } };
}

function readWrite(reader: BinaryReader): WriteResponse | null {
  const end = reader.uint32() + reader.pos;
  const write: WriteResponse = {
    $typeName: 'envcli.v1.WriteResponse',
    revision: 0n,
    changed: false,
    replayed: false,
    mirrorsBehind: [],
    mirrorsStuck: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    if (tag === integerTag(2)) write.revision = reader.int64() as bigint;
    else if (tag === integerTag(3)) write.changed = reader.bool();
    else if (tag === integerTag(4)) write.replayed = reader.bool();
    else return null;
  }
  return reader.pos === end ? write : null;
}
