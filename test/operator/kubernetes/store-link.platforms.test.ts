import { renameSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { StoreLink } from '../../../apps/operator/src/environments/store-link.ts';
import type { OperatorContext } from '../../../apps/operator/src/running/context.ts';
import type { StoreAccess } from '../../../apps/operator/src/stores/store-access.ts';
import { silentContext } from '../../../apps/operator/src/testing/silent-context.ts';
import { useCluster } from '../../kit/cluster.ts';

test('the operator learns of changes from a watch of names only', async () => {
  const { addresses, client } = await useCluster({ needs: 'signals' });
  const watch = jest.spyOn(Object.getPrototypeOf(client.environments) as typeof client.environments, 'watch');
  const { clusterId } = await client.cluster.status();
  const access = { endpoints: [addresses], clusterId } as unknown as StoreAccess;
  const [opened, changed] = [Promise.withResolvers<string>(), Promise.withResolvers<string>()];
  const context = { ...silentContext(new AbortController().signal), kube: { get: async () => null } };
  const link = new StoreLink(context as unknown as OperatorContext, 'env-cli/main', access, {
    onStore: opened.resolve,
    onEnvironment: (_store, environment) => changed.resolve(environment),
    onReplication: () => {},
    onRules: () => {},
  });
  const running = link.run();
  try {
    await opened.promise;
    expect(link.state).toMatchObject({ clusterId, replication: { voters: 1, placements: [] } });
    await client.environments.create('shop/payments');
    expect(await changed.promise).toBe('shop/payments');
    expect(watch.mock.calls).toEqual([[expect.objectContaining({ namesOnly: true })]]);
  } finally {
    link.close();
    await running;
  }
});

test('the operator refuses a member from before a restore, also after its own restart, until its backup is restored', async () => {
  const { admin, client, folder, processes: members, restore: restoreFrom } = await useCluster({ needs: 'signals' });
  const { clusterId } = await client.cluster.status();
  const record = { metadata: {}, data: { clusterId } };
  const kube = {
    get: async () => record,
    patch: async (_kind: unknown, _name: unknown, { data }: typeof record) => Object.assign(record.data, data),
  };
  const context = { ...silentContext(new AbortController().signal), kube } as unknown as OperatorContext;
  const access = { endpoints: [members.addresses], clusterId } as unknown as StoreAccess;
  const listener = { onStore() {}, onEnvironment() {}, onReplication() {}, onRules() {} };
  const stateAfterStart = async (): Promise<string> => {
    const link = new StoreLink(context, 'env-cli/main', access, listener);
    const running = link.run();
    const state = await until(() => link.state);
    link.close();
    await running;
    return 'client' in state ? 'open' : state.message;
  };
  const { dataDir } = members.member(1);
  const replaceData = async (keptAs: string, fill: () => unknown): Promise<void> => {
    await members.end(1, 'SIGTERM');
    renameSync(dataDir, `${dataDir}.${keptAs}`);
    await fill();
    await members.startStopped();
  };
  const restore = async (keptAs: string): Promise<void> => {
    const backup = join(folder, `${keptAs}.backup`);
    await admin.run(['backup', backup]);
    await replaceData(keptAs, () => restoreFrom(backup));
  };

  await restore('first');
  expect(await stateAfterStart()).toBe('open');
  await replaceData('second', () => renameSync(`${dataDir}.first`, dataDir));
  expect(await stateAfterStart()).toContain('create a backup of it and restore that');
  await restore('third');
  expect(await stateAfterStart()).toBe('open');
}, 300_000);
