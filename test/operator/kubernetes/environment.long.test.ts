import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { seal } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';

import { DeliverySetup, forEachNumber } from './environments/delivery-setup.ts';
import { TestDeployment } from './environments/deployments.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(300_000);

/** Starts every secret value. Its length is a multiple of 3, so its base64 starts theirs. */
const canary = 'canary-4711-';
const secret = { value: `${canary}one`, secret: true };
const withdrawing = { variables: [{ name: 'A', value: '1' }], withdrawal: 'delete' } as const;
const definition = 'environments.env-cli.io';
const grant = (subject: string, role: 'admin' | 'auditor' | 'editor' | 'consumer', environments = '') => ({
  subject,
  role,
  namespace: role === 'admin' || role === 'auditor' ? '*' : 'default',
  environments,
});

// The tests share one control plane and run in this order.
describeKubernetes('Environment objects', {}, () => {
  const setup = new DeliverySetup();
  const held = (count: number) =>
    eventually(
      `${count} held withdrawals`,
      async () => (await setup.operator.metric('env_cli_operator_withdrawals_held')) === count,
    );
  const deleted = (prefix: string) =>
    eventually(`the deletion of ${prefix}`, async () => (await setup.names(prefix)).length === 0);
  const sealedFor = async (environment: string) => {
    const { publicKey } = await setup.client.environments.sealingKey();
    return { name: 'SEALED', secret: true, value: seal({ publicKey, environment, variable: 'SEALED', value: secret.value }) };
  };
  const pauseRollouts = (paused: boolean) => setup.kube.patch('Store', 'env-cli/main', { spec: { rollouts: { paused } } });
  const backup = (slot: number) => setup.kube.secret(`team/saved-backup-${slot}`);
  const labelsOf = async (name: string) => (await setup.client.environments.get(name)).environment.labels;

  beforeAll(async () => {
    await setup.start();
    for (const namespace of ['shop', 'apps', 'gone', 'kept', 'bank', 'team']) await setup.kube.createNamespace(namespace);
  });
  afterAll(() => setup.stop());

  describe('the CRD', () => {
    const valueFrom = { secretKeyRef: { name: 'a', key: 'b' } };
    test.each([
      ['a plain secret', [{ name: 'A', ...secret }], /env-cli seal/],
      ['two sources', [{ name: 'A', value: '1', valueFrom }], /not both/],
      ['a Secret as a plain value', [{ name: 'A', secret: false, valueFrom }], /always a secret/],
      ['a name that occurs twice', [{ name: 'A' }, { name: 'A' }], /duplicate/i],
    ])('the API server refuses %s', async (_why, variables, message) => {
      const refusal = await setup.apply('Environment', 'shop/wrong', { spec: { variables } }).catch(String);
      expect(refusal).toMatch(message);
      expect(refusal).not.toContain(canary);
    });

    test('an object is pending until an operator has seen it', async () => {
      const object = await setup.kube.apply({ kind: 'Environment', metadata: { namespace: 'shop', name: 'payments' } });
      expect(object).toMatchObject({ status: { observedGeneration: -1, phase: 'Pending' } });
    });
  });

  describe('delivery', () => {
    beforeAll(() => setup.startOperator());

    test('a Secret follows its environment, and returns after its deletion', async () => {
      await setup.condition('shop/payments', 'Ready=False/EnvironmentMissing');
      await setup.set('shop/payments', { LEVEL: 'grün\r\n', EMPTY: '', OLD: '1', KEY: secret });
      await setup.condition('shop/payments', 'Ready');
      await setup.client.environments.unset('shop/payments', ['OLD']);
      await setup.delivered('shop/payments', 'OLD', undefined);
      await setup.kube.delete('Secret', 'shop/payments');
      await setup.delivered('shop/payments', 'KEY', secret.value);
      expect(await setup.kube.secret('shop/payments')).toEqual({ LEVEL: 'grün\r\n', EMPTY: '', KEY: secret.value });
    });

    test('keys of another writer stay until they are removed', async () => {
      await setup.kube.patch('Secret', 'shop/payments', { data: { LEVEL: btoa('mine'), EXTRA: btoa('x') } });
      expect((await setup.condition('shop/payments', 'Ready=True/Foreign')).message).toContain('LEVEL');
      await setup.set('shop/payments', { LEVEL: 'info', NEW: '1' });
      await setup.delivered('shop/payments', 'NEW', '1');
      expect(await setup.kube.secret('shop/payments')).toMatchObject({ LEVEL: 'mine', EXTRA: 'x' });
      await setup.kube.patch('Secret', 'shop/payments', { data: { LEVEL: null } });
      await setup.delivered('shop/payments', 'LEVEL', 'info');
    });

    test.each([
      ['shop/second', 'Stalled=True/TargetTaken', { name: 'shop/payments', target: { name: 'payments' } }],
      ['bank/outside', 'Stalled=True/NameNotAllowed', { name: 'shop/payments', ...withdrawing }],
      ['shop/lost', 'Ready=Unknown/StoreMissing', { store: { name: 'other' } }],
    ])('the object %s gets %s and changes nothing', async (key, condition, spec) => {
      const before = await setup.versions('', 'Secret');
      await setup.object(key, spec, condition);
      expect(await setup.versions('', 'Secret')).toEqual(before);
      expect(await labelsOf('shop/payments')).toEqual({});
      await setup.kube.delete('Environment', key);
    });

    test('of objects that want the same new Secret at once, one gets it', async () => {
      await forEachNumber(4, (at) =>
        setup.object(`shop/rival-${at}`, { name: 'shop/rival', target: { name: 'rival' } }, 'Ready=False'),
      );
      await setup.set('shop/rival', { A: '1' });
      await forEachNumber(4, (at) => setup.condition(`shop/rival-${at}`, 'Reconciling=False'));
      expect((await setup.kube.get('Secret', 'shop/rival'))!.metadata.managedFields).toHaveLength(1);
    });

    test('a Secret stays if its environment is deleted', async () => {
      await setup.client.environments.delete('shop/rival');
      await forEachNumber(4, (at) => setup.condition(`shop/rival-${at}`, 'Ready=False/EnvironmentMissing'));
      await forEachNumber(4, (at) => setup.kube.delete('Environment', `shop/rival-${at}`));
      expect(await setup.kube.secret('shop/rival')).toEqual({ A: '1' });
    });
  });

  describe('backups and replication', () => {
    test('backups of changed content wait for the interval, replace the oldest one, and restore a deleted environment', async () => {
      await setup.set('team/saved', { A: '1', KEY: secret });
      await setup.object('team/saved', { backupPolicy: {} }, 'BackedUp');
      await setup.set('team/saved', { A: '2' });
      await setup.condition('team/saved', 'BackedUp=False/BackupPending');
      expect([await backup(1), await backup(2)]).toEqual([{ A: '1', KEY: secret.value }, null]);
      await setup.object('team/saved', { backupPolicy: { interval: '3s', keepCount: 2 } }, 'BackedUp');
      await setup.client.environments.unset('team/saved', ['KEY']);
      await setup.delivered('team/saved-backup-1', 'KEY', undefined);
      expect(await backup(3)).toBeNull();
      expect(await setup.kube.get('Environment', 'team/saved')).toHaveProperty('status.replicationStatus', {
        state: 'Local',
        voters: 1,
        regions: [],
      });

      await setup.client.environments.delete('team/saved');
      await setup.condition('team/saved', 'Ready=False/EnvironmentMissing');
      expect(await setup.kube.get('Environment', 'team/saved')).not.toHaveProperty('status.replicationStatus');
      await setup.cli('import - team/saved --format json --create --replace --secret', JSON.stringify(await backup(2)));
      await setup.delivered('team/saved', 'KEY', secret.value);
      await setup.kube.delete('Environment', 'team/saved');
    });

    test('a backup does not replace another Secret, and its failure leaves the object ready', async () => {
      await setup.apply('Secret', 'team/taken-backup-1', { stringData: { A: 'theirs' } });
      await setup.object('team/taken', { name: 'team/saved', backupPolicy: {} }, 'BackedUp=False/BackupRefused');
      await setup.condition('team/taken', 'Ready');
      expect(await setup.kube.secret('team/taken-backup-1')).toEqual({ A: 'theirs' });
      await setup.kube.delete('Environment', 'team/taken');
    });
  });

  describe('withdrawal', () => {
    test('the environments of a namespace that was deleted while the operator was off are withdrawn', async () => {
      await Promise.all(['gone/a', 'gone/b', 'gone/edited', 'kept/a', 'kept/b'].map((key) => setup.object(key, withdrawing)));
      await setup.object('gone/left', { variables: withdrawing.variables });
      await setup.cli('copy gone/a gone/copy');
      await setup.set('gone/edited', { MANUAL: '1' });
      await setup.kube.killOperators();
      await setup.kube.delete('Namespace', 'gone');
      await eventually('the end of the objects', async () => (await setup.kube.list('Environment', 'gone')).length === 0);
      await setup.startOperator();
      await deleted('gone/b');
      await setup.drained('withdrawals', 1);
      expect(await setup.names('gone/')).toEqual(['gone/copy', 'gone/edited', 'gone/left']);
    });

    test('the delete brake counts the deletions of an earlier operator, and an annotation releases it', async () => {
      await setup.kube.killOperators();
      for (const key of ['kept/a', 'kept/b']) await setup.kube.delete('Environment', key);
      await setup.startOperator();
      await held(2);
      expect(await setup.names('kept/')).toHaveLength(2);
      await setup.kube.patch('Store', 'env-cli/main', { metadata: { annotations: { 'env-cli.io/delete-brake': '100' } } });
      await deleted('kept/');
      expect(await setup.kube.secret('kept/a')).toEqual({ A: '1' });
    });

    test('a withdrawn environment stays after a rollback has restored it', async () => {
      for (const key of ['kept/restored', 'kept/witness']) await setup.object(key, withdrawing);
      const { modifyRevision } = (await setup.client.environments.get('kept/restored')).environment;
      await setup.kube.delete('Environment', 'kept/restored');
      await deleted('kept/restored');
      await setup.cli(`rollback kept/restored ${modifyRevision}`);
      // The version of the restored environment reaches the one in its label.
      await setup.set('kept/restored', { MANUAL: '1' });
      await setup.kube.delete('Environment', 'kept/witness');
      await deleted('kept/witness');
      expect(await setup.names('kept/')).toEqual(['kept/restored']);
    });
  });

  describe('declared variables', () => {
    const level = { name: 'LEVEL', value: 'info' };

    test('plain, sealed and referenced values arrive in one write, and the referenced ones follow their Secret', async () => {
      const variables = [
        level,
        await sealedFor('shop/git'),
        { name: 'FROM', valueFrom: { secretKeyRef: { name: 'source', key: 'api' } } },
      ];
      await setup.object(
        'shop/git',
        { variables, syncPolicy: { providers: ['aws'], syncInterval: '1s' } },
        'Ready=False/SourceMissing',
      );
      await setup.apply('Secret', 'shop/source', { stringData: { api: `${canary}two` } });
      await setup.condition('shop/git', 'Ready');
      expect(await setup.kube.secret('shop/git')).toEqual({ LEVEL: 'info', SEALED: secret.value, FROM: `${canary}two` });
      await setup.apply('Secret', 'shop/source', { stringData: { api: `${canary}three` } });
      await setup.delivered('shop/git', 'FROM', `${canary}three`);
      expect((await setup.client.environments.get('shop/git')).environment).toMatchObject({
        version: 2,
        labels: { 'mirror/aws': 'true' },
        variables: [{ secret: true }, { secret: false }, { secret: true }],
      });
    });

    test('a sealed value drifts only while the cluster has another value', async () => {
      await setup.set('shop/git', { SEALED: `${canary}other` });
      expect((await setup.condition('shop/git', 'Drifted')).message).toContain('SEALED');
      await setup.set('shop/git', { SEALED: secret.value });
      await setup.condition('shop/git', 'Drifted=False');
    });

    test('a value that was sealed for another environment changes nothing', async () => {
      await setup.object('bank/copy', { variables: [level, await sealedFor('shop/git')] }, 'Stalled=True/Refused');
      expect(await setup.names('bank/')).toEqual([]);
    });

    test('a declaration does not create a lost environment again while its Secret has the last copy of a value', async () => {
      await setup.set('shop/last', { MANUAL: '1' });
      await setup.object('shop/last', { variables: [level], drift: 'overwrite' });
      await setup.client.environments.delete('shop/last');
      expect((await setup.condition('shop/last', 'Ready=False/EnvironmentMissing')).message).toContain('MANUAL');
      expect(await setup.kube.secret('shop/last')).toEqual({ LEVEL: 'info', MANUAL: '1' });
      await setup.kube.delete('Secret', 'shop/last');
      await setup.condition('shop/last', 'Ready');
    });

    test('a second object cannot declare the same environment', async () => {
      await setup.object('shop/other', { name: 'shop/git', ...withdrawing }, 'Stalled=True/DeclaredElsewhere');
      expect(await setup.kube.secret('shop/other')).not.toHaveProperty('A');
    });

    test('a declaration for a protected environment fails with the cause, and changes nothing', async () => {
      await setup.set('shop/guarded', { LEVEL: 'debug' });
      await setup.client.protections.put([{ scope: 'shop/guarded', selfApproval: true }]);
      const { message } = await setup.object('shop/guarded', { variables: [level], drift: 'overwrite' }, 'Stalled=True/Refused');
      expect(message).toContain('(PROTECTED): shop/guarded is protected');
      expect((await setup.client.environments.get('shop/guarded')).environment.variables).toMatchObject([{ value: 'debug' }]);
    });

    test('a declaration makes the present temporary value permanent, and logs the warning of the member', async () => {
      const { environments, requests } = setup.client;
      await setup.object('shop/pool', { variables: [{ name: 'POOL', value: '10' }] });
      await environments.set('shop/pool', { POOL: '50' }, { temporaryMs: 3_600_000 });
      await setup.condition('shop/pool', 'Drifted');
      await setup.object('shop/pool', { variables: [{ name: 'POOL', value: '50' }] }, 'Drifted=False');
      expect((await requests.temporaryValues({ scope: 'shop/pool' }).pages().next()).value!.items).toEqual([]);
      expect(await setup.kube.secret('shop/pool')).toEqual({ POOL: '50' });
      await eventually('the warning', () => /"shop\/pool".*"RETURN_CANCELLED".*POOL/.test(setup.operator.output));
    });

    test('drift is reported or overwritten, and manual variables outlive the declaration', async () => {
      await setup.object('shop/drift', { variables: [level], syncPolicy: { providers: ['aws'] } });
      await setup.set('shop/drift', { LEVEL: 'debug', MANUAL: '1' });
      expect((await setup.condition('shop/drift', 'Drifted')).message).toContain('LEVEL');
      expect(await setup.kube.secret('shop/drift')).toEqual({ LEVEL: 'debug', MANUAL: '1' });
      await setup.object('shop/drift', { variables: [level], drift: 'overwrite' });
      await setup.set('shop/drift', { LEVEL: 'trace', MANUAL: '2' });
      await setup.delivered('shop/drift', 'MANUAL', '2');
      expect(await setup.kube.secret('shop/drift')).toEqual({ LEVEL: 'info', MANUAL: '2' });
      await setup.object('shop/drift', { variables: [] });
      expect(await setup.kube.secret('shop/drift')).toEqual({ MANUAL: '2' });
      expect(await labelsOf('shop/drift')).toEqual({});
    });
  });

  describe('restarts', () => {
    let first: TestDeployment, second: TestDeployment, silent: TestDeployment;
    const restarts = () => Promise.all([first, second, silent].map((deployment) => deployment.restarts()));

    beforeAll(async () => {
      await setup.set('apps/web', { KEY: secret });
      await setup.object('apps/web');
      const create = (name: string, asks: boolean) => new TestDeployment(setup.kube, `apps/${name}`).create('web', asks);
      [first, second, silent] = await Promise.all([create('a', true), create('b', true), create('c', false)]);
    });

    test('new content restarts one workload, and the others wait until it is ready', async () => {
      expect(await restarts()).toEqual([0, 0, 0]);
      await setup.set('apps/web', { KEY: `${canary}new` });
      await first.restarted(1);
      await setup.kube.patch('Deployment', 'apps/a', { spec: { progressDeadlineSeconds: 1 } });
      expect((await setup.condition('apps/web', 'Stalled=True/RolloutHalted')).message).toContain('Deployment/a');
      expect(await restarts()).toEqual([1, 0, 0]);
      await first.complete(1);
      await second.complete(1);
      await setup.condition('apps/web', 'Restarted');
      expect(await restarts()).toEqual([1, 1, 0]);
    });

    test('a deleted Secret returns with the same hash, so no workload restarts', async () => {
      const hashOf = async () => (await setup.kube.get('Secret', 'apps/web'))!.metadata.annotations!['env-cli.io/delivered'];
      const before = await hashOf();
      await setup.kube.delete('Secret', 'apps/web');
      await setup.delivered('apps/web', 'KEY', `${canary}new`);
      expect([await hashOf(), await restarts()]).toEqual([before, [1, 1, 0]]);
    });

    test('a restart of the operator writes to no object, Secret, workload or environment', async () => {
      const state = async () => [
        await setup.versions('', 'Environment', 'Secret', 'Pod'),
        await restarts(),
        (await setup.client.cluster.status()).header.revision,
      ];
      await setup.kube.killOperators();
      const before = await state();
      await setup.startOperator();
      await setup.synchronized(5);
      await setup.drained('restarts', 1);
      expect(await state()).toEqual(before);
    });

    test('two leaders restart each workload once for all changes during a pause', async () => {
      await pauseRollouts(true);
      await setup.startOperator();
      await setup.synchronized(5);
      for (let at = 1; at <= 20; at++) {
        await setup.apply('Environment', 'apps/web', { spec: { variables: [{ name: 'DECLARED', value: String(at) }] } });
        await setup.set('apps/web', { MANUAL: String(at) });
      }
      for (const key of ['DECLARED', 'MANUAL']) await setup.delivered('apps/web', key, '20');
      await setup.condition('apps/web', 'Restarted=False/RolloutsPaused');
      await pauseRollouts(false);
      await first.complete(2);
      await second.complete(2);
      await setup.condition('apps/web', 'Restarted');
      expect(await restarts()).toEqual([2, 2, 0]);
      await setup.operators.at(-2)!.stop();
    });

    test('no object, status, event, annotation, metric or log contains a secret', async () => {
      const objects = await Promise.all(
        ['Environment', 'Store', 'Event', 'Deployment', 'Pod', 'ConfigMap'].map((kind) => setup.kube.list(kind)),
      );
      const metadata = (await setup.kube.list('Secret')).map((each) => each.metadata);
      const logs = [setup.members.member(1).log, ...setup.operators.map((operator) => operator.output)];
      const text = JSON.stringify([objects, metadata, logs, await setup.operator.metrics()]);
      expect(text).toContain('delivered an environment');
      expect([canary, btoa(canary)].filter((form) => text.includes(form))).toEqual([]);
      expect(JSON.stringify([objects[0], metadata])).not.toMatch(/ownerReferences|finalizers/);
    });

    test('a new CRD and a new operator keep all Secrets and environments, and restart nothing', async () => {
      await setup.object('kept/c', withdrawing);
      const state = async () => [await setup.versions('', 'Secret'), await setup.names(''), await restarts()];
      const before = await state();
      await setup.kube.delete('CustomResourceDefinition', definition);
      await eventually('a withdrawal without the CRD', () => setup.operator.output.includes('"queue":"withdrawals"'));
      await eventually('the end of the CRD', async () => (await setup.kube.get('CustomResourceDefinition', definition)) === null);
      await setup.kube.killOperators();
      await setup.kube.installDefinitions();
      await setup.startOperator();
      await setup.object('apps/web', { variables: [{ name: 'DECLARED', value: '20' }] });
      await setup.drained('withdrawals', 1);
      expect(await state()).toEqual(before);
    });
  });

  describe('with access control', () => {
    const asApi = { serviceAccountName: 'api' };

    beforeAll(async () => {
      const keys = join(setup.members.directory, 'keys.json');
      writeFileSync(keys, JSON.stringify(await setup.kube.server.call('GET', '/openid/v1/jwks')));
      await setup.cli(
        `issuer create k8s --preset kubernetes --url https://kubernetes.default.svc --audience env-cli --keys ${keys}`,
      );
      await setup.apply('ServiceAccount', 'bank/api');
      const grants = [grant('alice', 'admin'), grant('operator', 'admin'), grant('k8s:bank/api', 'consumer', 'shop/')];
      await setup.client.access.change([...grants.map((give) => ({ give })), { setMode: 'on' }]);
    });

    test('an object has only the rights of its ServiceAccount, even if the operator is an administrator', async () => {
      await setup.set('apps/web', { DENIED: '1' });
      await setup.condition('apps/web', 'Ready=Unknown/AccessDenied');
      expect(await setup.kube.secret('apps/web')).not.toHaveProperty('DENIED');
      await setup.object('bank/reader', { name: 'shop/payments', serviceAccountName: 'none' }, 'Ready=Unknown/NoToken');
      await setup.object('bank/reader', { name: 'shop/payments', ...asApi });
      expect(await setup.kube.secret('bank/reader')).toMatchObject({ KEY: secret.value });
      await setup.object('bank/writer', { name: 'shop/new', ...asApi, ...withdrawing }, 'Stalled=True/AccessDenied');
      expect(await setup.names('shop/new')).toEqual([]);
    });

    test('an operator with the roles auditor and editor withdraws only what the ServiceAccount may still delete', async () => {
      const revoked = grant('k8s:bank/api', 'editor', 'shop/revoked');
      const grants = [
        grant('operator', 'auditor'),
        grant('operator', 'editor'),
        grant('k8s:bank/api', 'editor', 'shop/new'),
        revoked,
      ];
      await setup.client.access.change([...grants.map((give) => ({ give })), { revoke: grant('operator', 'admin') }]);
      await setup.condition('bank/writer', 'Ready');
      // The account can write, but lacks the right `grant`.
      await setup.object(
        'bank/writer',
        { name: 'shop/new', ...asApi, ...withdrawing, linkGrants: [{ scope: 'bank/' }] },
        'Stalled=True/AccessDenied',
      );
      await setup.object('bank/revoked', { name: 'shop/revoked', ...asApi, ...withdrawing });
      await setup.client.access.change([{ revoke: revoked }]);
      for (const key of ['bank/revoked', 'bank/writer']) await setup.kube.delete('Environment', key);
      await deleted('shop/new');
      await held(1);
      expect(await setup.names('shop/revoked')).toHaveLength(1);
    });
  });

  test('a cluster with another id at the same address changes no Secret and gets no write', async () => {
    const before = await setup.versions('', 'Secret');
    await setup.replaceCluster();
    await setup.set('apps/web', { OTHER: '1' });
    await setup.object('apps/web', withdrawing, 'Ready=Unknown/ClusterChanged');
    expect(await setup.versions('', 'Secret')).toEqual(before);
    expect(await labelsOf('apps/web')).toEqual({});
  });
});
