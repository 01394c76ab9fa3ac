import assert from 'node:assert/strict';

import { type CloudPlaceSchema, Clouds, Mirrors } from '@env-cli/wire';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { TestClient, TestServer } from '../../testing/test-server.ts';

const identity = { subscriptionId: 'aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee' };
const apps = { provider: { case: 'azureFunctions', value: { resourceGroup: 'payments', identity } } } as const;
const files = { provider: { case: 'file', value: { directory: '/tmp/a' } } } as const;

let serving: TestServer;
let client: TestClient;

beforeEach(async () => {
  serving = await TestServer.of(FakeMember.alone());
  client = new TestClient(serving.address);
  await client.call(Mirrors, 'create', { mirror: { name: 'apps', scope: '/', target: apps } });
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

/** The results of a creation, an update and a deletion. */
function changesAt(place: MessageInitShape<typeof CloudPlaceSchema>): readonly Promise<unknown>[] {
  const variables = [{ name: 'A', value: '1' }];
  return [
    client.call(Clouds, 'create', { place, name: 'shop', variables }),
    client.call(Clouds, 'update', { place, name: 'shop', set: variables, version: 'x' }),
    client.call(Clouds, 'delete', { place, name: 'shop', version: 'x' }),
  ];
}

test.each([
  ['a target', { place: { case: 'target', value: apps } }],
  ['a mirror', { place: { case: 'mirror', value: 'apps' } }],
] as const)('a user cannot change workloads at the place of %s, and the refusal needs no call to them', async (_title, place) => {
  for (const change of changesAt(place)) {
    await expect(change).rejects.toMatchObject({
      reason: 'INVALID_FIELD',
      message: expect.stringContaining('create a mirror to them, and change the environment in the cluster'),
    });
  }
});

test('a change at another place opens the store', async () => {
  for (const change of changesAt({ place: { case: 'target', value: files } })) {
    await expect(change).rejects.toMatchObject({ reason: 'STORE_UNREADABLE' });
  }
});
