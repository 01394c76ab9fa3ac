import { inspect } from 'node:util';

import { create, toBinary } from '@bufbuild/protobuf';
import { GetResponseSchema, PipelineResponseSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { decodeGet } from '../encoding/read-results.ts';
import { decodedByGeneratedCode, decodedBySdk, pipelineResponses } from '../testing/pipeline-responses.ts';

const shown = (value: unknown): string => inspect(value, { depth: null, showHidden: true });

function responseWith(variable: { readonly value?: string; readonly modifyRevision?: bigint }): Buffer {
  return Buffer.from(toBinary(GetResponseSchema, create(GetResponseSchema, { environment: { variables: [variable] } })));
}

test('results have the same values, prototypes and order of properties as with generated code', () => {
  fc.assert(
    fc.property(pipelineResponses, (bytes) => {
      expect(shown(decodedBySdk(bytes))).toBe(shown(decodedByGeneratedCode(bytes)));
    }),
    { numRuns: 500 },
  );
});

test('a label with the name __proto__ is an own property', () => {
  const labels = Object.fromEntries([['__proto__', 'a']]);
  const bytes = toBinary(GetResponseSchema, create(GetResponseSchema, { environment: { labels } }));
  expect(Object.entries(decodeGet(Buffer.from(bytes)).environment.labels)).toEqual([['__proto__', 'a']]);
});

test('a message that ends within a result is an error', () => {
  const results = [{ id: 300n, result: { case: 'write', value: { revision: 300n, changed: true } } } as const];
  const bytes = toBinary(PipelineResponseSchema, create(PipelineResponseSchema, { results }));
  for (let length = 1; length < bytes.length; length++) expect(() => decodedBySdk(bytes.subarray(0, length))).toThrow(RangeError);
});

test.each([
  ['no environment', Buffer.alloc(0)],
  ['a negative revision', responseWith({ modifyRevision: -1n })],
  ['a revision above 2^53 - 1', responseWith({ modifyRevision: 2n ** 53n })],
  ['a missing end', responseWith({ value: 'abc' }).subarray(0, -1)],
  ['invalid UTF-8', Buffer.concat([responseWith({ value: 'abc' }).subarray(0, -1), Buffer.of(0xff)])],
])('the result of a read with %s is malformed', (_what, bytes) => {
  expect(() => decodeGet(bytes)).toThrow(expect.objectContaining({ reason: 'MALFORMED_ANSWER' }));
});
