/** Tests mirrors to AWS ECS with an emulator, behind a proxy that causes faults. */
import { CreateServiceCommand, DeleteServiceCommand } from '@aws-sdk/client-ecs';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../../../../../test/support/aws-emulators.ts';
import type { AwsTestEndpoint } from './testing/aws-stores.ts';
import { RawServices } from './testing/ecs-services.ts';
import { FaultyProxy } from './testing/faulty-proxy.ts';
import { denial, manualPolicy } from './testing/policy.ts';
import { WorkloadHarness } from './testing/workload-harness.ts';

const ministack = emulatorOrSkip('ministack');
const secret = 's3cret-of-this-test';
/** What ECS reports after a rollback by the circuit breaker. The emulator reports no deployments. */
const undone = {
  createdAt: 9_999,
  status: 'ROLLBACK_SUCCESSFUL',
  targetServiceRevisionArn: 'arn:aws:ecs:eu-west-1:000000000000:service-revision/default/shop/1',
};

(ministack === null ? describe.skip : describe)('services (ministack)', () => {
  let emulator: RunningEmulator;
  let proxy: FaultyProxy;
  let place: AwsTestEndpoint;
  let services: RawServices;
  let harness: WorkloadHarness;

  beforeAll(async () => {
    emulator = await RunningEmulator.start(ministack!);
    proxy = await FaultyProxy.before(emulator.port);
    place = { account: emulator.account, region: 'eu-west-1', endpoint: proxy.endpoint };
  });
  afterAll(async () => {
    await proxy.close();
    await emulator.stop();
  });
  beforeEach(() => {
    proxy.policy = manualPolicy({ '/prod/': '/default/' });
    proxy.reset();
    services = new RawServices({ ...place, endpoint: emulator.endpoint });
  });
  afterEach(async () => {
    await harness.close();
    await services.close();
  });

  const start = async (options: Readonly<Record<string, string>> = {}) => {
    harness = new WorkloadHarness('aws-ecs', place, options);
    await harness.startLeader();
  };

  test('a list skips and names services that have no task definition or are denied', async () => {
    await services.create('shop');
    await services.create('denied');
    await services.client.send(new CreateServiceCommand({ serviceName: 'external', deploymentController: { type: 'EXTERNAL' } }));
    proxy.policy = [...proxy.policy!, denial('ecs:*', '*/denied')];
    await start();
    for (const name of ['shop', 'external']) harness.cluster.write(name, { A: '1' });
    await harness.settled();
    expect(harness.output()).toContain('use a service with the controller ECS');
    expect(await harness.obstacles()).toEqual({
      shop: null,
      denied: expect.stringContaining('AccessDeniedException'),
      external: expect.stringContaining('the deployment controller EXTERNAL'),
    });
    await services.client.send(new DeleteServiceCommand({ service: 'external', force: true }));
  });

  test('the policy of the manual allows only services with the roles that it names', async () => {
    const roles = 'arn:aws:iam::123456789012:role';
    await services.create('shop', {}, { taskRoleArn: `${roles}/shop-task`, executionRoleArn: `${roles}/shop-execution` });
    await services.create('mail', {}, { taskRoleArn: `${roles}/mail-task` });
    await start();
    for (const name of ['shop', 'mail']) harness.cluster.write(name, { A: '1' });
    await harness.settled();
    expect([await services.variables('shop'), await services.variables('mail')]).toEqual([{ A: '1' }, {}]);
    expect(proxy.denials).toMatchObject([{ action: 'iam:PassRole', resource: `${roles}/mail-task` }]);
  });

  test('a new task definition keeps all fields, tags, secrets and other containers', async () => {
    const container = { name: 'app', image: 'shop:1', memory: 128, essential: true, cpu: 10 };
    const sidecar = { name: 'proxy', image: 'proxy:1', memory: 64, environment: [{ name: 'MODE', value: 'strict' }] };
    const secrets = [{ name: 'TOKEN', valueFrom: 'arn:aws:ssm:eu-west-1:000000000000:parameter/token' }];
    const more = {
      requiresCompatibilities: ['FARGATE' as const],
      networkMode: 'awsvpc' as const,
      cpu: '256',
      memory: '512',
      volumes: [{ name: 'data' }],
      runtimePlatform: { cpuArchitecture: 'ARM64' as const },
    };
    const tags = [{ key: 'team', value: 'shop' }];
    await services.create('shop', {}, { ...more, tags, containerDefinitions: [{ ...container, secrets }, sidecar] });
    const before = await services.definition('shop');
    await start({ container: 'app' });
    harness.cluster.write('shop', { DB_URL: 'postgres://db' });
    await harness.settled();
    const after = await services.definition('shop');
    const { containerDefinitions: containers, ...rest } = after.definition;
    expect(rest).toMatchObject({ ...more, family: 'shop' });
    expect(after.tags).toEqual([...tags, { key: 'env-cli:written', value: expect.any(String) }]);
    expect(containers![1]).toEqual(before.definition.containerDefinitions![1]);
    expect(containers![0]).toMatchObject({ ...container, secrets });
    expect(await services.variables('shop')).toEqual({ DB_URL: 'postgres://db' });
  });

  test('a reference to a secret counts as a variable of another owner', async () => {
    const secrets = [{ name: 'TOKEN', valueFrom: 'token' }];
    await services.create('shop', {}, { containerDefinitions: [{ name: 'app', image: 'shop:1', memory: 128, secrets }] });
    await start();
    harness.cluster.write('shop', { TOKEN: secret });
    await harness.settled();
    expect(harness.output()).toContain('the service already has TOKEN with other values');
    expect(harness.output()).not.toContain(secret);
    expect(proxy.operations('RegisterTaskDefinition')).toEqual([]);
  });

  test('a service with several containers needs the name of one', async () => {
    const containers = ['app', 'proxy'].map((name) => ({ name, image: 'shop:1', memory: 64 }));
    await services.create('shop', {}, { containerDefinitions: containers });
    await start();
    harness.cluster.write('shop', { DB_URL: '1' });
    await harness.settled();
    expect(harness.output()).toContain('shop has the containers app, proxy: name one of them in a mirror with --container');
  });

  test.each(['RegisterTaskDefinition', 'UpdateService'])(
    'a deployment of another program during %s is never lost',
    async (during) => {
      await services.create('shop', { PORT: '80' });
      await start();
      let theirs = '';
      const deploy = async () => {
        await services.set('shop', { PORT: '8080' });
        theirs = (await services.service('shop')).taskDefinition!;
      };
      proxy.fate = ({ operation }) => {
        if (operation !== during || theirs !== '') return { kind: 'pass' };
        // The emulator removes replaced deployments at once, and ECS when their tasks have stopped.
        const transform = (body: string) => {
          const found = JSON.parse(body);
          found.service?.deployments.push({ id: 'theirs', status: 'ACTIVE', taskDefinition: theirs });
          return JSON.stringify(found);
        };
        return { kind: 'rewrite', transform, until: deploy() };
      };
      harness.cluster.write('shop', { DB_URL: '1' });
      await harness.settled();
      expect(await services.variables('shop')).toEqual({ PORT: '8080', DB_URL: '1' });
    },
  );

  test('throttled calls and a lost response lead to the new variables', async () => {
    await services.create('shop');
    await start();
    const fates = [{ kind: 'throttle' }, { kind: 'cut-after' }] as const;
    let next = 0;
    proxy.fate = ({ operation }) => (operation === 'UpdateService' ? fates[next++] : null) ?? { kind: 'pass' };
    harness.cluster.write('shop', { DB_URL: '1' });
    await harness.settled();
    expect(await services.variables('shop')).toEqual({ DB_URL: '1' });
    expect(proxy.operations('UpdateService')).toHaveLength(2);
  });

  test('after a failed rollout the mirror restores the previous revision once, and never tries the failed one again', async () => {
    await services.create('shop', { PORT: '80' });
    await start();
    harness.cluster.write('shop', { TOKEN: 'good' });
    await harness.settled();
    proxy.fate = ({ operation }) =>
      operation === 'DescribeServices'
        ? {
            kind: 'rewrite',
            transform: (body) => {
              const found = JSON.parse(body);
              const [service] = found.services;
              if (proxy.operations('UpdateService').length !== 2) return body;
              service.deployments = [{ status: 'PRIMARY', rolloutState: 'FAILED', runningCount: 0 }];
              return JSON.stringify(found);
            },
          }
        : { kind: 'pass' };
    harness.cluster.write('shop', { TOKEN: secret });
    await harness.settled();
    await harness.advance(1_500_000);
    expect(await services.variables('shop')).toEqual({ PORT: '80', TOKEN: 'good' });
    expect(proxy.operations('UpdateService')).toHaveLength(3);
    expect(harness.output()).toContain('did not become healthy with revision 2, and the mirror restored revision 1');
    expect(harness.output()).not.toContain(secret);
  });

  test('a failed deployment of another program causes no rollback', async () => {
    await services.create('shop');
    await start();
    harness.cluster.write('shop', { TOKEN: 'good' });
    await harness.settled();
    await services.set('shop', { IMAGE_TAG: 'broken' });
    proxy.fate = ({ operation }) => ({
      kind: 'rewrite',
      transform: (body) => (operation === 'DescribeServices' ? body.replaceAll('"COMPLETED"', '"FAILED"') : body),
    });
    await harness.advance(1_500_000);
    expect(proxy.operations('DescribeServices').length).toBeGreaterThan(3);
    expect(proxy.operations('UpdateService')).toHaveLength(1);
  });

  test('a canary is not rolled back during the time in which ECS waits on purpose', async () => {
    await services.create('shop');
    await start({ rollout_timeout_ms: '1' });
    const deploymentConfiguration = { strategy: 'CANARY', canaryConfiguration: { canaryBakeTimeInMinutes: 60 } };
    const transform = (body: string): string => {
      const found = JSON.parse(body.replaceAll('"COMPLETED"', '"IN_PROGRESS"'));
      return JSON.stringify({ services: [{ ...found.services[0], deploymentConfiguration }] });
    };
    harness.cluster.write('shop', { TOKEN: 'first' });
    await harness.settled();
    proxy.fate = ({ operation }) =>
      operation === 'DescribeServices' && proxy.operations('UpdateService').length === 2
        ? { kind: 'rewrite', transform }
        : { kind: 'pass' };
    harness.cluster.write('shop', { TOKEN: 'second' });
    await harness.until(() => harness.events.filter(({ status }) => status.reason.includes('tasks run')).length >= 3);
    proxy.fate = () => ({ kind: 'pass' });
    await harness.settled();
    expect(await services.variables('shop')).toEqual({ TOKEN: 'second' });
    expect(proxy.operations('UpdateService')).toHaveLength(2);
  });

  const restarts = [
    // reason                                              delay of the deployment  writes
    ['a restart long after the write causes no rollback', 200_000, 1],
    ['a deployment soon after the write is the one of the mirror', 100_000, 2],
  ] as const;
  test.each(restarts)('%s', async (_why, delayMs, writes) => {
    await services.create('shop');
    // All checks after the first one are too late.
    await start({ rollout_timeout_ms: '1' });
    harness.cluster.write('shop', { TOKEN: 'good' });
    await harness.settled();
    const { definition } = await services.definition('shop');
    const createdAt = (definition.registeredAt!.getTime() + delayMs) / 1_000;
    proxy.fate = ({ operation }) => ({
      kind: 'rewrite',
      transform: (body) => {
        if (operation !== 'DescribeServices' || proxy.operations('UpdateService').length > 1) return body;
        const found = JSON.parse(body);
        const { taskDefinition } = found.services[0];
        found.services[0].deployments = [{ status: 'PRIMARY', taskDefinition, createdAt, rolloutState: 'IN_PROGRESS' }];
        return JSON.stringify(found);
      },
    });
    await harness.advance(1_500_000);
    expect(proxy.operations('UpdateService')).toHaveLength(writes);
    expect(await services.variables('shop')).toEqual(writes === 1 ? { TOKEN: 'good' } : {});
  });

  test.each(['rollback', 'leave'] as const)(
    'if the circuit breaker of ECS returns to the earlier tasks, the policy %s starts no series of failing rollouts',
    async (on_failure) => {
      await services.create('shop', { PORT: '80' });
      await start({ on_failure });
      harness.cluster.write('shop', { TOKEN: 'good' });
      await harness.settled();
      const good = (await services.service('shop')).taskDefinition!;
      let failed: string | null = null;
      proxy.fate = ({ operation, body }) => {
        const isBad = failed !== null && proxy.operations('UpdateService').length === 2;
        if (operation === 'UpdateService' && proxy.operations('UpdateService').length === 2) {
          failed = String(body['taskDefinition']);
        }
        if (operation === 'DescribeServices' && isBad) return { kind: 'delay', until: services.deploy('shop', good) };
        return {
          kind: 'rewrite',
          transform: (text) => {
            if (operation === 'ListServiceDeployments' && isBad) return JSON.stringify({ serviceDeployments: [undone] });
            if (operation !== 'DescribeServiceRevisions') return text;
            return JSON.stringify({ serviceRevisions: [{ taskDefinition: failed }] });
          },
        };
      };
      harness.cluster.write('shop', { TOKEN: secret });
      await harness.settled();
      await harness.advance(1_500_000);
      expect(await services.variables('shop')).toEqual({ PORT: '80', TOKEN: 'good' });
      expect(proxy.operations('UpdateService')).toHaveLength(on_failure === 'leave' ? 2 : 3);
      expect(harness.output()).toContain('become healthy with revision 2');
      expect(harness.output()).not.toContain(secret);
    },
  );
});
