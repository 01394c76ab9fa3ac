import { createHmac } from 'node:crypto';

import { type StoredObject, type UserContext, type WriteCalls, userOwner } from '@env-cli/outbox';
import type { StoreUnderTest } from '@env-cli/provider-common/testing';
import { encodeUtf8 } from '@env-cli/support';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { createStored, deleteStored, updateStored, versionOf } from '../../apps/server/src/features/clouds/stored-change.ts';
import { storedContentOf } from '../../apps/server/src/features/clouds/stored-content.ts';
import { storeUnderTest as awsUnderTest } from '../../libs/mirrors/providers/aws/src/testing/store-under-test.ts';
import { storeUnderTest as settingsUnderTest } from '../../libs/mirrors/providers/azure/src/testing/azure-settings.ts';
import { vaultUnderTest } from '../../libs/mirrors/providers/azure/src/testing/azure-stores.ts';
import { FakeParameterManager } from '../../libs/mirrors/providers/google/src/testing/fake-parameter-manager.ts';
import { FakeSecretManager } from '../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { parametersUnderTest, secretsUnderTest } from '../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { consulUnderTest, nomadUnderTest } from '../../libs/mirrors/providers/hashicorp/src/testing/hashicorp-stores.ts';
import { kubernetesUnderTest } from '../../libs/mirrors/providers/kubernetes/src/testing/kubernetes-stores.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { AzureFake } from '../support/azure/azure-fake.ts';
import { hashicorpOrSkip, HashicorpServer, managementToken } from '../support/hashicorp-servers.ts';
import { kubernetesOrSkip, KubernetesServer } from '../support/kubernetes-server.ts';

const calls: WriteCalls = {
  read: (call) => call(new AbortController().signal),
  write: (call) => call(new AbortController().signal),
};
const context: UserContext = {
  owner: { clusterId: 'c0ffee', mirror: userOwner },
  epoch: 1,
  hash: (bytes) => createHmac('sha256', 'a key').update(bytes).digest('hex'),
};

interface Server {
  readonly open: () => StoreUnderTest | Promise<StoreUnderTest>;
  readonly stop: () => unknown;
}

async function hashicorp(name: 'consul' | 'nomad', open: (address: string) => StoreUnderTest): Promise<Server | null> {
  const bin = hashicorpOrSkip(name);
  if (bin === null) return null;
  const server = await HashicorpServer.start(name, bin);
  return { open: () => open(server.address), stop: () => server.stop() };
}

async function aws(layout: 'per-variable' | 'blob'): Promise<Server | null> {
  const found = emulatorOrSkip('ministack');
  if (found === null) return null;
  const emulator = await RunningEmulator.start(found);
  const place = { account: emulator.account, region: 'eu-west-1', endpoint: emulator.endpoint };
  return { open: () => awsUnderTest('aws-secrets-manager', layout, place), stop: () => emulator.stop() };
}

async function azure(open: typeof vaultUnderTest, layout: 'per-variable' | 'blob'): Promise<Server> {
  const fake = await AzureFake.start();
  return { open: () => open(layout, fake, null), stop: () => fake.close() };
}

async function kubernetes(): Promise<Server | null> {
  const programs = kubernetesOrSkip();
  if (programs === null) return null;
  const server = await KubernetesServer.start(programs);
  return { open: () => kubernetesUnderTest(server, 'secret', { restart: 'off' }), stop: () => server.stop() };
}

async function google(isSecrets: boolean, layout: 'per-variable' | 'blob'): Promise<Server> {
  const fake = isSecrets ? await FakeSecretManager.start() : await FakeParameterManager.start();
  const place = { project: 'test-project', port: fake.port, location: '' };
  return { open: () => (isSecrets ? secretsUnderTest(layout, place) : parametersUnderTest(place)), stop: () => fake.stop() };
}

const servers: readonly (readonly [title: string, start: () => Promise<Server | null>])[] = [
  ['Secrets Manager (ministack), one secret per variable', () => aws('per-variable')],
  ['Secrets Manager (ministack), one secret per environment', () => aws('blob')],
  [
    'Consul, one key per variable',
    () => hashicorp('consul', (address) => consulUnderTest(address, managementToken, 'per-variable')),
  ],
  ['Consul, one key per environment', () => hashicorp('consul', (address) => consulUnderTest(address, managementToken, 'blob'))],
  ['Nomad', () => hashicorp('nomad', nomadUnderTest)],
  ['Key Vault (our fake), one secret per variable', () => azure(vaultUnderTest, 'per-variable')],
  ['Key Vault (our fake), one secret per environment', () => azure(vaultUnderTest, 'blob')],
  ['App Configuration (our fake)', () => azure(settingsUnderTest, 'per-variable')],
  ['Secret Manager (our fake), one secret per variable', () => google(true, 'per-variable')],
  ['Secret Manager (our fake), one secret per environment', () => google(true, 'blob')],
  ['Parameter Manager (our fake)', () => google(false, 'blob')],
  ['Kubernetes', kubernetes],
];

describe.each(servers)('changes of a user in %s', (_title, start) => {
  let server: Server | null = null;
  beforeAll(async () => void (server = await start()));
  afterAll(async () => server?.stop());

  async function inStore(
    work: (parts: {
      readonly target: StoreUnderTest;
      readonly change: (
        kind: 'create' | 'update' | 'delete',
        set?: Readonly<Record<string, string>>,
        unset?: readonly string[],
      ) => Promise<void>;
    }) => Promise<void>,
  ): Promise<void> {
    if (server === null) return;
    const target = await server.open();
    const definition = { ...target.definition, name: 'm', prefix: '', labels: [], paused: false } as const;
    const provider = target.open({ ...definition, onLeave: 'leave', onDrift: 'report', deleteShareMaxPercent: 0 }, context);
    const store = { provider, calls, context, environment: 'shop', revision: 1, mirrors: new Set<string>() };
    const objects = (environment: string | null, withValues: boolean) => provider.objects!({ environment, withValues }, calls);
    try {
      await work({
        target,
        change: async (kind, values = {}, unset = []) => {
          const set = Object.entries(values).map(([name, value]) => ({
            name,
            value: encodeUtf8(value),
            secret: target.definition.provider !== 'azure-app-configuration',
          }));
          if (kind === 'create') return await createStored(store, objects, set);
          const version = versionOf(await storedContentOf('shop', objects('shop', true)), context);
          await (kind === 'update'
            ? updateStored(store, objects, { set, unset, version })
            : deleteStored(store, objects, version));
        },
      });
    } finally {
      await provider.close();
      await target.close();
    }
  }

  test('an environment of another program keeps its other variables after an update, and disappears after a deletion', () =>
    inStore(async ({ target, change }) => {
      await target.changeExternally('shop', { A: '1', B: '2', C: '3' });
      await target.changeExternally('other', { A: 'stays' });
      await change('update', { A: 'new', D: '4' }, ['B']);
      expect(await target.contents(['shop'])).toEqual({ shop: { A: 'new', C: '3', D: '4' } });
      await expect(change('create', { A: '1' })).rejects.toMatchObject({ refusal: { code: 'stored-environment-exists' } });
      await change('delete');
      expect(await target.contents(['shop', 'other'])).toEqual({ other: { A: 'stays' } });
    }));

  test('an environment can be created, changed, deleted and created again', () =>
    inStore(async ({ target, change }) => {
      await change('create', { A: '1' });
      await change('update', { A: '2' });
      expect(await target.contents(['shop'])).toEqual({ shop: { A: '2' } });
      await change('delete');
      await change('create', { A: '3' });
      expect(await target.contents(['shop'])).toEqual({ shop: { A: '3' } });
    }));
});

async function listOf(objects: AsyncIterable<StoredObject>): Promise<readonly StoredObject[]> {
  const found: StoredObject[] = [];
  for await (const object of objects) found.push(object);
  return found;
}

/** A store whose name template has no `{environment}`, so that every environment has the same names. */
interface SharedStore {
  readonly target: StoreUnderTest;
  readonly create: (environment: string) => Promise<void>;
  readonly update: (environment: string) => Promise<void>;
  readonly remove: (environment: string) => Promise<void>;
  /** The names of all objects. */
  readonly keys: () => Promise<readonly string[]>;
}

async function inSharedStore(
  start: () => Promise<Server>,
  template: string,
  work: (store: SharedStore) => Promise<void>,
): Promise<void> {
  const server = await start();
  const target = await server.open();
  const layout = template === 'settings' ? 'blob' : 'per-variable';
  const place = { ...target.definitionWith({ name_template: template }, layout), name: 'm', prefix: '', labels: [] } as const;
  const policies = { paused: false, onLeave: 'leave', onDrift: 'report', deleteShareMaxPercent: 0 } as const;
  const provider = target.open({ ...place, ...policies }, context);
  const objects = (environment: string | null, withValues: boolean) => provider.objects!({ environment, withValues }, calls);
  const storeOf = (environment: string) => ({ provider, calls, context, environment, revision: 1, mirrors: new Set<string>() });
  const seen = async (name: string) => versionOf(await storedContentOf(name, objects(name, true)), context);
  const set = [{ name: 'A', value: encodeUtf8('1'), secret: true }];
  try {
    await work({
      target,
      create: (environment) => createStored(storeOf(environment), objects, set),
      update: async (environment) =>
        updateStored(storeOf(environment), objects, { set, unset: [], version: await seen(environment) }),
      remove: async (environment) => deleteStored(storeOf(environment), objects, await seen(environment)),
      keys: async () => (await listOf(objects(null, false))).map(({ key }) => key).toSorted(),
    });
  } finally {
    await provider.close();
    await target.close();
    await server.stop();
  }
}

test.each([
  ['Key Vault', () => azure(vaultUnderTest, 'per-variable')],
  ['Secret Manager', () => google(true, 'per-variable')],
] as const)('without {environment} in the name template, %s changes only objects with a stamp', (_title, start) =>
  inSharedStore(start, '{variable}', async ({ target, create, update, remove, keys }) => {
    await target.changeExternally('x', { THEIRS: 'not a variable' });
    const theirs = await keys();
    const refused = { refusal: { code: 'stored-environment-unfit' } };
    await expect(remove('typo')).rejects.toMatchObject(refused);
    await expect(update('typo')).rejects.toMatchObject(refused);
    await create('shop');
    await expect(remove('typo')).rejects.toMatchObject(refused);
    await remove('shop');
    expect(await keys()).toEqual(theirs);
  }),
);

test('without {environment} in the name template, Parameter Manager changes only the environment in the stamp', () =>
  inSharedStore(
    () => google(false, 'blob'),
    'settings',
    async ({ create, remove, keys }) => {
      await create('shop');
      await expect(remove('typo')).rejects.toMatchObject({ refusal: { code: 'stored-environment-not-found' } });
      await remove('shop');
      expect(await keys()).toEqual([]);
    },
  ));
