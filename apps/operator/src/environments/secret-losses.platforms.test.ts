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
  { name: 'POOL', value: '50', secret: false, expireTime: new Date(1) },
  { name: 'LICENCE', value: 'l', secret: false, expireTime: new Date(1) },
];
const before = { name: 'shop/web', labels: {}, description: '', version: 1, variables: stored } as unknown as Environment;
const from = (key: string): Pick<Declared, 'valueFrom'> => ({ valueFrom: { secretKeyRef: { name: 'source', key } } });

interface Cluster {
  /** Gets the logged warnings and the writes, in their order. */
  readonly events?: object[];
  readonly frozen?: number;
  /** Null if it fails. */
  readonly preview?: object | null;
}

/** The message of the condition, and the number of writes. */
async function outcomeOf(
  variable: Declared,
  { events = [], frozen = 0, preview = {} }: Cluster = {},
): Promise<readonly [string | undefined, number]> {
  let writes = 0;
  const data = { empty: '', masked: btoa('[SENSITIVE]'), real: btoa('other') };
  const write = ({ operations }: { operations: object[] }, { dryRun = false }) => {
    if (dryRun) return preview ? Promise.resolve({ preview }) : Promise.reject(new Error('no response'));
    events.push(operations[0]!);
    return Promise.resolve({ revision: ++writes, dependents: { frozen } });
  };
  const declaring = {
    kube: { get: () => Promise.resolve({ metadata, data }) },
    installation: { clusterUid: () => Promise.resolve('here') },
    log: { warn: (fields: object, message: string) => events.push({ ...fields, message }) },
    actor: {
      client: { environments: { write }, requests: { temporaryValues: () => [{ variable: 'POOL' }] } },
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
  { name: 'KEY', value: '', secret: false },
  { name: 'KEY', template: '', secret: false },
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

const warning = { code: 'SECRET_BECOMES_PLAIN', variables: ['KEY'], message: 'KEY becomes plain.' };
const written = { kind: 'set' };

test.each<[string, object | null, object[]]>([
  ['the warnings before its write', { warnings: [warning] }, [{ object: 'shop/web', ...warning }, written]],
  ['a failed preview, which stops no write', null, [written, { message: expect.stringContaining('preview failed') }]],
])('a declaration logs %s', async (_what, preview, expected) => {
  const events: object[] = [];
  await outcomeOf({ name: 'KEY', value: 'visible', secret: false }, { events, preview });
  expect(events).toMatchObject(expected);
});

test('a declaration makes an equal temporary value permanent, and keeps another expiry', async () => {
  const events: object[] = [];
  await outcomeOf({ name: 'POOL', value: '50' }, { events });
  await outcomeOf({ name: 'LICENCE', value: 'l' }, { events });
  expect(events).toMatchObject([{ variables: { POOL: { value: '50', expireTime: null } } }, { kind: 'label' }]);
});

test('a declaration that freezes dependents logs their number', async () => {
  const events: object[] = [];
  await outcomeOf({ name: 'PORT', value: '81' }, { events, frozen: 2 });
  expect(events).toMatchObject([written, { frozenCount: 2 }]);
});
