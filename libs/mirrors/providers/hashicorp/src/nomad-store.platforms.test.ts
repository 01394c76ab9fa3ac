import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { MirrorDefinition } from '@env-cli/mirroring';
import { hash } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { obstaclesIn } from '../../../../../test/support/adoption-rules.ts';
import { nomadUnderTest } from './testing/hashicorp-stores.ts';

/** Variables by path; a policy denies all others. The lock is that of developer.hashicorp.com/nomad/api-docs/variables/locks. */
const variables: Readonly<Record<string, object>> = {
  plain: { Items: { A: '1' }, ModifyIndex: 1 },
  lock: { Items: null, ModifyIndex: 2, Lock: { TTL: '15s', LockDelay: '1m' } },
};
let paths: readonly string[] = [];
const server = createServer(({ url = '' }, response) => {
  const path = /^\/v1\/var\/(\w+)/.exec(url)?.[1];
  const body = path === undefined ? paths.map((Path) => ({ Path })) : variables[path];
  response.writeHead(body === undefined ? 403 : 200).end(JSON.stringify(body));
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void server.close());

const target = () => nomadUnderTest(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);

async function countOwned(): Promise<number> {
  const { open, definition } = target();
  const provider = open(definition as MirrorDefinition, { owner: { clusterId: 'c0', mirror: 'default/m' }, hash });
  try {
    return await provider.countOwned({ read: (call) => call(new AbortController().signal) });
  } finally {
    await provider.close();
  }
}

test('locked and denied variables of Nomad are named, and stop no list or scan', async () => {
  paths = ['denied', 'lock', 'plain'];
  expect(await obstaclesIn(target())).toEqual({
    denied: expect.stringContaining('variables:read'),
    lock: 'the holder of a lock in Nomad',
    plain: null,
  });
  expect(await countOwned()).toBe(0);
});

test('a scan fails if the token can read no variable of Nomad', async () => {
  paths = ['denied'];
  await expect(countOwned()).rejects.toMatchObject({ permission: 'variables:read' });
});
