import { ok } from 'node:assert/strict';

import type { StoreHarness } from '@env-cli/provider-common/testing';
import { encodeUtf8 } from '@env-cli/support';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../../test/support/azure/fake-http.ts';
import { withoutMarkers } from '../testing/azure-apps.ts';
import { containersHarness, groupOf } from '../testing/azure-containers.ts';
import { containerInstancesDefinition, containerInstancesRules } from './container-instances-target.ts';

const secret = 's3cret-of-a-mirror';
const hidden = { name: 'TOKEN', secureValue: secret };
const web = { image: 'nginx', environmentVariables: [{ name: 'PORT', value: '80' }] };

describe('mirrors to Azure Container Instances (our own fake)', () => {
  let fake: AzureFake;
  let azure: ReturnType<typeof containersHarness>;
  let harness: StoreHarness;

  beforeAll(async () => {
    fake = await AzureFake.start();
  });
  afterAll(() => fake.close());
  beforeEach(() => {
    azure = containersHarness(fake);
    harness = azure.harness;
  });
  afterEach(async () => {
    fake.fate = () => null;
    await harness.close();
    ok(!harness.output().includes(secret), 'a value is in an output');
  });

  async function mirror(options: Readonly<Record<string, string>> = {}): Promise<void> {
    harness.define({ ...azure.definitionOf(options), deleteShareMaxPercent: 100 });
    await harness.startLeader();
  }

  test('values are secure, and a write keeps all other parts of the group', async () => {
    const reference = { name: 'DB', secureValueReference: 'db-password' };
    const sidecar = { image: 'proxy', environmentVariables: [{ name: 'A', value: 'of the proxy' }] };
    const before = {
      ...groupOf({
        web: { ...web, environmentVariables: [...web.environmentVariables, reference], resources: { cpu: 1 } },
        sidecar,
      }),
      tags: { team: 'payments' },
      laterField: { of: 'Azure' },
    };
    const group = azure.containers('shop', before);
    await mirror({ container: 'web' });
    const revision = harness.cluster.write('shop', { A: secret, EMPTY: '' });
    await harness.settled();
    const [changed, other] = group.definition.properties.containers;
    const written = changed!.properties.environmentVariables!.filter(({ name }) => !name.startsWith('ENV_CLI_MIRROR_'));
    expect(written).toEqual([
      ...web.environmentVariables,
      reference,
      { name: 'A', secureValue: secret },
      { name: 'EMPTY', value: '' },
    ]);
    expect([other, group.restarts]).toEqual([{ name: 'sidecar', properties: sidecar }, 1]);
    expect(harness.cluster.reports.at(-1)?.status.reason).toBe(`container group shop runs revision ${revision}`);
    harness.cluster.remove('shop');
    await harness.settled();
    expect(group.definition).toEqual(before);
  });

  test.each([
    ['a secure variable', { environmentVariables: [hidden] }, {}, 'the variable TOKEN of the container web'],
    [
      'the password of a registry',
      {},
      { imageRegistryCredentials: [{ server: 'shop.azurecr.io', username: 'shop', password: secret }] },
      'the password of the registry shop.azurecr.io',
    ],
    [
      'the key of a file share',
      {},
      { volumes: [{ name: 'data', azureFile: { shareName: 'x' } }] },
      'the secret of the volume data',
    ],
    ['the key of a workspace', {}, { diagnostics: { logAnalytics: { workspaceId: 'x' } } }, 'the key of Log Analytics'],
    [
      'a secure variable of an init container',
      {},
      { initContainers: [{ name: 'init', properties: { environmentVariables: [{ name: 'KEY' }] } }] },
      'the variable KEY of the container init',
    ],
  ])('a group is refused if a write would lose %s of another owner', async (_why, container, properties, problem) => {
    const definition = groupOf({ web: { ...web, ...container } });
    const group = azure.containers('shop', { ...definition, properties: { ...definition.properties, ...properties } });
    await mirror();
    harness.cluster.write('shop', { A: secret });
    await harness.settled();
    expect(group.restarts).toBe(0);
    expect(harness.output()).toContain(`a write would lose them: ${problem}. To mirror to it`);
  });

  test('two environments cannot both have hidden variables in a group, but plain ones', async () => {
    const group = azure.containers('web', groupOf({ web }));
    await mirror({ name_template: 'web', restart_interval_ms: '0' });
    harness.cluster.write('first', { A: secret });
    await harness.settled();
    harness.cluster.write('second', { B: secret });
    await harness.settled();
    expect(withoutMarkers(group.variables())).toEqual({ PORT: '80', A: secret });
    expect(harness.output()).toContain('the container group web also has hidden variables of the environment first');

    const plain = azure.containers('plain', groupOf({ web }));
    harness.define({ ...azure.definitionOf({ name_template: 'plain', plain_values: 'on' }), deleteShareMaxPercent: 100 });
    harness.cluster.write('first', { A: '1' });
    harness.cluster.write('second', { B: '2' });
    await harness.settled();
    expect(withoutMarkers(plain.variables())).toEqual({ PORT: '80', A: '1', B: '2' });
  });

  test('if the program crashes with a revision, the mirror writes the previous revision with its secure values again', async () => {
    const group = azure.containers('shop', groupOf({ web }));
    group.pendingReads = 2;
    group.runsWith = ({ A }) => A !== 'bad';
    await mirror();
    harness.cluster.write('shop', { A: secret, PORT: '80' });
    await harness.settled();
    harness.cluster.write('shop', { A: 'bad', PORT: '81' });
    await harness.settled();
    expect(withoutMarkers(group.variables())).toEqual({ PORT: '80', A: secret });
    expect(harness.output()).toContain('did not become healthy with revision 2, and the mirror restored revision 1');
  });

  test('a group that crashes while no member leads does not count as healthy, and the next group keeps its revision', async () => {
    const [first, next] = ['shop-a', 'shop-b'].map((name) => azure.containers(name, groupOf({ web })));
    first!.runsWith = ({ A }) => A !== 'bad';
    await mirror({ name_template: '{environment}-a,{environment}-b' });
    harness.cluster.write('shop', { A: secret });
    await harness.settled();
    harness.cluster.write('shop', { A: 'bad' });
    await harness.advance(120_000);
    harness.kill();
    await harness.advance(3_000_000);
    await harness.startLeader();
    await harness.settled();
    expect([first, next].map((group) => withoutMarkers(group!.variables()))).toEqual([
      { PORT: '80', A: secret },
      { PORT: '80', A: secret },
    ]);
    expect(next!.restarts).toBe(1);
  });

  test('a group that crashes long after a delivery keeps its variables, also with a new leader', async () => {
    const group = azure.containers('shop', groupOf({ web }));
    await mirror();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    harness.kill();
    group.runsWith = () => false;
    await harness.advance(3_000_000);
    await harness.startLeader();
    await harness.advance(3_000_000);
    expect([withoutMarkers(group.variables()), group.restarts]).toEqual([{ PORT: '80', A: '2' }, 2]);
  });

  test('a first delivery that fails keeps the variables that the group had', async () => {
    const group = azure.containers('shop', groupOf({ web }));
    group.runsWith = ({ BROKEN }) => BROKEN === undefined;
    await mirror();
    harness.cluster.write('shop', { PORT: '80', BROKEN: secret });
    await harness.settled();
    expect(withoutMarkers(group.variables())).toEqual({ PORT: '80' });
  });

  test('a new image that crashes is no reason for a rollback', async () => {
    const group = azure.containers('shop', groupOf({ web }));
    await mirror();
    harness.cluster.write('shop', { A: '1' });
    await harness.advance(20_000);
    const [container] = group.definition.properties.containers;
    const broken = { ...container!, properties: { ...container!.properties, image: 'broken' } };
    group.definition = { ...group.definition, properties: { ...group.definition.properties, containers: [broken] } };
    group.runsWith = () => false;
    await harness.advance(3_000_000);
    expect([withoutMarkers(group.variables()), group.restarts]).toEqual([{ PORT: '80', A: '1' }, 1]);
  });

  test('a group with several containers needs the name of one, and a container that is added later changes nothing', async () => {
    azure.containers('both', groupOf({ web, proxy: { image: 'proxy' } }));
    const group = azure.containers('shop', groupOf({ web }));
    await mirror({ restart_interval_ms: '0' });
    harness.cluster.write('both', { A: secret });
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(harness.output()).toContain(
      'the container group both has several containers: create a mirror with --container and one of web, proxy',
    );
    harness.cluster.remove('both');
    await harness.settled();
    expect(harness.cluster.heldOf(1)).toMatchObject([{ environment: 'shop', failed: false }]);
    const { properties } = group.definition;
    const proxy = { name: 'proxy', properties: { image: 'proxy' } };
    group.definition = { ...group.definition, properties: { ...properties, containers: [proxy, ...properties.containers] } };
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(withoutMarkers(group.variables('web'))).toEqual({ PORT: '80', A: '2' });
  });

  test('a stopped group does not start because of a mirror', async () => {
    const group = azure.containers('shop', groupOf({ web }));
    group.state = 'Stopped';
    await mirror();
    harness.cluster.write('shop', { A: secret });
    await harness.settled();
    expect(group.restarts).toBe(0);
    expect(harness.output()).toContain('the container group shop does not run (Stopped), and Azure changes only groups that run');
  });

  test('the mirror waits for another operation, and refuses a change that would delete the group', async () => {
    const group = azure.containers('shop', groupOf({ web }));
    let refusals = 0;
    fake.fate = ({ method }) => {
      if (method !== 'PUT' || refusals === 3) return null;
      refusals++;
      return azureError(409, 'ContainerGroupTransitioning', secret);
    };
    await mirror({ restart_interval_ms: '0' });
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(withoutMarkers(group.variables())).toEqual({ PORT: '80', A: '1' });
    fake.fate = ({ method }) => (method === 'PUT' ? azureError(400, 'InvalidContainerGroupUpdate', secret) : null);
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(harness.output()).toContain('Azure would have to delete the container group and create it again');
  });
});

test('mirrors to different containers of a resource group do not overlap', () => {
  const values = { subscription_id: 'aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee', resource_group: 'payments' };
  const key = (more = {}) => containerInstancesDefinition({ ...values, ...more }).targetKey;
  expect(key()).toBe('azure-container-instances/aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee/payments/-/%7Benvironment%7D');
  expect(key({ container: 'web' })).not.toBe(key());
});

test.each([
  ['A_1', 'x', null],
  ['A.B', 'x', 'Container Instances accepts only letters, digits and _'],
  ['1A', 'x', 'Container Instances accepts only letters, digits and _'],
  ['A', 'x'.repeat(131_069), null],
  ['A', 'x'.repeat(131_070), 'the variable has 131073 bytes'],
])('the rules of Container Instances for the variable %s', (name, value, problem) => {
  const found = containerInstancesRules.variableProblem(name, encodeUtf8(value));
  expect(found?.slice(0, problem?.length) ?? null).toBe(problem);
});

test.each([
  ['shop', true],
  ['a', true],
  ['shop--prod', false],
  ['-shop', false],
  ['s'.repeat(64), false],
])('%s is a valid name of a container group: %s', (name, isValid) => {
  expect(containerInstancesRules.workloadNameProblem(name) === null).toBe(isValid);
});
