import type { WorkloadManifest } from '@env-cli/delivering';
import type { OpenProvider } from '@env-cli/outbox';
import { StoreHarness } from '@env-cli/provider-common/testing';
import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { kubernetesOrSkip, KubernetesServer } from '../../../../../test/support/kubernetes-server.ts';
import type { ObjectMetadata } from './stamped-object.ts';
import { healthOf } from './workload-health.ts';
import { FakeKubelet } from './testing/fake-kubelet.ts';
import { type KubernetesUnderTest, kubernetesUnderTest } from './testing/kubernetes-stores.ts';

const programs = kubernetesOrSkip();
type Resource = 'deployments' | 'statefulsets';

(programs === null ? describe.skip : describe)('rollouts of a mirror to Kubernetes', () => {
  let server: KubernetesServer;
  let store: KubernetesUnderTest;
  let kubelet: FakeKubelet;
  let harness: StoreHarness;
  /** The workloads of the test. */
  let created: (readonly [Resource, string])[];
  /** The deadline of Deployments. Tests of failures shorten it, but leave enough time for healthy pods. */
  let progressDeadlineSeconds: number;

  beforeAll(async () => {
    server = await KubernetesServer.start(programs!);
  });
  afterAll(async () => server?.stop());
  beforeEach(async () => {
    progressDeadlineSeconds = 600;
    created = [];
    store = await kubernetesUnderTest(server, 'secret', { restart: 'on', restart_interval_ms: '0' });
    kubelet = new FakeKubelet(server, store.namespace, async () => (await store.contents(['shop']))['shop'] ?? null);
    // Pods start before each check of the mirror.
    const open: OpenProvider = (definition, context) => {
      const provider = store.open(definition, context);
      const read = provider.read.bind(provider);
      return Object.assign(provider, {
        read: async (...[environment, keys, calls]: Parameters<typeof read>) => {
          await calls.read(() => kubelet.startPods());
          return read(environment, keys, calls);
        },
      });
    };
    harness = new StoreHarness(open);
    harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
  });
  afterEach(async () => {
    await harness.close();
    await store.close();
  });

  const deliver = async (variables: Readonly<Record<string, string>>) => {
    harness.cluster.write('shop', variables);
    await harness.settled();
  };
  /** Delivers the first content. Waits for all pods, because one that starts later would read later content. */
  const deliverFirst = async (variables: Readonly<Record<string, string>>) => {
    await deliver(variables);
    await kubelet.untilRunning(Object.fromEntries(created.map(([, name]) => [name, 2])));
    // The status of a workload follows its pods, and the mirror restarts healthy workloads first.
    for (const workload of created)
      await until(
        async () => healthOf((await server.call<WorkloadManifest>('GET', pathOf(...workload)))!).state === 'healthy',
        60_000,
      );
  };
  const pathOf = (resource: Resource, name: string) => `/apis/apps/v1/namespaces/${store.namespace}/${resource}/${name}`;
  const patch = (path: string, spec: object): Promise<unknown> =>
    server.call('PATCH', path, { spec }, 'application/merge-patch+json');
  /** Number of pod templates that a workload had. A restart creates one. */
  const templatesOf = async (resource: Resource, name: string) => {
    const found = await server.call<{ readonly metadata: ObjectMetadata & { readonly generation: number } }>(
      'GET',
      pathOf(resource, name),
    );
    const { annotations, generation } = found!.metadata;
    return resource === 'deployments' ? Number(annotations?.['deployment.kubernetes.io/revision']) : generation;
  };
  /** Creates a workload with two pods. */
  const create = async (resource: Resource, name: string, annotations: object = { 'env-cli.io/restart-on-change': 'shop' }) => {
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { containers: [{ name, image: 'none' }] } };
    const own = resource === 'deployments' ? { progressDeadlineSeconds } : { serviceName: name };
    const spec = { replicas: 2, selector: { matchLabels: labels }, template, ...own };
    await server.call('POST', pathOf(resource, '').slice(0, -1), { metadata: { name, annotations }, spec });
    created.push([resource, name]);
  };

  test('workloads that ask for it restart after a change, and the status names their revisions', async () => {
    const worker = await harness.startLeader();
    await deliver({ A: '1' });
    await create('deployments', 'web');
    await create('statefulsets', 'queue', { 'env-cli.io/restart-on-change': 'other, shop' });
    await create('deployments', 'other', {});
    await kubelet.untilRunning({ web: 2, queue: 2, other: 2 });
    await deliver({ A: '2' });
    const { revision } = harness.cluster;
    await kubelet.startPods();
    expect(await kubelet.running()).toMatchObject({ web: [{ A: '2' }, { A: '2' }], queue: [{ A: '2' }, { A: '2' }] });
    const restarted = [...kubelet.started.values()].filter(({ variables }) => variables['A'] === '2');
    // Workloads restart one after the other. Which one is first depends on when their first pods became ready.
    const order = restarted.map(({ workload }) => workload);
    expect(order.toSorted()).toEqual(['queue', 'queue', 'web', 'web']);
    expect(order[0]).toBe(order[1]);
    expect(await templatesOf('deployments', 'other')).toBe(1);
    expect(harness.events.at(-1)?.status).toMatchObject({
      state: 'SYNCED',
      reason: `deployment/web runs revision ${revision}, statefulset/queue runs revision ${revision}`,
    });
    expect(worker.status(1, 'shop', null)).toBeNull();

    const { writes } = harness;
    await deliver({ A: '2' });
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
    expect(await Promise.all([templatesOf('deployments', 'web'), templatesOf('statefulsets', 'queue')])).toEqual([2, 2]);
  });

  test('a paused Deployment and the pods below a partition do not delay a rollout, and the status names them', async () => {
    await create('deployments', 'api');
    await create('statefulsets', 'queue');
    await harness.startLeader();
    await deliverFirst({ A: '1' });
    await patch(pathOf('deployments', 'api'), { paused: true });
    await patch(pathOf('statefulsets', 'queue'), { updateStrategy: { rollingUpdate: { partition: 1 } } });
    await deliver({ A: '2' });
    const { api, queue } = await kubelet.running();
    expect([api, queue?.map((pod) => pod['A']).toSorted()]).toEqual([
      [{ A: '1' }, { A: '1' }],
      ['1', '2'],
    ]);
    expect(harness.events.at(-1)?.status).toMatchObject({
      state: 'SYNCED',
      reason: expect.stringMatching(/^deployment.api .*it is paused.* statefulset.queue .*below the partition 1/),
    });
  });

  test('a new leader continues a rollout and starts no second one', async () => {
    await create('deployments', 'api');
    await create('deployments', 'web');
    await harness.startLeader();
    await deliverFirst({ A: '1' });
    harness.cluster.write('shop', { A: '2' });
    await harness.until(() => harness.events.at(-1)?.status.reason.includes('starts with') === true);
    harness.kill();
    await harness.startLeader();
    await harness.settled();
    expect(await kubelet.running()).toEqual({ api: [{ A: '2' }, { A: '2' }], web: [{ A: '2' }, { A: '2' }] });
    expect(await Promise.all([templatesOf('deployments', 'api'), templatesOf('deployments', 'web')])).toEqual([2, 2]);
  });

  test('after the leader fails at any write call of a rollout, the next leader completes it without a second restart', async () => {
    await create('deployments', 'api');
    await create('deployments', 'web');
    await harness.startLeader();
    await deliverFirst({ A: '0' });
    // Each round ends the leader one call later, until a round needs no further call.
    let hasDied = true;
    for (let round = 1; hasDied; round++) {
      hasDied = false;
      const last = harness.writes + round;
      harness.fault = async (number, send) => {
        const result = await send();
        if (number !== last) return result;
        hasDied = true;
        harness.kill();
        return result;
      };
      harness.cluster.write('shop', { A: `${round}` });
      await harness.until(() => hasDied || harness.cluster.dueOf(1).length === 0);
      harness.fault = (_number, send) => send();
      if (hasDied) await harness.startLeader();
      await harness.settled();
      const pod = { A: `${round}` };
      expect(await kubelet.running()).toEqual({ api: [pod, pod], web: [pod, pod] });
      expect(await Promise.all([templatesOf('deployments', 'api'), templatesOf('deployments', 'web')])).toEqual([
        round + 1,
        round + 1,
      ]);
    }
    expect(await server.call('GET', `${store.pathOf('shop')}.previous`)).toBeNull();
  });

  test('a rollout that fails is rolled back, and no other workload restarts', async () => {
    progressDeadlineSeconds = 3;
    await create('deployments', 'api');
    await create('deployments', 'web');
    const worker = await harness.startLeader();
    await deliverFirst({ A: '1' });
    const { revision } = harness.cluster;
    await deliver({ A: '2', BROKEN: 'yes' });
    await kubelet.startPods();
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '1' } });
    expect(await kubelet.running()).toEqual({ api: [{ A: '1' }, { A: '1' }], web: [{ A: '1' }, { A: '1' }] });
    expect(await templatesOf('deployments', 'web')).toBe(1);
    expect(worker.status(1, 'shop', null)?.status).toMatchObject({
      state: 'TARGET_ERROR',
      reason: expect.stringContaining(
        `deployment/api did not become healthy with revision ${revision + 1}, and the mirror restored revision ${revision}`,
      ),
    });
    // No copy of a secret stays.
    expect(await server.call('GET', `${store.pathOf('shop')}.previous`)).toBeNull();

    const { writes } = harness;
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
    await deliver({ A: '3' });
    expect(await kubelet.running()).toEqual({ api: [{ A: '3' }, { A: '3' }], web: [{ A: '3' }, { A: '3' }] });
  });

  test('after the leader fails at any write call of a rollback, the next leader completes it', async () => {
    progressDeadlineSeconds = 3;
    await create('deployments', 'web');
    await harness.startLeader();
    await deliverFirst({ A: '0' });
    let hasDied = true;
    for (let round = 1; hasDied; round++) {
      hasDied = false;
      const last = harness.writes + round;
      harness.fault = async (number, send) => {
        const result = await send();
        if (number === last) {
          hasDied = true;
          harness.kill();
        }
        return result;
      };
      harness.cluster.write('shop', { BROKEN: `${round}` });
      await harness.until(() => hasDied || harness.cluster.dueOf(1).length === 0);
      harness.fault = (_number, send) => send();
      if (hasDied) await harness.startLeader();
      await harness.settled();
      expect(await store.contents(['shop'])).toEqual({ shop: { A: '0' } });
      expect(await kubelet.running()).toEqual({ web: [{ A: '0' }, { A: '0' }] });
      expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
      expect(await server.call('GET', `${store.pathOf('shop')}.previous`)).toBeNull();
    }
  }, 180_000);

  test.each([
    ['stays', { shop: { BROKEN: 'yes' } }],
    ['is removed', {}],
  ])(
    'after restarts were switched off during a rollout, no copy of a secret stays if the environment %s',
    async (title, left) => {
      await create('deployments', 'web');
      await harness.startLeader();
      await deliverFirst({ A: '1' });
      harness.cluster.write('shop', { BROKEN: 'yes' });
      const { revision } = harness.cluster;
      await harness.until(() => harness.events.at(-1)?.status.reason.includes(`starts with revision ${revision}`) === true);
      harness.kill();
      expect(await store.contents(['shop.previous'])).toEqual({ 'shop.previous': { A: '1' } });
      harness.define({ ...store.definitionWith({ restart: 'off' }, 'blob'), deleteShareMaxPercent: 100 });
      if (title === 'is removed') harness.cluster.remove('shop');
      await harness.startLeader();
      await harness.settled();
      expect(await store.contents(['shop', 'shop.previous'])).toEqual(left);
    },
  );

  test('a workload that another program breaks does not make the environment fail', async () => {
    progressDeadlineSeconds = 3;
    await create('deployments', 'web');
    await harness.startLeader();
    await deliverFirst({ A: '1' });
    await deliver({ A: '2' });
    const template = { spec: { containers: [{ name: 'web', image: 'broken' }] } };
    await server.call('PATCH', pathOf('deployments', 'web'), { spec: { template } }, 'application/merge-patch+json');
    const isLate = async () => {
      await kubelet.startPods();
      const found = await server.call<WorkloadManifest>('GET', pathOf('deployments', 'web'));
      return healthOf(found!).state === 'failed';
    };
    while (!(await isLate()));
    const { writes } = harness;
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('a workload that restarted recently restarts again only after the interval, with the newest content', async () => {
    harness.define(store.definitionWith({ restart_interval_ms: '3600000' }, 'blob'));
    await create('deployments', 'web');
    const worker = await harness.startLeader();
    await deliverFirst({ A: '1' });
    await deliver({ A: '2' });
    harness.cluster.write('shop', { A: '3' });
    await harness.until(() => worker.status(1, 'shop', 'deliver')?.status.state === 'PENDING');
    expect(await templatesOf('deployments', 'web')).toBe(2);
    expect(worker.status(1, 'shop', 'deliver')?.nextAttemptInMs).toBeGreaterThan(3_500_000);
    // A newer revision does not wait for the restart.
    harness.cluster.write('shop', { A: '4' });
    await harness.until(() => harness.events.at(-1)?.revision === harness.cluster.revision);
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '4' } });
    expect(await templatesOf('deployments', 'web')).toBe(2);
  });

  test('an object of another program with the name of a rollback copy stays, and the rollout succeeds', async () => {
    await create('deployments', 'web');
    await harness.startLeader();
    await deliverFirst({ A: '1' });
    await store.changeExternally('shop.previous', { THEIRS: 'x' });
    await deliver({ A: '2' });
    expect(await store.contents(['shop', 'shop.previous'])).toEqual({ shop: { A: '2' }, 'shop.previous': { THEIRS: 'x' } });
    expect(harness.events.at(-1)?.status.state).toBe('SYNCED');
  });

  test('with the policy leave, the new content stays and the rollout stops', async () => {
    progressDeadlineSeconds = 3;
    harness.define(store.definitionWith({ on_failure: 'leave' }, 'blob'));
    await create('deployments', 'api');
    await create('deployments', 'web');
    const worker = await harness.startLeader();
    await deliverFirst({ A: '1' });
    await deliver({ BROKEN: 'yes' });
    expect(await store.contents(['shop'])).toEqual({ shop: { BROKEN: 'yes' } });
    expect(await templatesOf('deployments', 'web')).toBe(1);
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('deployment/api does not become healthy with revision');
  });
});
