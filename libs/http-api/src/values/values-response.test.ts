import { create, toBinary } from '@bufbuild/protobuf';
import { GetResponseSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { decodeValuesResponse } from './values-response.ts';

test('the values of a response are decoded unchanged, beside all other fields', () => {
  const values = [
    { name: 'EMPTY', value: '' },
    { name: 'MASKED', value: undefined },
    { name: 'TEXT', value: '\uFEFFZürich 🔑\n' },
    { name: 'LONG', value: 'x'.repeat(70_000) },
  ];
  const details = {
    secret: true,
    valueBytes: 9n,
    valueHash: 'ab',
    modifyRevision: 3n,
    template: { text: '${A}' },
    redacted: true,
  };
  const response = create(GetResponseSchema, {
    header: { revision: 2n ** 40n },
    environment: {
      name: 'shop/prod',
      variables: values.map((each) => ({ ...each, ...details })),
      labels: { team: 'shop' },
      modifyRevision: 2n ** 33n,
      version: 5n,
      links: { frozen: true },
    },
    lag: { problem: 'the home is silent' },
  });
  const withinLargerBuffer = Buffer.concat([Buffer.alloc(3), toBinary(GetResponseSchema, response)]).subarray(3);
  expect(decodeValuesResponse(withinLargerBuffer)).toEqual({
    revision: 2n ** 40n,
    environment: { variables: values, modifyRevision: 2n ** 33n, frozen: true },
    lag: response.lag,
  });
});

test('a response for an unchanged environment has no values', () => {
  const response = create(GetResponseSchema, { header: { revision: 7n }, notModified: true });
  expect(decodeValuesResponse(toBinary(GetResponseSchema, response))).toEqual({ revision: 7n });
});
