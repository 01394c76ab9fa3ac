import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type PipelineResponse, PipelineResponseSchema } from '@env-cli/wire';
import { expect } from '@jest/globals';
import * as fc from 'fast-check';

import { fuzz, mutated } from '../../../../test/support/fuzz.ts';
import { decodePipelineResponse } from './pipeline-codec.ts';

const integer = fc.oneof(fc.bigInt(0n, 300n), fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n));
const value = fc.record({ revision: integer, changed: fc.boolean(), replayed: fc.boolean() });
const results = fc.array(fc.record({ id: integer, result: fc.record({ case: fc.constant('write' as const), value }) }), {
  maxLength: 3,
});
const responses = fc
  .record({ header: fc.record({ revision: integer, token: fc.string() }), results }, { requiredKeys: ['results'] })
  .map((response) => toBinary(PipelineResponseSchema, create(PipelineResponseSchema, response)));

function resultOf(decode: () => PipelineResponse): PipelineResponse | 'malformed' {
  try {
    return decode();
  } catch {
    return 'malformed';
  }
}

fuzz(
  'the SDK decodes a damaged response like protobuf-es, or refuses it',
  mutated(responses),
  (bytes) => {
    const decoded = resultOf(() => decodePipelineResponse(bytes));
    const expected = resultOf(() => fromBinary(PipelineResponseSchema, bytes, { readUnknownFields: false }));
    // protobuf-es accepts a field that leaves its message.
    expect(decoded === 'malformed' ? expected : decoded).toEqual(expected);
  },
  2_000,
);
