import { StopSignal, TargetError } from '@env-cli/outbox';
import { hash, StoreHarness } from '@env-cli/provider-common/testing';
import { status } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { Refused } from './testing/fake-google.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';
import { type RawSecrets, secretsUnderTest } from './testing/google-stores.ts';

const scanMs = 1_500_000;
const secret = 'hunter2-hunter2';
let fake: FakeSecretManager;
let under: ReturnType<typeof secretsUnderTest>;
let harness: StoreHarness;
let raw: RawSecrets;

beforeAll(async () => {
  fake = await FakeSecretManager.start();
});
afterAll(() => fake.stop());
beforeEach(() => {
  under = secretsUnderTest('per-variable', { project: 'test-project', location: '', port: fake.port });
  harness = new StoreHarness(under.open);
  raw = under.raw;
  fake.calls.length = 0;
  fake.before = () => {};
  fake.after = () => {};
});
afterEach(async () => {
  fake.becomeCurrent();
  fake.areKeysUsable = true;
  fake.allowedLocations = null;
  fake.before = () => {};
  fake.after = () => {};
  await harness.close();
  await under.close();
});

/** The full key of a variable of `shop`. */
const keyOf = (variable: string) => `${under.prefix}shop--${variable}`;
const disable = (version = 1) => raw.client.disableSecretVersion({ name: `${raw.name(keyOf('A'))}/versions/${version}` });
const methods = () => fake.calls.map(({ method }) => method);
const countOf = (name: string) => methods().filter((method) => method === name).length;
const deliver = async (variables: Readonly<Record<string, string>>) => {
  harness.cluster.write('shop', variables);
  await harness.settled();
};

/** Starts a mirror and delivers the variables of `shop`. */
async function delivered(variables: Readonly<Record<string, string>>, over: object = {}) {
  harness.define({ ...under.definition, deleteShareMaxPercent: 100, ...over });
  const worker = await harness.startLeader();
  await deliver(variables);
  return worker;
}

describe('versions of a secret', () => {
  test('the mirror keeps two versions and destroys older ones that it wrote', async () => {
    await delivered({ A: '1' });
    for (const value of ['2', '3', '4']) await deliver({ A: value });
    expect(fake.states(keyOf('A'))).toEqual(['DESTROYED', 'DESTROYED', 'ENABLED', 'ENABLED']);
    expect(countOf('destroySecretVersion')).toBe(2);
  });

  test('the option keep_versions sets the number of versions', async () => {
    await delivered({ A: '1' }, under.definitionWith({ keep_versions: '1' }, 'per-variable'));
    await deliver({ A: '2' });
    expect(fake.states(keyOf('A'))).toEqual(['DESTROYED', 'ENABLED']);
  });

  test('a new leader destroys the versions that the previous one left', async () => {
    await delivered({ A: '1' });
    fake.before = ({ method }) => {
      if (method === 'destroySecretVersion') throw new Refused(status.PERMISSION_DENIED, 'no');
    };
    for (const value of ['2', '3', '4']) await deliver({ A: value });
    expect(fake.states(keyOf('A'))).toEqual(['ENABLED', 'ENABLED', 'ENABLED', 'ENABLED']);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
    fake.before = () => {};
    harness.kill();
    await harness.startLeader();
    await deliver({ A: '5' });
    expect(fake.states(keyOf('A'))).toEqual(['DESTROYED', 'DESTROYED', 'DESTROYED', 'ENABLED', 'ENABLED']);
  });

  test('versions of other programs are not destroyed', async () => {
    await raw.put(keyOf('A'), '1');
    await delivered({ A: '1' });
    await deliver({ A: '2' });
    await raw.put(keyOf('A'), 'by hand');
    await harness.advance(scanMs);
    for (const value of ['3', '4', '5']) await deliver({ A: value });
    // The mirror wrote the versions 2, 4, 5, 6 and 7. It took over version 1.
    expect(fake.states(keyOf('A'))).toEqual(['ENABLED', 'DESTROYED', 'ENABLED', 'DESTROYED', 'DESTROYED', 'ENABLED', 'ENABLED']);
  });

  test.each(['1', '2'])('an update that adds no version destroys none, with keep_versions %s', async (count) => {
    const worker = await delivered({ A: '1' }, under.definitionWith({ keep_versions: count }, 'per-variable'));
    await deliver({ A: '2' });
    const before = fake.states(keyOf('A'));
    await disable(2);
    fake.after = async ({ method }) => {
      if (method === 'updateSecret') await raw.client.enableSecretVersion({ name: `${raw.name(keyOf('A'))}/versions/2` });
    };
    const progress = { stopSignal: new StopSignal(), compared() {}, advanced() {}, skipped() {} };
    const [mirror] = await harness.cluster.mirrors();
    await Promise.all([worker.repair(mirror!, { environments: null, overwrite: true }, progress), harness.advance(60_000)]);
    expect(fake.states(keyOf('A'))).toEqual(before);
  });

  test('a KMS key that Google cannot use is no change by another program, and the status names the key', async () => {
    const key = 'projects/test-project/locations/global/keyRings/ring/cryptoKeys/key';
    const worker = await delivered({ A: '1' }, under.definitionWith({ keep_versions: '1', kms_key: key }, 'per-variable'));
    const { writes } = harness;
    fake.areKeysUsable = false;
    await deliver({ A: '1' });
    expect(worker.status(1, 'shop', null)?.status).toMatchObject({ state: 'TARGET_ERROR', reason: expect.stringContaining(key) });
    fake.areKeysUsable = true;
    await harness.advance(scanMs);
    expect([harness.writes, fake.states(keyOf('A'))]).toEqual([writes, ['ENABLED']]);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('a version whose response was lost is not written again', async () => {
    await delivered({ A: '1' });
    let lost = false;
    fake.after = ({ method }) => {
      if (method !== 'addSecretVersion' || lost) return;
      lost = true;
      throw new Refused(status.UNAVAILABLE, 'Connection dropped');
    };
    await deliver({ A: '2' });
    expect(lost).toBe(true);
    expect(fake.value(keyOf('A'))).toBe('2');
    expect(fake.states(keyOf('A'))).toHaveLength(2);
  });
});

describe('a policy of the organization for locations', () => {
  beforeEach(() => {
    fake.allowedLocations = ['europe-west1', 'europe-west4'];
  });

  test('a secret that the policy forbids is refused at the first attempt, and the status names the policy', async () => {
    const worker = await delivered({ A: '1' });
    expect(countOf('createSecret')).toBe(1);
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('the policy constraints/gcp.resourceLocations');
  });

  test('global secrets are stored in the replica locations of the mirror', async () => {
    await delivered({ A: '1' }, under.definitionWith({ replica_locations: 'europe-west1,europe-west4' }, 'per-variable'));
    const [{ replication }] = await raw.client.getSecret({ name: raw.name(keyOf('A')) });
    expect(replication?.userManaged?.replicas).toMatchObject([{ location: 'europe-west1' }, { location: 'europe-west4' }]);
    expect(fake.value(keyOf('A'))).toBe('1');
  });
});

describe('changes by other programs', () => {
  test('a disabled newest version is a change, and the policy report keeps it', async () => {
    const worker = await delivered({ A: '1' }, { onDrift: 'report' });
    await disable();
    await harness.advance(scanMs);
    expect(worker.status(1, 'shop', null)?.status.state).toBe('UNSYNCED');
    expect(fake.states(keyOf('A'))).toEqual(['DISABLED']);
  });

  test.each(['overwrite', 'import'] as const)('the policy %s leaves a disabled newest version as it is', async (onDrift) => {
    await delivered({ A: '1' }, { onDrift });
    await disable();
    await harness.advance(scanMs);
    expect(harness.cluster.selected(1).get('shop')).toEqual({ A: '1' });
    expect(fake.states(keyOf('A'))).toEqual(['DISABLED']);
  });

  test('a destroyed newest version is written again', async () => {
    await delivered({ A: '1' }, { onDrift: 'import' });
    await raw.client.destroySecretVersion({ name: `${raw.name(keyOf('A'))}/versions/1` });
    await harness.advance(scanMs);
    expect(fake.states(keyOf('A'))).toEqual(['DESTROYED', 'ENABLED']);
  });

  test('labels and annotations of other programs survive an update', async () => {
    await delivered({ A: '1' });
    const name = raw.name(keyOf('A'));
    const [{ labels, annotations }] = await raw.client.getSecret({ name });
    const changed = { name, labels: { ...labels, team: 'payments' }, annotations: { ...annotations, owner: 'x' } };
    await raw.client.updateSecret({ secret: changed, updateMask: { paths: ['labels', 'annotations'] } });
    await deliver({ A: '2' });
    const [after] = await raw.client.getSecret({ name });
    expect(after.labels).toMatchObject({ team: 'payments' });
    expect(after.annotations).toMatchObject({ owner: 'x', 'env-cli.stamp': expect.stringContaining('"variable":"A"') });
    expect(fake.value(keyOf('A'))).toBe('2');
  });

  test('a second writer that read the same secret fails at its etag, and writes no version', async () => {
    await delivered({ A: '1' });
    let claimed = false;
    fake.before = async ({ method, request }) => {
      if (method !== 'updateSecret' || claimed) return;
      claimed = true;
      const { name, labels } = request.secret;
      await raw.client.updateSecret({ secret: { name, labels }, updateMask: { paths: ['labels'] } });
    };
    await deliver({ A: '2' });
    expect(harness.events.filter(({ outcome }) => outcome === 'retry')).toHaveLength(1);
    expect(fake.states(keyOf('A'))).toHaveLength(2);
    expect(fake.value(keyOf('A'))).toBe('2');
  });

  test('a secret is not deleted if it got a new value after it was read', async () => {
    await delivered({ A: '1', B: '1' }, { onDrift: 'report' });
    fake.before = async ({ method }) => {
      if (method !== 'accessSecretVersion' || countOf(method) !== 3) return;
      fake.before = () => {};
      await raw.put(keyOf('A'), 'by hand');
    };
    fake.calls.length = 0;
    await deliver({ B: '1' });
    expect(fake.value(keyOf('A'))).toBe('by hand');
    expect(methods()).not.toContain('deleteSecret');
  });

  test('the first value of another program is kept if the mirror only created the secret', async () => {
    fake.before = async ({ method }) => {
      if (method !== 'addSecretVersion') return;
      fake.before = () => {};
      await raw.put(keyOf('A'), 'theirs');
      throw new Refused(status.UNAVAILABLE, 'Connection dropped');
    };
    const worker = await delivered({ A: 'ours' });
    expect(fake.value(keyOf('A'))).toBe('theirs');
    expect(worker.status(1, 'shop', null)?.status.state).toBe('BLOCKED_BY_POLICY');
  });
});

test('old responses of Google after a write are not taken for changes by another program', async () => {
  const worker = await delivered({ A: '1', B: '1' }, { onDrift: 'report' });
  fake.becomeStale();
  await deliver({ A: '2', B: '1' });
  const { length } = fake.calls;
  await harness.advance(scanMs);
  expect(fake.calls.length).toBeGreaterThan(length);
  expect(worker.status(1, 'shop', null)?.status.state ?? 'SYNCED').toBe('SYNCED');
  expect(fake.states(keyOf('A'))).toHaveLength(2);
  await deliver({ A: '3', B: '1' });
  await harness.advance(scanMs);
  expect(worker.status(1, 'shop', null)?.status.state ?? 'SYNCED').toBe('SYNCED');
  expect(fake.value(keyOf('A'))).toBe('3');
  // Google still lists the deleted secret.
  await deliver({ A: '3' });
  await deliver({ A: '3', B: '2' });
  expect(fake.value(keyOf('B'))).toBe('2');
});

test('a secret that Google does not list yet is updated and deleted', async () => {
  await delivered({ A: '1' });
  fake.becomeStale();
  await deliver({ A: '1', B: '1', C: '1' });
  await deliver({ A: '1', B: '2', C: '1' });
  expect(fake.value(keyOf('B'))).toBe('2');
  await deliver({ A: '1', C: '1' });
  expect(fake.value(keyOf('B'))).toBeNull();
  harness.cluster.remove('shop');
  await harness.settled();
  expect([fake.value(keyOf('A')), fake.value(keyOf('C'))]).toEqual([null, null]);
});

test('a new leader deletes a secret that Google does not list yet as soon as Google lists it', async () => {
  await delivered({ A: '1' });
  fake.becomeStale();
  await deliver({ A: '1', B: '1' });
  harness.kill();
  harness.cluster.write('shop', { A: '1' });
  await harness.startLeader();
  await harness.advance(60_000);
  expect(fake.value(keyOf('B'))).toBe('1');
  fake.becomeCurrent();
  await harness.settled();
  expect([fake.value(keyOf('A')), fake.value(keyOf('B'))]).toEqual(['1', null]);
});

test('a secret that another program deleted soon after its creation is created again', async () => {
  await delivered({ A: '1' });
  await raw.client.deleteSecret({ name: raw.name(keyOf('A')) });
  await harness.advance(scanMs);
  expect(fake.value(keyOf('A'))).toBe('1');
});

test('with the policy report, a secret that another program deleted is written again only with a new value', async () => {
  const worker = await delivered({ A: 'leaked', B: '1' }, { onDrift: 'report' });
  await raw.client.deleteSecret({ name: raw.name(keyOf('A')) });
  await deliver({ A: 'leaked', B: '2' });
  expect([fake.value(keyOf('A')), fake.value(keyOf('B'))]).toEqual([null, '2']);
  expect(worker.status(1, 'shop', null)?.status.variables).toEqual([
    { variable: 'A', state: 'UNSYNCED', reason: expect.stringContaining('another program deleted it') },
  ]);
  await deliver({ A: 'new', B: '2' });
  expect(fake.value(keyOf('A'))).toBe('new');
});

test('an unchanged environment needs one call of the scarce quota, and one access for each variable', async () => {
  const variables = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`V${i}`, 'x']));
  await delivered(variables);
  fake.calls.length = 0;
  harness.cluster.write('shop', variables);
  await harness.settled();
  // The fake returns pages of 5 secrets.
  expect([countOf('listSecrets'), countOf('accessSecretVersion'), fake.calls.length]).toEqual([4, 20, 24]);
});

test('people see the name of a variable as the mirror wrote it, although the secret has another one', async () => {
  await delivered({ 'DB.URL': '1' });
  await raw.put(keyOf('OTHER'), '2');
  const provider = under.open(under.definition as never, { owner: { clusterId: 'c0ffee', mirror: 'default/files' }, hash });
  const calls = { read: <T>(call: (signal: AbortSignal) => Promise<T>) => call(new AbortController().signal) };
  const names = new Set<string | undefined>();
  for await (const { variables } of provider.objects!({ environment: 'shop', withValues: true }, calls)) {
    names.add(variables?.[0]?.name);
  }
  await provider.close();
  expect(names).toEqual(new Set(['DB.URL', 'OTHER']));
});

test('a mirror only owns secrets below its prefix', async () => {
  await delivered({ A: '1' });
  harness.kill();
  const moved = under.definitionWith({ prefix: `${under.prefix}other-` }, 'per-variable');
  const later = new StoreHarness(under.open);
  later.define({ ...moved, deleteShareMaxPercent: 100 });
  await later.startLeader();
  later.cluster.write('shop', { B: '1' });
  await later.settled();
  await later.close();
  expect(fake.value(keyOf('A'))).toBe('1');
});

test('a project that cannot be listed deletes and writes nothing, and the status names the permission', async () => {
  harness.define({ ...under.definitionWith({ project: 'other-project' }, 'per-variable') });
  const worker = await harness.startLeader();
  await deliver({ A: secret });
  const { status: found } = worker.status(1, 'shop', null)!;
  expect(found.reason).toContain('PERMISSION_DENIED');
  expect(methods()).toEqual(['listSecrets']);
});

test('the message of Google, which can quote a value, is in no output', async () => {
  fake.before = ({ method, request }) => {
    if (method === 'addSecretVersion') throw new Refused(status.INVALID_ARGUMENT, `bad payload ${request.payload.data}`);
  };
  const worker = await delivered({ A: secret });
  const output = harness.output() + JSON.stringify(worker.status(1, 'shop', null));
  expect(output).toContain('INVALID_ARGUMENT');
  expect(output).not.toContain(secret);
});

test('a call that hangs ends when its delivery is aborted', async () => {
  const provider = under.open({ ...under.definition } as never, { owner: { clusterId: 'c0', mirror: 'default/m' }, hash });
  fake.before = () => new Promise(() => {});
  const abort = new AbortController();
  const read = provider.read('shop', [], {
    read: async (call) => {
      const made = call(abort.signal);
      setImmediate(() => abort.abort());
      return made;
    },
  });
  await expect(read).rejects.toThrow(TargetError);
  await provider.close();
});
