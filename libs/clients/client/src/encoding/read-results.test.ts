import { inspect } from 'node:util';

import { create, type DescMessage, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  BatchGetResponseSchema,
  EnvironmentSchema,
  GetResponseSchema,
  PipelineResponseSchema,
  VariableSchema,
} from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { environmentOf } from '../environments/environment.ts';
import { decodePipelineResponse } from '../pipeline/pipeline-response.ts';
import { few, natural, some, string, variable, variableFields } from '../testing/arbitrary-fields.ts';
import { decodeBatchGet, decodeGet } from './read-results.ts';

const time = some({ seconds: fc.bigInt(0n, 2n ** 32n) });
const environmentFields = {
  namespace: string,
  name: string,
  variables: few(variable),
  labels: fc.dictionary(string, string, { maxKeys: 3 }),
  description: string,
  createRevision: natural,
  modifyRevision: natural,
  version: natural,
  home: string,
  links: some({ parents: few(string) }),
  deletion: some({ principal: string, time }),
  personalVersion: natural,
  scheduledDeletion: some({ principal: string, time }),
  personalIgnored: fc.boolean(),
  variableCount: fc.nat(),
};
const environment = some(environmentFields);

const encoded = (schema: DescMessage, message: unknown): Buffer =>
  Buffer.from(toBinary(schema, create(schema, message as never)));
const shown = (value: unknown): string => inspect(value, { depth: null, showHidden: true });

test('the result of a read has the same content as with generated code', () => {
  expect(Object.keys(environmentFields)).toEqual(EnvironmentSchema.fields.map(({ localName }) => localName));
  expect(variableFields.toSorted()).toEqual(VariableSchema.fields.map(({ localName }) => localName).toSorted());
  const responses = fc.record({ environment, lag: some({}) }, { requiredKeys: ['environment'] });
  fc.assert(
    fc.property(responses, (response) => {
      const bytes = encoded(GetResponseSchema, response);
      const expected = fromBinary(GetResponseSchema, bytes);
      expect(shown(decodeGet(bytes))).toBe(shown({ environment: environmentOf(expected.environment!), lag: expected.lag }));
    }),
    { numRuns: 300 },
  );
});

test('the result of a batch has the same content as with generated code', () => {
  const responses = some({
    environments: few(environment),
    missing: few(string),
    remaining: few(string),
    mixed: fc.boolean(),
    lag: some({}),
  });
  fc.assert(
    fc.property(responses, (response) => {
      const bytes = encoded(BatchGetResponseSchema, response);
      const { environments, ...others } = fromBinary(BatchGetResponseSchema, bytes);
      expect(decodeBatchGet(bytes)).toEqual({ ...others, environments: environments.map(environmentOf) });
    }),
  );
});

test('a result without an environment, with invalid text or without its end is malformed', () => {
  const whole = encoded(GetResponseSchema, { environment: { name: 'a', variables: [{ name: 'A', value: 'text' }] } });
  const invalidText = Buffer.from(whole).fill(0xff, whole.length - 1);
  const parts = Array.from(whole, (_, length) => whole.subarray(0, length));
  for (const bytes of [invalidText, ...parts])
    expect(() => decodeGet(bytes)).toThrow(expect.objectContaining({ reason: 'MALFORMED_ANSWER' }));
});

test('a damaged result fails no other read of the same response', () => {
  const results = ['damaged', 'valid'].map((name) => ({ result: { case: 'get', value: { environment: { name } } } }));
  const bytes = encoded(PipelineResponseSchema, { results });
  bytes[bytes.indexOf('damaged')] = 0xff;
  const [damaged, valid] = decodePipelineResponse(bytes).results.map(({ result }) => result.value as Buffer);
  expect(() => decodeGet(damaged!)).toThrow('cannot be decoded');
  expect(decodeGet(valid!).environment.name).toBe('valid');
});
