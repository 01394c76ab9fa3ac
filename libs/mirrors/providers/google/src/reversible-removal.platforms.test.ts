import { disabledRules, disabledVariableRules, StoreHarness, undoRules } from '@env-cli/provider-common/testing';
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { obstaclesIn } from '../../../../../test/support/adoption-rules.ts';
import { type FakeGoogle, Refused } from './testing/fake-google.ts';
import { FakeParameterManager } from './testing/fake-parameter-manager.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';
import { parametersUnderTest, secretsUnderTest } from './testing/google-stores.ts';
import { parametersInUse, secretsInUse } from './testing/project-in-use.ts';

const placeOf = ({ port }: FakeGoogle) => ({ project: 'test-project', location: '', port });

async function secrets(layout: 'per-variable' | 'blob') {
  const fake = await FakeSecretManager.start();
  const under = secretsUnderTest(layout, placeOf(fake));
  const { raw } = under;
  const key = `${under.prefix}shop${layout === 'blob' ? '' : '--PORT'}`;
  return {
    ...under,
    ...secretsInUse(under, fake),
    fake,
    put: (PORT: string) => raw.put(key, layout === 'blob' ? JSON.stringify({ PORT }) : PORT),
    disable: () => raw.client.disableSecretVersion({ name: `${raw.name(key)}/versions/${fake.states(key).length}` }),
    enabled: async () => fake.states(key).map((state) => state === 'ENABLED'),
    labels: async () => (await raw.client.getSecret({ name: raw.name(key) }))[0].labels,
    permission: 'secretmanager.versions.disable',
  };
}

async function parameters() {
  const fake = await FakeParameterManager.start();
  const under = parametersUnderTest(placeOf(fake));
  const { raw } = under;
  const key = `${under.prefix}shop`;
  const versions = async () => (await raw.client.listParameterVersions({ parent: raw.name(key) }))[0];
  return {
    ...under,
    ...parametersInUse(under, fake),
    fake,
    put: (PORT: string) => raw.put(key, JSON.stringify({ PORT })),
    disable: async () =>
      raw.client.updateParameterVersion({ parameterVersion: { ...(await versions()).at(-1), disabled: true } }),
    enabled: async () => (await versions()).map(({ disabled }) => !disabled),
    labels: async () => (await raw.client.getParameter({ name: raw.name(key) }))[0].labels,
    permission: 'parametermanager.parameterVersions.update',
  };
}

describe.each([
  ['Secret Manager', () => secrets('per-variable')],
  ['Secret Manager with JSON', () => secrets('blob')],
  ['Parameter Manager', parameters],
])('%s', (name, open) => {
  let store: Awaited<ReturnType<typeof open>>;
  beforeEach(async () => void (store = await open()));
  afterEach(() => store.fake.stop());

  function deny(methods: RegExp | null): void {
    store.fake.before = ({ method }) => {
      if (methods?.test(method)) throw new Refused(status.PERMISSION_DENIED, 'denied');
    };
  }

  const rules = [...undoRules, ...disabledRules, ...(name === 'Secret Manager' ? disabledVariableRules : [])];
  test.each(rules)('$title', ({ run }) => expect(run(store)).resolves.toBeUndefined());

  describe('one object', () => {
    let harness: StoreHarness;
    beforeEach(async () => {
      harness = new StoreHarness(store.open);
      harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
      await harness.startLeader();
    });
    afterEach(async () => {
      await harness.close();
      await store.close();
    });

    async function deliver(PORT: string | null) {
      if (PORT === null) harness.cluster.remove('shop');
      else harness.cluster.write('shop', { PORT });
      await harness.settled();
      return harness.cluster.reports.at(-1)!.status;
    }

    test('a removal disables all 40 versions and hides the object, and its undo omits those that a person had disabled', async () => {
      for (let version = 1; version <= 40; version++) {
        await store.put(String(version));
        if (version % 13 === 0) await store.disable();
      }
      const before = await store.enabled();
      await deliver('40');
      await deliver(null);
      expect([await store.enabled(), await obstaclesIn(store)]).toEqual([before.map(() => false), {}]);
      await deliver('40');
      expect(await store.enabled()).toEqual(before);
    });

    test('a new value after a removal leaves the old one disabled', async () => {
      await store.put('1');
      for (const value of ['1', null, '2']) await deliver(value);
      expect(await store.enabled()).toEqual([false, true]);
    });

    test('the return to the value before the removed one leaves the removed one disabled', async () => {
      await store.put('1');
      for (const value of ['1', '2', null, '1']) await deliver(value);
      expect((await store.enabled()).slice(-2)).toEqual([false, true]);
    });

    test('a denied removal names the permission, and what a person then disables stays disabled', async () => {
      await store.put('1');
      await deliver('1');
      deny(/disableSecretVersion|updateParameterVersion/);
      expect(await deliver(null)).toMatchObject({ state: 'TARGET_ERROR', reason: expect.stringContaining(store.permission) });
      expect(await store.enabled()).toEqual([true]);
      deny(null);
      await store.disable();
      for (const value of ['1', '2']) await deliver(value);
      expect(await store.enabled()).toEqual([false, true]);
    });

    test('after an interrupted write over a disabled version, only the new value is written', async () => {
      await deliver('1');
      await store.disable();
      deny(/addSecretVersion|createParameterVersion/);
      await deliver('2');
      deny(null);
      expect([(await deliver('1')).state, (await deliver('2')).state]).toEqual(['UNSYNCED', 'SYNCED']);
      expect(await store.enabled()).toEqual([false, true]);
    });

    test('a new object has the labels of the option tags', async () => {
      harness.define(store.definitionWith({ tags: 'team=shop,tier=' }, store.definition.layout));
      await deliver('1');
      expect(await store.labels()).toMatchObject({ team: 'shop', tier: '' });
    });
  });
});
