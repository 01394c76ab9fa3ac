import { StoreHarness } from '@env-cli/provider-common/testing';
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { leftByEarlierMirror, obstaclesIn } from '../../../../../test/support/adoption-rules.ts';
import { Refused } from './testing/fake-google.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';
import { type RawSecrets, secretsUnderTest } from './testing/google-stores.ts';
import { secretsInUse } from './testing/project-in-use.ts';

let fake: FakeSecretManager;
let under: ReturnType<typeof secretsUnderTest>;
let harness: StoreHarness;
let raw: RawSecrets;

beforeEach(async () => {
  fake = await FakeSecretManager.start();
  under = secretsUnderTest('per-variable', { project: 'test-project', location: '', port: fake.port });
  raw = under.raw;
  harness = new StoreHarness(under.open);
  harness.define(under.definitionWith({ keep_versions: '1' }, 'per-variable'));
  await harness.startLeader();
});
afterEach(async () => {
  await harness.close();
  await raw.client.close();
  fake.stop();
});

const keyOf = (variable: string) => `${under.prefix}shop--${variable}`;

async function deliver(variables: Readonly<Record<string, string>>): Promise<void> {
  harness.cluster.write('shop', variables);
  await harness.settled();
}

async function create(variable: string, secret: object = {}): Promise<void> {
  await raw.client.createSecret({
    parent: raw.parent,
    secretId: keyOf(variable),
    secret: { replication: { automatic: {} }, ...secret },
  });
  await raw.put(keyOf(variable), '1');
}

function denyAccess(variable: string): void {
  fake.before = ({ method, request }) => {
    if (method === 'accessSecretVersion' && request.name.includes(`${keyOf(variable)}/`))
      throw new Refused(status.PERMISSION_DENIED, 'no');
  };
}

test.each([
  ['the adopted version', false, ['ENABLED', 'ENABLED']],
  ['a version that another program added meanwhile', true, ['ENABLED', 'ENABLED', 'ENABLED']],
])('an interrupted update does not destroy %s', async (_which, isAdded, states) => {
  await create('A');
  await deliver({ A: '1' });
  fake.before = async ({ method }) => {
    if (method !== 'addSecretVersion') return;
    fake.before = () => {};
    if (isAdded) await raw.put(keyOf('A'), '1');
    throw new Refused(status.UNAVAILABLE, 'Connection dropped');
  };
  await deliver({ A: '2' });
  expect([fake.value(keyOf('A')), fake.states(keyOf('A'))]).toEqual(['2', states]);
});

test('a version of another program with the value of the mirror is not destroyed', async () => {
  await deliver({ A: '1' });
  await raw.put(keyOf('A'), '1');
  await deliver({ A: '2' });
  expect(fake.states(keyOf('A'))).toEqual(['DESTROYED', 'ENABLED', 'ENABLED']);
});

test('a version with an alias is not destroyed', async () => {
  await deliver({ A: '1' });
  await raw.client.updateSecret({
    secret: { name: raw.name(keyOf('A')), versionAliases: { stable: 1 } },
    updateMask: { paths: ['version_aliases'] },
  });
  for (const A of ['2', '3']) await deliver({ A });
  expect(fake.states(keyOf('A'))).toEqual(['ENABLED', 'DESTROYED', 'ENABLED']);
});

test.each([
  ['is intact', false, 1],
  ['is destroyed, and the secret is older than the mirror', true, Infinity],
])(
  'a secret stays although version 0.5.0 has forgotten its adoption, if its first version %s',
  async (_how, isDestroyed, sinceMs) => {
    await create('A');
    await raw.put(keyOf('A'), '1');
    if (isDestroyed) await raw.client.destroySecretVersion({ name: `${raw.name(keyOf('A'))}/versions/1` });
    fake.before = ({ request }) => {
      const annotations = request.secret?.annotations ?? {};
      const { expected = '0', ...stamp } = JSON.parse(annotations['env-cli.stamp'] ?? '{}');
      if (expected !== '0') annotations['env-cli.stamp'] = JSON.stringify({ ...stamp, adopted: '0' });
    };
    expect(await leftByEarlierMirror(under, ['1', '2', '3', '4'], sinceMs)).toBe('4');
    expect(fake.states(keyOf('A')).slice(1)).toEqual(['ENABLED', 'DESTROYED', 'ENABLED', 'ENABLED']);
  },
);

test('an unreadable secret of another program blocks only its own variable', async () => {
  await create('A');
  denyAccess('A');
  await deliver({ A: '1', B: '2' });
  expect(fake.value(keyOf('B'))).toBe('2');
  expect(harness.output()).toContain('cannot be read without the permission secretmanager.versions.access');
});

test('an adopted secret is released although its value can no longer be read', async () => {
  await create('A');
  await deliver({ A: '1' });
  denyAccess('A');
  harness.cluster.undefine(1);
  await harness.settled();
  const [{ labels, annotations }] = await raw.client.getSecret({ name: raw.name(keyOf('A')) });
  expect([labels, annotations]).toEqual([{}, {}]);
});

test('a list names the manager or the problem of each secret, and reads given keys without listing', async () => {
  await secretsInUse(under, fake).inUse!.addOddObjects!('shop');
  await create('plain');
  await create('denied');
  await create('rotated', { rotation: { nextRotationTime: { seconds: 4_000_000_000 } } });
  await create('defined', { labels: { 'goog-terraform-provisioned': 'true' } });
  await create('labelled', { labels: Object.fromEntries(Array.from({ length: 63 }, (_, index) => [`l${index}`, ''])) });
  await create('annotated', { annotations: { note: 'x'.repeat(16_300) } });
  await create('encrypted', { replication: { automatic: { customerManagedEncryption: { kmsKeyName: 'key' } } } });
  fake.areKeysUsable = false;
  denyAccess('denied');
  const expected = {
    [keyOf('plain')]: null,
    [keyOf('0empty')]: 'has no version',
    [keyOf('Binary')]: expect.stringContaining('binary data'),
    [keyOf('disabled')]: expect.stringContaining('disabled'),
    [keyOf('denied')]: expect.stringContaining('secretmanager.versions.access'),
    [keyOf('rotated')]: 'a rotation',
    [keyOf('defined')]: 'Terraform',
    [keyOf('labelled')]: expect.stringContaining('63 of 64 labels'),
    [keyOf('annotated')]: expect.stringContaining('no space'),
    [keyOf('encrypted')]: expect.stringContaining('KMS key'),
  };
  expect(await obstaclesIn(under, { environment: 'shop', keys: [...Object.keys(expected), keyOf('missing')] })).toEqual(expected);
  expect(fake.calls.map(({ method }) => method)).not.toContain('listSecrets');
  expect(await obstaclesIn(under)).toEqual(expected);
});

test('adopting, scanning and leaving ten times the secrets needs at most 12 times the calls', async () => {
  const counts: number[] = [];
  for (const length of [2, 20]) {
    const environments = Array.from({ length }, (_, index) => `e${length}x${index}`);
    const variables = { A: '1', B: '1', C: '1' };
    for (const environment of environments) {
      for (const name of Object.keys(variables)) await raw.put(`${under.prefix}${environment}--${name}`, '1');
    }
    const mirror = new StoreHarness(under.open);
    fake.calls.length = 0;
    mirror.define(under.definition);
    await mirror.startLeader();
    for (const environment of environments) mirror.cluster.write(environment, variables);
    await mirror.advance(900_000);
    mirror.cluster.undefine(1);
    await mirror.settled();
    await mirror.close();
    expect(mirror.writes).toBe(length * 6);
    counts.push(fake.calls.length);
  }
  expect(counts[1]).toBeLessThanOrEqual(12 * counts[0]!);
});
