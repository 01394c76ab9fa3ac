import { StoreHarness } from '@env-cli/provider-common/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { obstaclesIn } from '../../../../../test/support/adoption-rules.ts';
import { kubernetesOrSkip, KubernetesServer } from '../../../../../test/support/kubernetes-server.ts';
import type { StoredObject } from './stamped-object.ts';
import { type KubernetesUnderTest, kubernetesUnderTest } from './testing/kubernetes-stores.ts';

const programs = kubernetesOrSkip();

(programs === null ? describe.skip : describe)('a mirror to Secrets of Kubernetes', () => {
  let server: KubernetesServer;
  let store: KubernetesUnderTest;
  let harness: StoreHarness;

  beforeAll(async () => {
    server = await KubernetesServer.start(programs!, { controllers: null });
  });
  afterAll(async () => server?.stop());
  beforeEach(async () => {
    store = await kubernetesUnderTest(server, 'secret');
    harness = new StoreHarness(store.open);
    harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
  });
  afterEach(async () => {
    await harness.close();
    await store.close();
  });

  const deliver = async (environment: string, variables: Readonly<Record<string, string>>) => {
    harness.cluster.write(environment, variables);
    await harness.settled();
  };
  const secret = () => server.call<StoredObject>('GET', store.pathOf('shop'));

  test('variables that another program adds to a Secret survive writes, removals and the withdrawal', async () => {
    await harness.startLeader();
    await deliver('shop', { A: '1', B: '1' });
    await store.changeExternally('shop', { THEIRS: 'x' });
    await deliver('shop', { A: '2' });
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '2', THEIRS: 'x' } });
    harness.cluster.remove('shop');
    await harness.settled();
    expect(await store.contents(['shop'])).toEqual({ shop: { THEIRS: 'x' } });
    expect((await secret())?.metadata.annotations).toBeUndefined();
  });

  test('a variable that another program adds right before the deletion of a Secret survives', async () => {
    await harness.startLeader();
    await deliver('shop', { A: '1' });
    let isAdded = false;
    harness.fault = async (_number, send) => {
      if (!isAdded) await store.changeExternally('shop', { THEIRS: 'x' });
      isAdded = true;
      return send();
    };
    harness.cluster.remove('shop');
    await harness.settled();
    expect(await store.contents(['shop'])).toEqual({ shop: { THEIRS: 'x' } });
  });

  test('a variable that another program added is not replaced, and the others are delivered', async () => {
    const worker = await harness.startLeader();
    await deliver('shop', { A: '1' });
    await store.changeExternally('shop', { B: 'theirs' });
    await deliver('shop', { A: '2', B: 'ours' });
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '2', B: 'theirs' } });
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('another program added B to the Secret');
    const { writes } = harness;
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
    await server.call('PATCH', store.pathOf('shop'), { data: { B: null } }, 'application/merge-patch+json');
    await harness.advance(1_500_000);
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '2', B: 'ours' } });
  });

  test('a variable that was removed after the mirror adopted the Secret disappears there', async () => {
    await store.changeExternally('shop', { A: '1', B: '1' });
    await harness.startLeader();
    await deliver('shop', { A: '1', B: '1' });
    await deliver('shop', { A: '1' });
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '1' } });
  });

  test('a variable that another program added with the same value survives its removal here and the withdrawal', async () => {
    await harness.startLeader();
    await deliver('shop', { A: '1' });
    await store.changeExternally('shop', { LOG_LEVEL: 'info' });
    await deliver('shop', { A: '1', LOG_LEVEL: 'info' });
    expect(harness.events.at(-1)?.status.state).toBe('SYNCED');
    await deliver('shop', { A: '2' });
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '2', LOG_LEVEL: 'info' } });
    await deliver('shop', { A: '2', LOG_LEVEL: 'info' });
    harness.cluster.remove('shop');
    await harness.settled();
    expect(await store.contents(['shop'])).toEqual({ shop: { LOG_LEVEL: 'info' } });
    expect((await secret())?.metadata.annotations).toBeUndefined();
  });

  test('a Secret that another program creates right before the mirror does is not changed', async () => {
    await harness.startLeader();
    let isCreated = false;
    harness.fault = async (_number, send) => {
      if (!isCreated) await store.changeExternally('shop', { THEIRS: 'x' });
      isCreated = true;
      return send();
    };
    await deliver('shop', { A: '1' });
    expect(await store.contents(['shop'])).toEqual({ shop: { THEIRS: 'x' } });
    expect((await secret())?.metadata.annotations).toBeUndefined();
  });

  test('two environments with the same name in Kubernetes do not replace each other', async () => {
    const worker = await harness.startLeader();
    await deliver('shop/eu', { A: '1' });
    await deliver('shop-eu', { A: '2' });
    expect(await store.contents(['shop-eu'])).toEqual({ 'shop-eu': { A: '1' } });
    expect(worker.status(1, 'shop-eu', null)?.status.reason).toContain('environment shop/eu has the same name at the target');
  });

  test('1 MiB of values is delivered, and a larger environment is refused before a call', async () => {
    const worker = await harness.startLeader();
    const largest = 'x'.repeat(1_048_575);
    await deliver('shop', { A: largest, B: 'y' });
    expect((await store.contents(['shop']))['shop']?.['A']).toHaveLength(largest.length);
    const { writes } = harness;
    await deliver('shop', { A: largest, B: 'yz' });
    expect(harness.writes).toBe(writes);
    expect(worker.status(1, 'shop', null)?.status.reason).toContain(
      'the values have 1048577 bytes, and Kubernetes accepts 1048576',
    );
  });

  test('a ConfigMap never receives a secret variable, and the status names the variable', async () => {
    harness.define(store.definitionWith({ object: 'config-map' }, 'blob'));
    const worker = await harness.startLeader();
    await deliver('shop', { A: '1' });
    expect(harness.writes).toBe(0);
    expect(worker.status(1, 'shop', null)?.status.variables).toMatchObject([{ variable: 'A', state: 'BLOCKED_BY_POLICY' }]);
  });

  const create = (name: string, metadata: object, more: object = {}) =>
    server.call<StoredObject>('POST', `/api/v1/namespaces/${store.namespace}/secrets`, {
      metadata: { name, ...metadata },
      data: { A: btoa('1') },
      ...more,
    });

  test('a list names the manager or the problem of each Secret', async () => {
    const { uid } = (await create('plain', {}))!.metadata;
    await create('owned', { ownerReferences: [{ apiVersion: 'v1', kind: 'Secret', name: 'plain', uid, controller: true }] });
    await create('chart', { labels: { 'app.kubernetes.io/managed-by': 'Helm' } });
    await create('release', {}, { type: 'helm.sh/release.v1' });
    await create('certificate', { annotations: { 'cert-manager.io/certificate-name': 'shop' } });
    await create('fixed', {}, { immutable: true });
    await create('binary', {}, { data: { A: '/w==' } });
    expect(await obstaclesIn(store)).toEqual({
      plain: null,
      owned: 'the Secret plain',
      chart: 'Helm',
      release: 'Helm',
      certificate: 'cert-manager',
      fixed: 'is immutable',
      binary: expect.stringContaining('binary data'),
    });
    expect(await obstaclesIn(store, { environment: 'fixed', withValues: false })).toEqual({ fixed: 'is immutable' });
  });

  test('the label of Helm survives a write and the release', async () => {
    await create('shop', {});
    await harness.startLeader();
    await deliver('shop', { A: '1' });
    const labels = { 'app.kubernetes.io/managed-by': 'Helm' };
    await server.call('PATCH', store.pathOf('shop'), { metadata: { labels } }, 'application/merge-patch+json');
    await deliver('shop', { A: '2' });
    harness.cluster.undefine(1);
    await harness.settled();
    expect([(await secret())?.metadata.labels, await store.contents(['shop'])]).toEqual([labels, { shop: { A: '2' } }]);
  });

  test.each([
    ['immutable', { immutable: true }, 'it is immutable'],
    ['binary', { data: { A: '/w==' } }, 'has no owner'],
  ])('the status says why an existing Secret that is %s gets no new value', async (_kind, more, reason) => {
    await create('shop', {}, more);
    const worker = await harness.startLeader();
    for (const A of ['1', '2']) await deliver('shop', { A });
    expect(worker.status(1, 'shop', null)?.status.reason).toContain(reason);
  });

  test('binary data of another program survives the deletion of the environment in a ConfigMap', async () => {
    const path = `/api/v1/namespaces/${store.namespace}/configmaps/shop`;
    harness.define({ ...store.definitionWith({ object: 'config-map' }, 'blob'), deleteShareMaxPercent: 100 });
    harness.cluster.plainNames.add('A');
    await harness.startLeader();
    await deliver('shop', { A: '1' });
    await server.call('PATCH', path, { binaryData: { logo: '/w==' } }, 'application/merge-patch+json');
    harness.cluster.remove('shop');
    await harness.settled();
    const left = await server.call<StoredObject>('GET', path);
    expect([left?.data, left?.binaryData]).toEqual([undefined, { logo: '/w==' }]);
  });

  test('a missing namespace is named in the status', async () => {
    harness.define(store.definitionWith({ namespace: 'no-such-namespace' }, 'blob'));
    const worker = await harness.startLeader();
    await deliver('shop', { A: '1' });
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('the namespace no-such-namespace does not exist');
  });
});
