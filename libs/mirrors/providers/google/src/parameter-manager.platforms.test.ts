import { StoreHarness } from '@env-cli/provider-common/testing';
import { status } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { obstaclesIn } from '../../../../../test/support/adoption-rules.ts';
import { Refused } from './testing/fake-google.ts';
import { FakeParameterManager } from './testing/fake-parameter-manager.ts';
import { parametersUnderTest, type RawParameters } from './testing/google-stores.ts';
import { parametersInUse } from './testing/project-in-use.ts';

const scanMs = 1_500_000;
let fake: FakeParameterManager;
let under: ReturnType<typeof parametersUnderTest>;
let harness: StoreHarness;
let raw: RawParameters;
let key: string;

beforeAll(async () => {
  fake = await FakeParameterManager.start();
});
afterAll(() => fake.stop());
beforeEach(() => {
  under = parametersUnderTest({ project: 'test-project', location: 'europe-west1', port: fake.port });
  harness = new StoreHarness(under.open);
  raw = under.raw;
  key = `${under.prefix}shop-prod`;
  fake.calls.length = 0;
});
afterEach(async () => {
  fake.before = () => {};
  fake.after = () => {};
  fake.unreachable = [];
  await harness.close();
  await under.close();
});

const valueOf = async () => JSON.parse((await raw.all()).get(key) ?? 'null') as unknown;
const deliver = async (variables: Readonly<Record<string, string>>) => {
  harness.cluster.write('shop/prod', variables);
  await harness.settled();
};

/** Starts a mirror and delivers the variables of `shop/prod`. */
async function delivered(variables: Readonly<Record<string, string>>, over: object = {}) {
  harness.define({ ...under.definition, deleteShareMaxPercent: 100, ...over });
  const worker = await harness.startLeader();
  await deliver(variables);
  return worker;
}

test('the ID of a version has the revision, and a label names the version for readers', async () => {
  await delivered({ A: '1' });
  await deliver({ A: '2' });
  const [{ labels, format }] = await raw.client.getParameter({ name: raw.name(key) });
  const [first, second] = await raw.versions(key);
  expect([first, second]).toEqual([expect.stringMatching(/^r1-1-[0-9a-f]{24}$/), expect.stringMatching(/^r1-2-[0-9a-f]{24}$/)]);
  expect([labels?.['env-cli-live'], format]).toEqual([second, 'JSON']);
  expect(fake.calls[0]?.request.name).toBe(`projects/test-project/locations/europe-west1/parameters/${key}`);
});

test('the mirror keeps two versions, and those of other programs', async () => {
  await delivered({ A: '1' });
  await raw.client.createParameterVersion({
    parent: raw.name(key),
    parameterVersionId: 'By-hand',
    parameterVersion: { payload: { data: Buffer.from('{}') } },
  });
  for (const value of ['2', '3', '4']) await deliver({ A: value });
  const versions = await raw.versions(key);
  expect(versions.map((id) => id.slice(0, 5))).toEqual(['By-ha', 'r1-3-', 'r1-4-']);
});

/** Adds a version without a change of the labels. */
const addByHand = (text: string) =>
  raw.client.createParameterVersion({
    parent: raw.name(key),
    parameterVersionId: 'by-hand',
    parameterVersion: { payload: { data: Buffer.from(text) } },
  });

/** What readers of `latest` get. */
async function latest(): Promise<unknown> {
  const [{ payload }] = await raw.client.getParameterVersion({ name: `${raw.name(key)}/versions/latest` });
  return JSON.parse(Buffer.from(payload!.data!).toString());
}

test.each([
  ['overwrite', '1', '1', 'SYNCED'],
  ['report', 'theirs', '1', 'UNSYNCED'],
  ['import', 'theirs', 'theirs', 'SYNCED'],
] as const)(
  'a newer version of another program is a change, and the policy %s decides',
  async (onDrift, newest, labelled, state) => {
    const worker = await delivered({ A: '1' }, { onDrift });
    await addByHand('{"A":"theirs"}');
    await harness.advance(scanMs);
    expect([await latest(), await valueOf()]).toEqual([{ A: newest }, { A: labelled }]);
    expect(worker.status(1, 'shop/prod', null)?.status.state ?? 'SYNCED').toBe(state);
    const { writes } = harness;
    await harness.advance(scanMs);
    expect(harness.writes).toBe(writes);
  },
);

test('a version of an unfinished write does not stay the newest one', async () => {
  await delivered({ A: '1' });
  fake.before = ({ method }) => {
    if (method === 'updateParameter') throw new Refused(status.PERMISSION_DENIED, 'no');
  };
  await deliver({ A: '2' });
  fake.before = () => {};
  await deliver({ A: '1' });
  expect([await latest(), await valueOf()]).toEqual([{ A: '1' }, { A: '1' }]);
});

test('a version that is newer than the written one is not deleted', async () => {
  await delivered({ A: '1' }, under.definitionWith({ keep_versions: '1' }, 'blob'));
  const newer = `r2-9-${'0'.repeat(24)}`;
  fake.after = async ({ method }) => {
    if (method !== 'updateParameter') return;
    fake.after = () => {};
    await raw.put(key, '{"A":"newer"}', newer);
  };
  await deliver({ A: '2' });
  expect(await raw.versions(key)).toEqual([expect.stringMatching(/^r1-2-/), newer]);
});

test('a withdrawal keeps the versions and labels of other programs', async () => {
  await delivered({ A: '1' });
  await raw.client.createParameterVersion({
    parent: raw.name(key),
    parameterVersionId: 'By-hand',
    parameterVersion: { payload: { data: Buffer.from('{}') } },
  });
  await raw.label(key, { team: 'payments' });
  await deliver({ A: '2' });
  harness.cluster.remove('shop/prod');
  await harness.settled();
  expect(await raw.versions(key)).toEqual(['By-hand']);
  const [{ labels }] = await raw.client.getParameter({ name: raw.name(key) });
  expect(labels).toEqual({ team: 'payments' });
});

test.each(['version-1', 'Version-1'])('a withdrawal disables the version %s that the mirror took over', async (id) => {
  await raw.put(key, '{"A":"1"}', id);
  await delivered({ A: '1' });
  await deliver({ A: '2' });
  harness.cluster.remove('shop/prod');
  await harness.settled();
  const [versions] = await raw.client.listParameterVersions({ parent: raw.name(key) });
  expect(versions).toMatchObject([{ disabled: true }, { disabled: true }]);
});

test('a version whose response was lost is not created again', async () => {
  let lost = false;
  fake.after = ({ method }) => {
    if (method !== 'createParameterVersion' || lost) return;
    lost = true;
    throw new Refused(status.UNAVAILABLE, 'Connection dropped');
  };
  await delivered({ A: '1' });
  expect(lost).toBe(true);
  expect(await valueOf()).toEqual({ A: '1' });
  expect(await raw.versions(key)).toHaveLength(1);
});

test('a version that another program deleted is created again, although Google ignores repeated requests', async () => {
  await delivered({ A: '1' });
  const [id] = await raw.versions(key);
  await raw.client.deleteParameterVersion({ name: `${raw.name(key)}/versions/${id}` });
  await harness.advance(scanMs);
  expect(await valueOf()).toEqual({ A: '1' });
});

test('a parameter that another program deleted is created again', async () => {
  await delivered({ A: '1' });
  const [id] = await raw.versions(key);
  await raw.client.deleteParameterVersion({ name: `${raw.name(key)}/versions/${id}` });
  await raw.client.deleteParameter({ name: raw.name(key) });
  await harness.advance(scanMs);
  expect(await valueOf()).toEqual({ A: '1' });
});

test('the policy overwrite does not enable a disabled version', async () => {
  await delivered({ A: '1' });
  const name = `${raw.name(key)}/versions/${(await raw.versions(key))[0]}`;
  await raw.client.updateParameterVersion({ parameterVersion: { name, disabled: true }, updateMask: { paths: ['disabled'] } });
  expect(await valueOf()).toBeNull();
  await harness.advance(scanMs);
  expect(await valueOf()).toBeNull();
});

test('labels of other programs survive an update', async () => {
  await delivered({ A: '1' });
  await raw.label(key, { team: 'payments' });
  await deliver({ A: '2' });
  const [{ labels }] = await raw.client.getParameter({ name: raw.name(key) });
  expect(labels).toMatchObject({ team: 'payments' });
});

test('a version with upper-case letters is adopted without a copy, although no label can name it', async () => {
  await raw.put(key, '{"A":"1"}', 'Version-1');
  await delivered({ A: '1' });
  expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  expect(await raw.versions(key)).toEqual(['Version-1']);
});

test('a list without all locations is no complete read, and deletes nothing', async () => {
  await delivered({ A: '1' });
  fake.unreachable = ['locations/europe-west1'];
  harness.cluster.remove('shop/prod');
  await harness.until(() => harness.events.some(({ outcome }) => outcome === 'retry'));
  expect(JSON.stringify(harness.events)).toContain('Google could not reach locations/europe-west1');
  fake.unreachable = [];
  expect(await valueOf()).toEqual({ A: '1' });
  await harness.settled();
  expect(await valueOf()).toBeNull();
});

test('the mirror finds the names of its environments, also those that a parameter spells otherwise', async () => {
  await delivered({ A: '1' });
  const { owner, hash } = { owner: { clusterId: 'c0ffee', mirror: 'default/files' }, hash: () => '' };
  const provider = under.open(under.definition as never, { owner, hash });
  const names: string[] = [];
  const calls = { read: <T>(call: (signal: AbortSignal) => Promise<T>) => call(new AbortController().signal) };
  for await (const name of provider.ownedEnvironments(calls)) names.push(name);
  await provider.close();
  expect(names).toEqual(['shop/prod']);
});

test('a list names the manager or the problem of each parameter, and reads given keys without listing', async () => {
  const target = parametersInUse(under, fake);
  await target.inUse!.addOddObjects!('shop-prod');
  await raw.put(key, '{}');
  await target.inUse!.manage!('shop-prod');
  await raw.put(`${key}-full`, '{}');
  await raw.label(`${key}-full`, Object.fromEntries(Array.from({ length: 60 }, (_, index) => [`l${index}`, ''])));
  expect(await obstaclesIn(target)).toEqual({
    [key]: 'Terraform',
    [`${key}_Empty`]: 'has no version',
    [`${key}-yaml`]: expect.stringContaining('is not a JSON object'),
    [`${key}-full`]: expect.stringContaining('60 of 64 labels'),
  });
  fake.calls.length = 0;
  expect(await obstaclesIn(target, { environment: 'shop-prod', keys: [key] })).toEqual({ [key]: 'Terraform' });
  expect(fake.calls.map(({ method }) => method)).not.toContain('listParameters');
});
