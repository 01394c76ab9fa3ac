import { expect, test } from '@jest/globals';

import { mirrorOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const folders = { provider: 'aws-ssm', targetKey: 'aws-ssm/1/eu/acme', layout: 'per-variable', options: [] } as const;
const flat = { ...folders, options: [{ key: 'name_template', value: '{variable}' }] } as const;
const blobs = { ...folders, layout: 'blob' } as const;
const below = { targetKey: 'aws-ssm/1/eu/acme/shop' };
const vault = { provider: 'azure-key-vault', targetKey: 'azure-key-vault/shop' };

test.each([
  ['flat names and folders', 7, 'applied', flat, folders],
  ['flat names and folders', 6, 'refused', flat, folders],
  ['flat names and a longer prefix', 7, 'applied', flat, { ...blobs, ...below }],
  ['folders and flat names in one of them', 7, 'refused', folders, { ...flat, ...below }],
  ['flat names twice', 7, 'refused', flat, flat],
  ['flat names and JSON objects', 7, 'refused', flat, blobs],
  ['folders and JSON objects', 7, 'refused', folders, blobs],
  ['two templates in a store without folders', 7, 'refused', { ...flat, ...vault }, { ...folders, ...vault }],
] as const)('the second of two mirrors for %s at feature level %d is %s', (_what, featureLevel, kind, a, b) => {
  for (const pair of [
    [a, b],
    [b, a],
  ]) {
    const member = TestMember.bootstrapped();
    member.apply({ kind: 'raise-level', featureLevel });
    const results = pair.map((parts, at) => member.apply({ kind: 'create-mirror', definition: mirrorOf(`m${at}`, parts) }).kind);
    expect(results).toEqual(['applied', kind]);
  }
});
