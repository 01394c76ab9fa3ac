import {
  type DescField,
  type DescMessage,
  fromJson,
  isMessage,
  type JsonValue,
  type Message,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf';
import { ListRequestSchema } from '@env-cli/wire';

import { type Failure, refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { Step } from '../listener/conversions.ts';
import { type AbsentValues, absentValuesIn } from './absent-values.ts';
import { isObject, parseObject } from './bounded-json.ts';

/** Converts a request into the binary form, so that it passes the same checks as a request of gRPC. */
export async function binaryOf(
  type: DescMessage,
  body: Buffer,
  step: Step,
): Promise<{ request: Uint8Array; absent: AbsentValues | null }> {
  const json = await parseObject(body, step);
  const message = await step(() => decoded(type, json));
  if (message === null)
    throw await step(() => problemIn(type, json, 'request') ?? invalid('request', `a valid ${type.typeName}`));
  if (isMessage(message, ListRequestSchema)) message.pageSize = Math.min(message.pageSize, limits.jsonPageSizeMax);
  return step(() => ({ request: toBinary(type, message), absent: absentValuesIn(type, json) }));
}

/** Discards the error of the decoder, because it quotes the rejected value. */
function decoded(type: DescMessage, json: JsonValue): Message | null {
  try {
    return fromJson(type, json);
  } catch {
    return null;
  }
}

/** Finds the field that the decoder rejects. It uses only names of the schema, because even a key can be a misplaced secret. */
function problemIn(type: DescMessage, json: JsonValue, path: string): Failure | null {
  if (!isObject(json)) return invalid(path, 'an object');
  const seen = new Map<object, DescField>();
  for (const [at, [key, value]] of Object.entries(json).entries()) {
    const field = type.fields.find(({ name, jsonName }) => key === name || key === jsonName);
    if (field === undefined) {
      const names = type.fields.map(({ jsonName }) => jsonName).join(', ');
      return refusal(
        'UNKNOWN_FIELD',
        `${path}: key number ${at + 1} is unknown. ${names === '' ? 'Remove it' : `Use one of ${names}`}`,
      );
    }
    if (value === null) continue;
    const place = `${path}.${field.jsonName}`;
    const earlier = seen.get(field.oneof ?? field);
    if (earlier !== undefined) return invalid(place, `absent, because ${earlier.jsonName} is already set`);
    seen.set(field.oneof ?? field, field);
    const problem = problemOfField(field, value, place);
    if (problem !== null) return problem;
  }
  return null;
}

function problemOfField(field: DescField, value: JsonValue, path: string): Failure | null {
  const { message, fieldKind } = field;
  if (message === undefined || fieldKind === 'map' || message.typeName.startsWith('google.protobuf.'))
    return decoded(field.parent, { [field.name]: value }) === null ? invalid(path, formOf(field)) : null;
  if (fieldKind !== 'list') return problemIn(message, value, path);
  if (!Array.isArray(value)) return invalid(path, 'a list');
  for (const [at, item] of value.entries()) {
    const problem = problemIn(message, item, `${path}[${at}]`);
    if (problem !== null) return problem;
  }
  return null;
}

function formOf(field: DescField): string {
  const item =
    field.enum === undefined
      ? `a valid ${field.message?.typeName ?? ScalarType[field.scalar!].toLowerCase()}`
      : `one of ${field.enum.values.map(({ name }) => name).join(', ')}`;
  if (field.fieldKind === 'list') return `a list in which each item is ${item}`;
  return field.fieldKind === 'map' ? `an object in which each value is ${item}` : item;
}

function invalid(path: string, form: string): Failure {
  return refusal('INVALID_FIELD', `${path}: must be ${form}`);
}
