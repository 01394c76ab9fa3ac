import assert from 'node:assert/strict';

import type { DescMethod } from '@bufbuild/protobuf';
import { readMirror } from '@env-cli/mirroring';
import { Clouds, Environments, Mirrors } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import type { FaultSink } from '../../calls/errors/faults.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import { requireOwners } from './place.ts';

const faults: string[] = [];
const sink: FaultSink = {
  unexpected: (where, what) => faults.push(`${where}: ${what}`),
  broken: (error) => faults.push(error.message),
};
const member = FakeMember.alone();
const api = await InProcessApi.of(member, { deadlineMs: 2_000, faults: sink, hasTls: true });

beforeAll(async () => {
  await switchAccessOn(member, [
    grantOf('mia', 'maintainer', 'shop/', ['file/srv/shop/']),
    grantOf('wide', 'maintainer', 'blog/', ['file/']),
    grantOf('eve', 'editor', 'shop/'),
    grantOf('oda', 'maintainer', 'other/', ['file/srv/other/']),
  ]);
  const target = { provider: { case: 'file', value: { directory: '/srv/shop/a' } } } as const;
  await api.call(Mirrors.method.create, { mirror: { name: 'm', prefix: 'shop/', target } }, 'mia');
  await api.call(Environments.method.write, { operations: [setOperation('shop/a', { A: '1' })] }, 'mia');
});
afterAll(async () => {
  await api.close();
  assert.deepEqual(faults, []);
});

const at = (directory: string) =>
  ({ place: { case: 'target', value: { provider: { case: 'file', value: { directory } } } } }) as const;
const ofMirror = { place: { case: 'mirror', value: 'm' } } as const;

async function resultOf(principal: string, method: DescMethod, request: Record<string, unknown>): Promise<string> {
  try {
    await api.call(method, request, principal);
    return 'ok';
  } catch (error) {
    if (error instanceof Refused) return error.refusal.code;
    throw error;
  }
}

/** The test has no store, so that an allowed call fails when it opens the store. */
const allowed = 'store-unreadable';

const variables = [{ name: 'A', value: '1' }];
const calls = [
  ['list', {}],
  ['get', { name: 'shop/a' }],
  ['compare', { name: 'shop/a' }],
  ['import', { name: 'shop/a' }],
  ['create', { name: 'shop/a', variables }],
  ['update', { name: 'shop/a', set: variables, version: 'x' }],
  ['delete', { name: 'shop/a', version: 'x' }],
] as const;

test.each(calls)('%s uses the credentials of the members only for targets that a grant names', async (name, request) => {
  const method = Clouds.method[name];
  expect(await resultOf('mia', method, { ...request, place: at('/srv/shop/b') })).toBe(allowed);
  expect(await resultOf('mia', method, { ...request, place: ofMirror })).toBe(allowed);
  expect(await resultOf('mia', method, { ...request, place: at('/srv') })).toBe('access-denied');
  expect(await resultOf('mia', method, { ...request, place: at('/srv/other/b') })).toBe('access-denied');
  expect(await resultOf('eve', method, { ...request, place: at('/srv/shop/b') })).toBe('access-denied');
});

test.each(calls)('%s needs the right reveal for each mirror whose target overlaps the place', async (name, request) => {
  const method = Clouds.method[name];
  const own = { ...request, ...(name === 'compare' || name === 'import' ? { environment: 'blog/a' } : {}) };
  for (const directory of ['/srv/shop/a', '/srv/shop', '/srv/shop/a/shop'])
    expect(await resultOf('wide', method, { ...own, place: at(directory) })).toBe('place-mirrored');
  expect(await resultOf('wide', method, { ...own, place: at('/srv/shop/ab') })).toBe(allowed);
});

test('a comparison and an import need rights for the environment of the cluster', async () => {
  const request = { name: 'shop/a', environment: 'other/a', place: at('/srv/shop/b') };
  expect(await resultOf('mia', Clouds.method.compare, request)).toBe('access-denied');
  expect(await resultOf('mia', Clouds.method.import, request)).toBe('access-denied');
});

test('the usage of a mirror and its place do not show whether a hidden mirror exists', async () => {
  for (const mirror of ['m', 'none']) {
    expect(await resultOf('oda', Clouds.method.usage, { mirror })).toBe('mirror-not-found');
    expect(await resultOf('oda', Clouds.method.list, { place: { place: { case: 'mirror', value: mirror } } })).toBe(
      'mirror-not-found',
    );
  }
  expect(await resultOf('mia', Clouds.method.usage, { mirror: 'm' })).toBe('ok');
});

test.each([
  ['a workload with its own stamp', 'aws-lambda', 'default/m', ['shop/a'], 'ok'],
  ['a workload that it shares with another team', 'aws-lambda', 'default/m', ['other/a', 'shop/a'], 'place-mirrored'],
  ['an object of its own whose stamp names no mirror', 'file', '', ['shop/a'], 'ok'],
  ['an object of another team whose stamp names no mirror', 'file', '', ['other/a'], 'place-mirrored'],
])('a team that has a mirror at a place reads %s', async (_, provider, mirror, environments, expected) => {
  const need = { freshness: { kind: 'any' }, appliedIndex: 0, deadline: Infinity } as const;
  const { definition } = (await member.read(need, (tables) => readMirror(tables, 'default', 'm')))!;
  const reader = {
    namespace: 'default',
    definition: { ...definition, provider },
    clusterId: 'c',
    rights: api.modules.get(AccessControl).rightsOf({ principal: 'mia', groups: [] }),
    read: <T>(work: (snapshot: Snapshot) => T) => member.read(need, (tables) => work({ tables } as Snapshot)),
  };
  const stamps = environments.map((environment) => ({
    clusterId: mirror && 'c',
    mirror,
    environment,
    epoch: 1,
    revision: 1,
    valueHash: '0',
  }));
  const object = { key: 'k', environment: 'shop/a', changedMs: null, secret: true, variables: null, stamps: async () => stamps };
  const result = await requireOwners(reader, { objects: [object] }).then(
    () => 'ok',
    (error: Refused) => error.refusal.code,
  );
  expect(result).toBe(expected);
});
