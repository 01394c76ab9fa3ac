import type { DescField, DescMessage } from '@bufbuild/protobuf';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';

/** Encodes a string, bytes or a message as the field with this number. */
export function delimited(number: number, ...content: readonly (Uint8Array | string)[]): Buffer {
  const bytes = Buffer.concat(content.map((part) => Buffer.from(part)));
  return Buffer.from(new BinaryWriter().tag(number, WireType.LengthDelimited).bytes(bytes).finish());
}

export function repeated(bytes: Uint8Array, count: number): Buffer {
  return Buffer.alloc(bytes.length * count, bytes);
}

/** Encodes a `WriteRequest` whose operations set variables in the environment `a`. */
export function writeOfVariables(variables: number, operations: number = 1): Buffer {
  const variable = delimited(1, delimited(1, 'KEY'), delimited(2, 'value'));
  return repeated(delimited(2, delimited(1, 'a'), delimited(3, repeated(variable, variables))), operations);
}

/** Encodes an item of `PipelineRequest.calls` with a write. The id must be below 128. */
export function pipelinedWrite(id: number, write: Uint8Array): Buffer {
  return delimited(1, Uint8Array.of(8, id), delimited(4, write));
}

/** The fields that lead from a message to each of its lists and maps, at any depth. */
export function listPathsOf(type: DescMessage): (readonly DescField[])[] {
  return type.fields.flatMap((field) => [
    ...(field.fieldKind === 'list' || field.fieldKind === 'map' ? [[field]] : []),
    ...(field.message === undefined ? [] : listPathsOf(field.message).map((path) => [field, ...path])),
  ]);
}

/** Encodes a message with empty items in the list at the end of a path. */
export function withEmptyItems(path: readonly DescField[], count: number): Buffer {
  const items = repeated(delimited(path.at(-1)!.number), count);
  return path.slice(0, -1).reduceRight((content, { number }) => delimited(number, content), items);
}
