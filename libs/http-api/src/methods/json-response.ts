import { createRegistry, type DescMessage, fromBinary, type JsonObject, type JsonValue, toJson } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { ErrorInfoSchema } from '@env-cli/wire';

import { limits } from '../limits.ts';
import type { Step } from '../listener/conversions.ts';
import { isObject } from './bounded-json.ts';

/** A response can contain a status with details. */
const options = { registry: createRegistry(ErrorInfoSchema.file) };

/** Converts a binary response. A long list takes several steps. */
export async function jsonOf(type: DescMessage, message: Uint8Array, step: Step): Promise<Uint8Array> {
  const json: JsonObject = {};
  for (const part of partsOf(message)) {
    const fields = await step(() => toJson(type, fromBinary(type, part), options) as JsonObject);
    for (const [name, value] of Object.entries(fields)) json[name] = merged(json[name], value);
  }
  return step(() => Buffer.from(`${JSON.stringify(json)}\n`));
}

/** Cuts a message between its fields. Each part is a valid message. */
function* partsOf(message: Uint8Array): Iterable<Uint8Array> {
  const reader = new BinaryReader(message);
  let start = 0;
  while (message.length - start > limits.promptBytesMax) {
    while (reader.pos - start < limits.promptBytesMax) reader.skip(reader.tag()[1]);
    yield message.subarray(start, reader.pos);
    start = reader.pos;
  }
  yield message.subarray(start);
}

function merged(earlier: JsonValue | undefined, later: JsonValue): JsonValue {
  if (Array.isArray(earlier)) return earlier.concat(later);
  return isObject(earlier) && isObject(later) ? { ...earlier, ...later } : later;
}
