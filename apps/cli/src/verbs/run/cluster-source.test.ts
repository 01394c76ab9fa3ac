import { type Client, EnvCliError } from '@env-cli/client';
import { expect, jest, test } from '@jest/globals';

import type { Invocation } from '../../invocation.ts';

const delaysMs: number[] = [];
jest.unstable_mockModule('node:timers/promises', () => ({
  setTimeout: (delayMs: number) => (delaysMs.push(delayMs) < 7 ? Promise.resolve() : Promise.reject(new Error('ended'))),
}));
const { ClusterSource } = await import('./cluster-source.ts');

function ignore(): void {}

test.each([
  ['ACCESS_DENIED', 30_000],
  ['TOKEN_REJECTED', 30_000],
  ['IDENTITY_BLOCKED', 30_000],
  ['UNREACHABLE', 1_000],
] as const)('after repeated %s, run --watch pauses %i ms', async (reason, delayMs) => {
  delaysMs.length = 0;
  const refuse = (): Promise<unknown> => Promise.reject(new EnvCliError({ reason, message: 'refused' }));
  const get = jest.fn(refuse).mockResolvedValueOnce({ environment: { variables: [] }, header: { revision: 1 } });
  const client = {
    environments: { get: (_name: string) => get(), watch: (_options: object) => ({ started: refuse() }) },
  } as Client;
  const [source] = await ClusterSource.readAll({ settings: {} } as Invocation, client, ['a']);
  const listener = {
    signal: new AbortController().signal,
    onChange: ignore,
    onDeleted: ignore,
    onStopped: ignore,
    onResumed: ignore,
  };
  await expect(source!.follow(listener)).rejects.toThrow('ended');
  expect([delaysMs[0], delaysMs.at(-1)]).toEqual([1_000, delayMs]);
});
