import { expect, test } from '@jest/globals';

import { StoredNames } from './stored-names.ts';

const spellings = ['Billing/Prod', '_shared/EU'];

test.each([
  ['billing/prod', '', 'Billing/Prod'],
  ['shared/eu', '', '_shared/EU'],
  ['shop/prod', '', 'shop/prod'],
  ['team/billing/prod', 'team/', 'Billing/Prod'],
  ['team/shop', 'team/', 'shop'],
  ['shop/prod', 'shop/prod', '_'],
  ['shop/prod..', 'shop/prod', 'shop/prod..'],
])("the environment %s with the omitted prefix '%s' is %s in the store", (environment, omittedPrefix, stored) => {
  const names = new StoredNames({ omittedPrefix, spellings });
  expect([names.inStore(environment), names.inCluster(stored)]).toEqual([stored, environment]);
});

test('a second spelling in the store belongs to no environment', () => {
  expect(new StoredNames({ omittedPrefix: '', spellings }).inCluster('billing/prod')).toBeNull();
});
