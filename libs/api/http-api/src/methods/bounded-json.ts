import { isUtf8 } from 'node:buffer';

import type { JsonObject } from '@bufbuild/protobuf';

import { refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { Step } from '../listener/conversions.ts';

const [quote, backslash, comma, openList, closeList, openObject, closeObject] = Buffer.from('"\\,[]{}');

/** Parses a JSON object. Its refusals never contain the message of the parser, which quotes the text. */
export async function parseObject(body: Buffer, step: Step = (work) => work()): Promise<JsonObject> {
  if (!isUtf8(body)) throw refusal('MALFORMED_MESSAGE', 'the body is not valid UTF-8. Convert it');
  await step(() => requireLimits(body));
  return step(() => objectIn(body));
}

function objectIn(body: Buffer): JsonObject {
  let value: unknown;
  try {
    value = JSON.parse(body.toString());
  } catch (error) {
    const [, position = ''] = /( at position \d+)(?: \(line \d+ column \d+\))?$/.exec((error as Error).message) ?? [];
    throw refusal('MALFORMED_MESSAGE', `the body is not valid JSON${position}. Correct it; an empty request is {}`);
  }
  if (!isObject(value)) throw refusal('MALFORMED_MESSAGE', 'the body is not a JSON object. Send the fields of the request in {}');
  return value;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Counts before the parser creates objects. Each value follows a comma or an opening bracket, so an empty object counts twice. */
function requireLimits(body: Buffer): void {
  const { jsonValuesMax, jsonDepthMax } = limits;
  let values = 1;
  let depth = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === quote) {
      for (at++; at < body.length && body[at] !== quote; at++) if (body[at] === backslash) at++;
    } else if (byte === closeList || byte === closeObject) {
      depth--;
    } else if (byte === comma || byte === openList || byte === openObject) {
      if (byte !== comma && ++depth > jsonDepthMax)
        throw refusal(
          'REQUEST_TOO_LARGE',
          `the JSON has more than ${jsonDepthMax} levels at byte ${at}. Compare it with /openapi.json`,
          413,
        );
      if (++values > jsonValuesMax)
        throw refusal('REQUEST_TOO_LARGE', `the JSON has more than ${jsonValuesMax} values. Split the request`, 413);
    }
  }
}
