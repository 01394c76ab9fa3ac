import type { OpenProvider } from '@env-cli/outbox';
import { StoreHarness } from '@env-cli/provider-common/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { DockerEngine, dockerOrSkip } from '../../../../../test/support/docker-engine.ts';
import { type DockerUnderTest, dockerUnderTest } from './testing/docker-stores.ts';
import { monitorMsOf, type TestService, TestServices } from './testing/test-services.ts';

const root = dockerOrSkip();

(root === null ? describe.skip : describe)('rollouts of a mirror to Docker Swarm', () => {
  let engine: DockerEngine;
  let store: DockerUnderTest;
  let services: TestServices;
  let harness: StoreHarness;
  /** Whether each check of the mirror waits until the engine updates no service. The test clock stops during calls. */
  let waitsForEngine: boolean;

  beforeAll(async () => {
    engine = await DockerEngine.start(root!);
    services = new TestServices(engine);
  });
  afterAll(async () => engine?.stop());
  beforeEach(() => {
    waitsForEngine = true;
    store = dockerUnderTest(engine, 'secret', 'per-variable', { update_services: 'on', restart_interval_ms: '0' });
    const open: OpenProvider = (definition, context) => {
      const provider = store.open(definition, context);
      return {
        ...provider,
        read: async (environment, keys, calls) => {
          await calls.read(async () => (waitsForEngine ? services.settled() : undefined));
          return provider.read(environment, keys, calls);
        },
      };
    };
    harness = new StoreHarness(open);
    harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
  });
  afterEach(async () => {
    await harness.close();
    await services.remove();
    await store.close();
  });

  const deliver = async (variables: Readonly<Record<string, string>>) => {
    harness.cluster.write('shop', variables);
    await harness.settled();
  };
  /** Delivers variables, and ends the leader after a write call. Returns false if the delivery needed no such call. */
  const deliverWithFailure = async (variables: Readonly<Record<string, string>>, call: number) => {
    const last = harness.writes + call;
    let hasDied = false;
    harness.fault = async (number, send) => {
      const result = await send();
      if (number !== last) return result;
      hasDied = true;
      harness.kill();
      return result;
    };
    harness.cluster.write('shop', variables);
    await harness.until(() => hasDied || harness.cluster.dueOf(1).length === 0);
    harness.fault = (_number, send) => send();
    if (hasDied) await harness.startLeader();
    await harness.settled();
    return hasDied;
  };
  /** Creates a service that reads variables of the environment `shop`. */
  const create = async (name: string, variables: readonly string[], options: Omit<TestService, 'secrets'> = {}) => {
    const objects = await store.objects();
    const used = variables.map((variable) => [
      variable,
      objects.findLast(({ labels }) => labels['env-cli.variable'] === variable)!,
    ]);
    await services.create(name, { secrets: Object.fromEntries(used), ...options });
  };
  /** The names of all objects without the prefix. */
  const names = async () => (await store.objects()).map(({ name }) => name.slice(store.prefix.length)).toSorted();

  test('services get new secrets one after the other, and the status names their revisions', async () => {
    await harness.startLeader();
    await deliver({ A: '1', B: '1', C: '1' });
    await create('web', ['A', 'B']);
    await create('api', ['A']);
    await create('other', ['C']);
    const first = harness.cluster.revision;
    await deliver({ A: '2', B: '2', C: '1' });
    const { revision } = harness.cluster;
    // Two variables changed, and each task was replaced once.
    expect(await services.started('web')).toEqual(['11', '22']);
    expect(await services.started('api')).toEqual(['1', '2']);
    expect(await services.started('other')).toEqual(['1']);
    expect(await names()).toEqual([`shop--a-r${revision}`, `shop--b-r${revision}`, `shop--c-r${first}`]);
    expect(harness.events.at(-1)?.status).toMatchObject({
      state: 'SYNCED',
      reason: `service/api runs revision ${revision}, service/other runs revision ${first}, service/web runs revision ${revision}`,
    });
    const { Spec } = await services.get('web');
    expect(Spec).toMatchObject({ Labels: { team: 'shop' }, TaskTemplate: { ContainerSpec: { Env: ['THEIRS=stays'] } } });
    expect(Object.keys(Spec.Labels ?? {}).toSorted()).toEqual(['env-cli.updated', 'team']);

    const { writes } = harness;
    await deliver({ A: '2', B: '2', C: '1' });
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
  });

  test.each(['pause', 'rollback'] as const)(
    'with the failure action %s, a failed update is rolled back, and no other service is updated',
    async (failureAction) => {
      const worker = await harness.startLeader();
      await deliver({ A: '1' });
      await create('api', ['A'], { failureAction, updates: 'both' });
      await create('web', ['A'], { failureAction });
      const { revision } = harness.cluster;
      await deliver({ A: 'broken' });
      await services.untilRunning('api', '1');
      expect(await services.started('api')).toContain('broken');
      expect(await services.started('web')).toEqual(['1']);
      const status = worker.status(1, 'shop', null)?.status;
      expect(status?.state).toBe('TARGET_ERROR');
      expect(status?.reason).toContain(
        `service/api did not become healthy with revision ${revision + 1} and was rolled back, so no other service is updated ` +
          `(service/api runs revision ${revision}, service/web runs revision ${revision})`,
      );

      const { writes } = harness;
      await harness.advance(1_500_000);
      expect(harness.writes).toBe(writes);
      await deliver({ A: '3' });
      await services.untilRunning('api', '3');
      await services.untilRunning('web', '3');
      expect(await names()).toEqual([`shop--a-r${revision + 2}`]);
    },
  );

  test('after the leader fails at any write call of a rollout, the next leader completes it without a second restart', async () => {
    await harness.startLeader();
    await deliver({ A: '0' });
    await create('api', ['A']);
    await create('web', ['A']);
    // Each round ends the leader one call later, until a round needs no further call.
    let hasDied = true;
    for (let round = 1; hasDied; round++) {
      hasDied = await deliverWithFailure({ A: `${round}` }, round);
      const all = Array.from({ length: round + 1 }, (_, i) => `${i}`);
      expect([await services.started('api'), await services.started('web')]).toEqual([all, all]);
      expect(await names()).toEqual([`shop--a-r${harness.cluster.revision}`]);
    }
  });

  test('after the leader fails at any write call of a rollback, the next leader completes it', async () => {
    await harness.startLeader();
    await deliver({ A: '0' });
    await create('web', ['A'], { updates: 'failure' });
    let hasDied = true;
    for (let round = 1; hasDied; round++) {
      hasDied = await deliverWithFailure({ A: `broken ${round}` }, round);
      await services.untilRunning('web', '0');
      expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
      // The service uses the first secret, and the mirror keeps the newest one.
      expect(await names()).toHaveLength(2);
    }
  });

  test('an update that takes longer than the timeout is rolled back', async () => {
    harness.define(store.definitionWith({ rollout_timeout_ms: '1500' }, 'per-variable'));
    const worker = await harness.startLeader();
    await deliver({ A: '1' });
    await create('web', ['A'], { healthcheck: '! busybox grep -q hanging /run/secrets/*' });
    waitsForEngine = false;
    await deliver({ A: 'hanging' });
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('service/web did not become healthy with revision');
    await services.untilRunning('web', '1');
  });

  test('with the policy leave, the new secret stays, and no other service is updated', async () => {
    harness.define(store.definitionWith({ on_failure: 'leave' }, 'per-variable'));
    const worker = await harness.startLeader();
    await deliver({ A: '1' });
    await create('api', ['A'], { updates: 'both' });
    await create('web', ['A']);
    await deliver({ A: 'broken' });
    const { revision } = harness.cluster;
    expect(worker.status(1, 'shop', null)?.status.reason).toContain(
      `service/api did not become healthy with revision ${revision}, so no other service is updated`,
    );
    expect((await services.get('api')).UpdateStatus?.State).toBe('paused');
    expect(await services.started('web')).toEqual(['1']);
    await deliver({ A: '2' });
    await services.untilRunning('api', '2');
    await services.untilRunning('web', '2');
  });

  test('a service that another program breaks does not make the environment fail', async () => {
    await harness.startLeader();
    await deliver({ A: '1' });
    await create('web', ['A']);
    await deliver({ A: '2' });
    await services.change('web', (spec) => {
      spec.TaskTemplate.ContainerSpec.Command = ['/bin/busybox', 'false'];
      spec.UpdateConfig.Monitor = monitorMsOf.failure * 1e6;
    });
    await services.untilState('web', 'paused');
    const { writes } = harness;
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('a service that was updated recently is updated again only after the interval, with the newest secret', async () => {
    harness.define(store.definitionWith({ restart_interval_ms: '3600000' }, 'per-variable'));
    const worker = await harness.startLeader();
    await deliver({ A: '1' });
    await create('web', ['A']);
    await deliver({ A: '2' });
    harness.cluster.write('shop', { A: '3' });
    await harness.until(() => (worker.status(1, 'shop', 'deliver')?.nextAttemptInMs ?? 0) > 3_500_000);
    // A newer revision does not wait for the update.
    harness.cluster.write('shop', { A: '4' });
    await harness.until(() => harness.events.at(-1)?.revision === harness.cluster.revision);
    expect(await store.contents(['shop'])).toEqual({ shop: { A: '4' } });
    expect(await services.started('web')).toEqual(['1', '2']);
  });

  test('a finished job keeps its secret, and does not run again', async () => {
    await harness.startLeader();
    await deliver({ A: '1' });
    await create('job', ['A'], { mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } } });
    await deliver({ A: '2' });
    expect(await services.started('job')).toEqual(['1']);
    expect(harness.events.at(-1)?.status.state).toBe('SYNCED');
    expect(await names()).toHaveLength(2);
    const { writes } = harness;
    await harness.advance(1_500_000);
    expect(harness.writes).toBe(writes);
  });

  test('without updates of services, an old secret is deleted when no service needs it, also for a rollback', async () => {
    harness.define(store.definitionWith({ update_services: 'off' }, 'per-variable'));
    await harness.startLeader();
    await deliver({ A: '1' });
    await create('web', ['A']);
    const first = harness.cluster.revision;
    await deliver({ A: '2' });
    expect(await services.started('web')).toEqual(['1']);
    const both = [`shop--a-r${first}`, `shop--a-r${first + 1}`];
    expect(await names()).toEqual(both);
    expect(harness.events.at(-1)?.status).toMatchObject({ state: 'SYNCED', reason: `service/web runs revision ${first}` });
    const newest = (await store.objects()).at(-1)!;
    await services.change('web', (spec) => {
      Object.assign(spec.TaskTemplate.ContainerSpec.Secrets[0], { SecretID: newest.id, SecretName: newest.name });
    });
    await harness.advance(1_500_000);
    expect(await names()).toEqual(both);
    await services.change('web', (spec) => (spec.Labels.team = 'other'));
    await harness.advance(1_500_000);
    expect(await names()).toEqual([`shop--a-r${first + 1}`]);
  });

  test('a removed variable stays while a service uses its secret, and the status names the service', async () => {
    const worker = await harness.startLeader();
    await deliver({ A: '1', B: '1' });
    await create('web', ['A']);
    await deliver({ B: '1' });
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('service/web uses the secret');
    expect(await services.started('web')).toEqual(['1']);
    await services.remove();
    await harness.advance(1_500_000);
    expect(await store.contents(['shop'])).toEqual({ shop: { B: '1' } });
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });
});
