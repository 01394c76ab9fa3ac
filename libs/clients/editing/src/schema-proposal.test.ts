import { expect, test } from '@jest/globals';

import { proposeSchema, schemaNameOf } from './schema-proposal.ts';

test('a proposed schema has no value, guesses only clear types, and requires nothing in a source of its folder', () => {
  const variables = [
    { name: 'PORT', value: '8080', origin: 'shop/base', comment: 'Of HTTP' },
    { name: 'VERSION', value: '1.2' },
    { name: 'ZIP', value: '10115', type: 'string' },
    { name: 'KEY', value: null, template: { sources: ['shop/keys', 'shop/prod', 'shared/keys'] } },
  ];
  expect(proposeSchema({ name: 'shop/prod', parents: ['shop/base'], variables })).toEqual({
    scope: 'shop/',
    partial: ['shop/base', 'shop/keys'],
    variables: {
      PORT: { required: true, type: 'number', description: 'Of HTTP' },
      VERSION: { required: true },
      ZIP: { required: true, type: 'string' },
      KEY: { required: true, secret: true },
    },
  });
});

test('the name of a proposed schema follows from its scope', () => {
  expect(['shop/', 'shop/eu/prod', ''].map(schemaNameOf)).toEqual(['shop', 'shop-eu-prod', 'all']);
});
