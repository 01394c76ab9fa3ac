import { Access, Environments, Mirrors } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import type { FaultSink } from '../errors/faults.ts';

const sink: FaultSink = { unexpected: () => undefined, broken: () => undefined };
let api: InProcessApi;

beforeEach(async () => {
  const member = FakeMember.alone();
  api = await InProcessApi.of(member, { deadlineMs: 5_000, faults: sink, hasTls: true });
  await switchAccessOn(member, [grantOf('mia', 'maintainer', 'shop/'), grantOf('mia', 'maintainer', 'web')]);
});
afterEach(() => api.close());

/** Reads all pages, and returns their names and the readable text of all page tokens. */
async function pagesOf(read: (pageToken: string) => Promise<{ readonly names: readonly string[]; readonly next: string }>) {
  const names: string[] = [];
  let tokens = '';
  for (let next = ''; ;) {
    const page = await read(next);
    names.push(...page.names);
    ({ next } = page);
    if (next === '') return { names, tokens };
    tokens += Buffer.from(next, 'base64url').toString('latin1');
  }
}

test('pages of tokens name only services for which the caller has the right `grant`', async () => {
  for (const service of ['a-hidden', 'shop/a', 'shop/a', 'shop/b', 'shop-hidden', 'web', 'web-hidden'])
    await api.call(Access.method.createToken, { service }, 'root');
  const { names, tokens } = await pagesOf(async (pageToken) => {
    const page = await api.call(Access.method.tokens, { pageSize: 1, pageToken }, 'mia');
    return { names: page.tokens.map(({ service }) => service), next: page.nextPageToken };
  });
  expect(names).toEqual(['shop/a', 'shop/a', 'shop/b', 'web']);
  expect(tokens).not.toContain('hidden');
});

test('grants are read again from the start if the rules change between two pages', async () => {
  const { nextPageToken: pageToken, version } = await api.call(Access.method.show, { pageSize: 1 }, 'root');
  const next = await api.call(Access.method.show, { pageSize: 1, pageToken }, 'root');
  expect(next).toMatchObject({ version, grants: [{ subject: 'mia' }] });
  await api.call(Access.method.change, { edits: [{ edit: { case: 'revoke', value: next.grants[0]! } }] }, 'root');
  await expect(api.call(Access.method.show, { pageSize: 1, pageToken }, 'root')).rejects.toMatchObject({
    refusal: { code: 'access-changed' },
  });
});

test('pages of a mirror name only environments that the caller can read, also after many others', async () => {
  const target = { provider: { case: 'file', value: { directory: '/srv/all' } } } as const;
  await api.call(Mirrors.method.create, { mirror: { name: 'all', scope: '/', target } }, 'root');
  const hidden = Array.from({ length: 5_100 }, (_, at) => `hidden/${at}`);
  const environments = [...hidden, 'shop/a', 'shop/b', 'shop-hidden', 'web', 'web-hidden'];
  while (environments.length > 0) {
    const operations = environments.splice(0, 100).map((name) => setOperation(name, {}));
    await api.call(Environments.method.write, { operations }, 'root');
  }
  const { names, tokens } = await pagesOf(async (pageToken) => {
    const page = await api.call(Mirrors.method.status, { name: 'all', pageSize: 1, pageToken }, 'mia');
    return { names: page.environments.map(({ environment }) => environment), next: page.nextPageToken };
  });
  expect(names).toEqual(['shop/a', 'shop/b', 'web']);
  expect(tokens).not.toContain('hidden');
});

test('the status of a mirror for one environment has only that one, and nothing if the caller cannot read it', async () => {
  const target = { provider: { case: 'file', value: { directory: '/srv/all' } } } as const;
  await api.call(Mirrors.method.create, { mirror: { name: 'all', scope: '/', target } }, 'root');
  const operations = ['hidden', 'shop/a', 'shop/b', 'shop/bb'].map((name) => setOperation(name, {}));
  await api.call(Environments.method.write, { operations }, 'root');
  const statusOf = (environment: string) => api.call(Mirrors.method.status, { name: 'all', environment, pageSize: 1 }, 'mia');
  expect(await statusOf('shop/b')).toMatchObject({ environments: [{ environment: 'shop/b' }], nextPageToken: '' });
  for (const name of ['hidden', 'shop/aa']) expect(await statusOf(name)).toMatchObject({ environments: [], nextPageToken: '' });
});
