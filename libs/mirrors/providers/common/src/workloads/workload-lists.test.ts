import { type ReadCalls, TargetDenial, TargetError } from '@env-cli/outbox';
import { expect, test } from '@jest/globals';

import { MemoryPlatform } from './testing/memory-platform.ts';
import { targetOf } from './testing/workload-under-test.ts';
import { WorkloadStore } from './workload-store.ts';

const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };
const locked = new TargetError('refused', 'it is locked');
const denied = new TargetDenial(new TargetError('refused', 'it is denied'), 'read');

function storeWith(errors: Readonly<Record<string, TargetError>>) {
  const platform = new MemoryPlatform();
  for (const name of ['other', 'shop']) platform.deploy(name, { PORT: '80' });
  for (const [name, error] of Object.entries(errors)) platform.listErrors.set(name, error);
  const store = new WorkloadStore(targetOf(), { owner: { clusterId: 'c', mirror: 'm' }, hash: () => '0' }, platform);
  const list = async (environment: string | null) => {
    const found = [];
    for await (const { key, problem } of store.objects({ environment, withValues: true }, calls)) found.push([key, problem]);
    return Object.fromEntries(found);
  };
  return { store, list };
}

test.each([locked, denied])('a list names a workload that cannot be read because $message, and continues', async (error) => {
  const { store, list } = storeWith({ other: error });
  expect(await list(null)).toStrictEqual({ other: `cannot be read (${error.message})`, shop: undefined });
  expect(await list('shop')).toStrictEqual({ shop: undefined });
  expect(await store.countOwned(calls)).toBe(0);
  await expect(list('other')).rejects.toBe(error);
});

test('a list of workloads fails if the mirror may read none of them', async () => {
  await expect(storeWith({ other: locked, shop: denied }).list(null)).rejects.toBe(denied);
});

test('a list of workloads fails after a temporary error, because another attempt can see all of them', async () => {
  const error = new TargetError('throttled', 'too many calls');
  await expect(storeWith({ other: error }).store.countOwned(calls)).rejects.toBe(error);
});
