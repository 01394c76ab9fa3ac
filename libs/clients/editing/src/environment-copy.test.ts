import { expect, test } from '@jest/globals';

import { flattened, partialUndelete, planClone } from './environment-copy.ts';

const plain = { secret: false, type: null, comment: '' };
const source = {
  name: 'shop/prod',
  description: 'Live',
  labels: { tier: '1', 'expiry/time': '20270109T030000Z', 'apply/set': 'shop' },
  links: { parents: ['shop/base'], grants: [{ scope: 'lab/', variables: [] }] },
  variables: [
    { ...plain, name: 'KEY', value: 'k', secret: true, origin: 'shop/base' },
    { ...plain, name: 'URL', value: 'db/k', secret: true, template: { text: 'db/${KEY}', secret: false } },
  ],
};
const created = { kind: 'create', environment: 'shop/test', description: 'Live', labels: { tier: '1' } };

test('a clone has the definitions and parents, but no link grants and no labels that would delete it', () => {
  expect(planClone(source, 'shop/test')).toEqual([
    { ...created, variables: { URL: { template: 'db/${KEY}', comment: '' } } },
    { kind: 'set-parents', environment: 'shop/test', parents: ['shop/base'] },
  ]);
});

test('a flattened clone marks each value that has a secret part', () => {
  const variables = { KEY: { value: 'k', secret: true, comment: '' }, URL: { value: 'db/k', secret: true, comment: '' } };
  expect(planClone(flattened(source), 'shop/test')).toEqual([{ ...created, variables }]);
});

test('a clone refuses a masked value', () => {
  expect(() => planClone({ ...source, variables: [{ ...plain, name: 'KEY', value: null }] }, 'shop/test')).toThrow(
    'KEY in shop/prod',
  );
});

test('an undelete is partial only if an own value is redacted', () => {
  const derived = [
    { name: 'KEY', redacted: true, origin: 'shop/base' },
    { name: 'URL', redacted: true, template: {} },
  ];
  expect(partialUndelete(derived)).toBeNull();
  expect(partialUndelete([...derived, { name: 'OLD', redacted: true }, { name: 'PORT' }])).toEqual({
    kept: ['PORT'],
    omitted: ['URL', 'OLD'],
  });
});
