import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { expect, test } from '@jest/globals';
import { PipelineResponseSchema } from '@env-cli/wire';
import * as fc from 'fast-check';

import { decodePipelineResponse } from './pipeline-codec.ts';
import { decodeWriteResults } from './write-results.ts';

const integer = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const write = fc.record({
  id: integer.filter((id) => id !== 0n),
  result: fc.record({
    case: fc.constant('write' as const),
    value: fc.record({ revision: integer, changed: fc.boolean(), replayed: fc.boolean() }),
  }),
});
const header = fc.record({ revision: integer, token: fc.string() });
const general = (bytes: Uint8Array) => fromBinary(PipelineResponseSchema, bytes, { readUnknownFields: false });

test('the results of successful writes are decoded directly, with the same result as generated code', () => {
  fc.assert(
    fc.property(fc.record({ header, results: fc.array(write) }, { requiredKeys: ['results'] }), (message) => {
      const bytes = toBinary(PipelineResponseSchema, create(PipelineResponseSchema, message));
      expect(decodeWriteResults(bytes)).toEqual(general(bytes));
    }),
  );
});

test.each([
  ['an error', { id: 1n, result: { case: 'error', value: { code: 5 } } }],
  ['a read', { id: 1n, result: { case: 'get', value: {} } }],
  ['a write with mirrors', { id: 1n, result: { case: 'write', value: { mirrorsBehind: ['aws'] } } }],
  ['the id 0', { result: { case: 'write', value: {} } }],
  ['no result', { id: 1n }],
  ['no fields', {}],
] as const)('generated code decodes a message with %s', (_what, last) => {
  const first = { id: 2n, result: { case: 'write', value: { revision: 3n } } } as const;
  const message = create(PipelineResponseSchema, { results: [first, last as typeof first] });
  const bytes = toBinary(PipelineResponseSchema, message);
  expect(decodeWriteResults(bytes)).toBeNull();
  expect(decodePipelineResponse(bytes)).toEqual(message);
});

test('a message that ends within a result is an error', () => {
  const results = [{ id: 300n, result: { case: 'write', value: { revision: 300n, changed: true } } } as const];
  const bytes = toBinary(PipelineResponseSchema, create(PipelineResponseSchema, { results }));
  for (let length = 1; length < bytes.length; length++)
    expect(() => decodePipelineResponse(bytes.subarray(0, length))).toThrow(RangeError);
});
