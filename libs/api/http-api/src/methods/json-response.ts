import { createRegistry, type DescMessage, fromBinary, type JsonObject, type JsonValue, toJson } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { ErrorInfoSchema } from '@env-cli/wire';

import { limits } from '../limits.ts';
import type { Step } from '../listener/conversions.ts';

/** A response can contain a status with details. */
const options = { registry: createRegistry(ErrorInfoSchema.file) };

const comma = Buffer.from(',');

/** Converts a binary response. A long list takes several steps. Each one keeps only text, because live objects slow the collector. */
export function jsonOf(type: DescMessage, message: Uint8Array, step: Step): Uint8Array | Promise<Uint8Array> {
  if (message.length > limits.promptBytesMax) return jsonInSteps(type, message, step);
  return Buffer.from(`${JSON.stringify(fieldsOf(type, message))}\n`);
}

async function jsonInSteps(type: DescMessage, message: Uint8Array, step: Step): Promise<Uint8Array> {
  const texts = new Map<string, Buffer[]>();
  for (const part of partsOf(message)) {
    await step(() => {
      for (const [name, value] of Object.entries(fieldsOf(type, part))) texts.set(name, merged(texts.get(name), value));
    });
  }
  const fields = [...texts].flatMap(([name, text]) => [comma, Buffer.from(`"${name}":`), ...text]);
  return step(() => Buffer.concat([Buffer.from('{'), ...fields.slice(1), Buffer.from('}\n')]));
}

function fieldsOf(type: DescMessage, message: Uint8Array): JsonObject {
  return toJson(type, fromBinary(type, message), options) as JsonObject;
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

/** The text of a field in pieces. A list or a map continues in later parts, and its last piece is the closing bracket. */
function merged(earlier: readonly Buffer[] | undefined, later: JsonValue): Buffer[] {
  const text = Buffer.from(JSON.stringify(later));
  if (typeof later !== 'object') return [text];
  const start = earlier === undefined ? [text.subarray(0, 1)] : [...earlier.slice(0, -1), comma];
  return [...start, text.subarray(1, -1), text.subarray(-1)];
}
