import type { Environment } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { declare } from './declaring.ts';
import type { EnvironmentObject } from './environment-object.ts';

type Declared = NonNullable<EnvironmentObject['spec']['variables']>[number];

const metadata = { namespace: 'shop', name: 'web', uid: 'u', resourceVersion: '7', creationTimestamp: '2026-01-01T00:00:00Z' };
const stored = [
  { name: 'KEY', value: 'real', secret: true },
  { name: 'UNUSED', value: '', secret: true },
  { name: 'PORT', value: '80', secret: false },
];
const before = { name: 'shop/web', labels: {}, description: '', version: 1, variables: stored } as unknown as Environment;
const from = (key: string): Pick<Declared, 'valueFrom'> => ({ valueFrom: { secretKeyRef: { name: 'source', key } } });

/** The message of the condition, and the number of writes. */
async function outcomeOf(
  variable: Declared,
  warnings: object[] = [],
  frozen = 0,
): Promise<readonly [string | undefined, number]> {
  let writes = 0;
  const data = { empty: '', masked: btoa('[SENSITIVE]'), real: btoa('other') };
  const declaring = {
    kube: { get: () => Promise.resolve({ metadata, data }) },
    installation: { clusterUid: () => Promise.resolve('here') },
    log: { warn: (fields: object) => warnings.push(fields) },
    actor: {
      client: { environments: { write: () => Promise.resolve({ revision: ++writes, dependents: { frozen } }) } },
      environment: before.name,
      principal: null,
      read: () => Promise.resolve(before),
    },
    object: { metadata, spec: { variables: [variable] } },
    target: { keys: new Map() },
  };
  const { declared } = await declare(declaring as unknown as Parameters<typeof declare>[0], before);
  return [declared?.message, writes];
}

test.each<Declared>([
  { name: 'KEY', ...from('empty') },
  { name: 'KEY', ...from('masked') },
  { name: 'KEY', value: '' },
  { name: 'KEY', template: '' },
])('the declaration %j does not replace a secret', async (variable) => {
  expect(await outcomeOf(variable)).toEqual([expect.stringContaining('a placeholder would replace KEY.'), 0]);
});

test.each<Declared>([
  { name: 'KEY', ...from('real') },
  { name: 'UNUSED', ...from('empty') },
  { name: 'NEW', ...from('empty') },
  { name: 'PORT', value: '' },
])('the declaration %j loses no secret, and is written', async (variable) => {
  expect(await outcomeOf(variable)).toEqual(['The cluster has accepted the declaration.', 1]);
});

test.each<[Declared, readonly object[]]>([
  [{ name: 'KEY', value: 'visible' }, [{ object: 'shop/web', environment: 'shop/web', variables: ['KEY'] }]],
  [{ name: 'KEY', ...from('real') }, []],
  [{ name: 'PORT', value: '81' }, []],
])('the declaration %j logs the secrets that it makes plain', async (variable, expected) => {
  const warnings: object[] = [];
  await outcomeOf(variable, warnings);
  expect(warnings).toEqual(expected);
});

test('a declaration that freezes dependents logs their number', async () => {
  const warnings: object[] = [];
  await outcomeOf({ name: 'PORT', value: '81' }, warnings, 2);
  expect(warnings).toMatchObject([{ frozenCount: 2 }]);
});
