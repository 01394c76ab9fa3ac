import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { StoreUnderTest, testMsMax } from './store-under-test.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(testMsMax);

describeKubernetes('a Store of three members', { nodes: true }, () => {
  let store: StoreUnderTest;
  beforeAll(async () => {
    store = await StoreUnderTest.start({ storage: { size: '1Gi' }, backup: { interval: '1d' } });
  });
  afterAll(() => store?.cluster.stop());

  test('starts in three zones, although the operator is killed during the bootstrap', async () => {
    await store.killOperatorAfter('apply-set');
    await store.reaches('Ready');
    await store.reaches('ZoneRedundant');
    expect(await store.ids('voter')).toEqual([1, 2, 3]);
    expect(await store.cluster.get('PodDisruptionBudget', 'env-cli/main')).toMatchObject({ spec: { minAvailable: 2 } });
    expect(Object.keys((await store.cluster.secret('env-cli/main-monitor'))!)).toEqual(['ca.crt']);
    await store.cli('set shop/payments LOG_LEVEL=info --create');
  });

  test('creates its first backup at once and restores it as a test', async () => {
    await store.reaches('BackedUp');
    const seconds = await eventually(
      'the metric',
      async () => (await store.operator.metric('env_cli_backup_last_timestamp_seconds')) || null,
    );
    expect(seconds * 1_000).toBe(Date.parse((await store.status()).lastRestoreProved!));
    expect(await store.operator.metric('env_cli_store_members', { namespace: 'env-cli', store: 'main' })).toBe(3);
  });

  test('has a quota that follows the size of its volumes', async () => {
    expect((await store.reaches('QuotaSized')).message).toBe('The quota is 384MiB.');
    expect(await store.cli('cluster quota -o json')).toContain(String(384 * 2 ** 20));
  });

  test('replaces a member whose volume is lost, with access control on', async () => {
    await store.reaches('RolesGranted');
    await store.cli('access on --force');
    await store.loseVolume(2);
    await store.killOperatorAfter('replace-member');
    await store.replaces(2);
    await store.reaches('ZoneRedundant');
    expect(await store.names('StatefulSet')).toEqual(['main-1', 'main-3', 'main-4']);
    expect(await store.names('Secret')).not.toContain('main-member-2');
    expect(await store.cli('get shop/payments LOG_LEVEL --consistency eventual -e main-4-0.main.env-cli.svc:7371')).toBe(
      'info\n',
    );
  });

  test('gets no write from a new operator', async () => {
    await store.restartOperator();
    const { operator } = store;
    await eventually(
      'a turn',
      async () => (await operator.metric('env_cli_operator_reconciles_total', { queue: 'stores', result: 'done' })) > 0,
    );
    expect(operator.output).not.toMatch(/"reason":"(?!Running)/);
    expect(new Set((await operator.metrics()).match(/method="\w+"/g))).toEqual(new Set(['method="GET"']));
  });

  test.each([
    [{ members: 2 }, 'spec.members'],
    [{ autoscaling: { min_replicas: 5, max_replicas: 3 } }, 'min_replicas must not exceed'],
    [{ restoreFrom: {} }, 'either file or memberClaim'],
    [{ restoreFrom: { file: 'latest', url: 's3://acme/prod' } }, 'either file or memberClaim or url'],
    [{ backup: { url: 's3://key:secret@acme/prod' } }, 'spec.backup.url'],
    [{ restoreFrom: { file: '../other' } }, 'spec.restoreFrom.file'],
    [{ external: { endpoint: 'main-api.env-cli.svc:7371', tlsSecretName: 'main-admin' } }, 'external cannot be added'],
  ])('refuses %j', async (spec, message) => {
    await expect(store.change(spec)).rejects.toThrow(message);
  });

  test('restarts no member with an option of the operator, or without the master key', async () => {
    const uids = await store.podUids();
    await store.change({ options: { 'server.bootstrap': 'true' } });
    expect((await store.reaches('Stalled=True/InvalidSpec')).message).toContain('server.bootstrap');
    await store.cluster.delete('Secret', 'env-cli/main-master-key');
    await store.change({ options: null, image: 'env-cli:next' });
    await store.reaches('Stalled=True/MasterKeyMissing');
    expect(await store.cluster.secret('env-cli/main-master-key')).toBeNull();
    expect(await store.podUids()).toEqual(uids);
  });
});
