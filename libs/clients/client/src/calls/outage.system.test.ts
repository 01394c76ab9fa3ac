import { until } from '@env-cli/support/testing';
import { afterEach, expect, test } from '@jest/globals';

import { type Client, type ClientOptions, connect } from '../client.ts';
import type { EnvCliError } from '../errors/error.ts';
import { FakeClusterState, FakeMember } from '../testing/fake-member.ts';

const ended: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ended.splice(0)) await end();
});

const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    ({ reason }: EnvCliError) => reason,
  );

/** Starts calls, and loses the member after it has received them. It returns after a later call has given up on it. */
async function outcomesAcrossOutage(options: ClientOptions): Promise<Record<string, string>> {
  const state = new FakeClusterState();
  state.environments.set('a', new Map());
  const member = await FakeMember.start(state, { unary: { 'Mirrors.Wait': () => ({}) } });
  const client: Client = await connect(member.address, { timeoutMs: 100_000, backoff: { maxMs: 50 }, ...options });
  ended.push(
    () => client.close(),
    () => member.stop(),
  );

  const received = new Set<string | undefined>();
  member.script.pipeline = (_stream, { calls }) => calls.forEach(({ call }) => received.add(call.case));
  member.script.unary = { 'Mirrors.Wait': () => new Promise(() => received.add('unary')) };
  const write = outcomeOf(client.environments.set('a', { X: '1' }));
  const read = outcomeOf(client.environments.get('a'));
  const unary = outcomeOf(client.mirrors.wait());
  await until(() => received.size === 3);
  member.refuseConnections(true);
  await until(() => client.parts.members.current === null);
  // The second call starts after the others have returned to their queues.
  await outcomeOf(client.mirrors.wait());
  const unsent = await outcomeOf(client.environments.get('a'));

  delete member.script.pipeline;
  member.script.unary = { 'Mirrors.Wait': () => ({}) };
  member.refuseConnections(false);
  return { write: await write, read: await read, unary: await unary, unsent };
}

test('a call that a member has received is repeated until its own timeout, and only other calls end with UNREACHABLE', async () => {
  expect(await outcomesAcrossOutage({})).toEqual({
    write: 'done',
    read: 'done',
    unary: 'done',
    unsent: 'UNREACHABLE',
  });
});

test('a given connectTimeoutMs ends each call, except a write that may have been executed', async () => {
  expect(await outcomesAcrossOutage({ connectTimeoutMs: 1_000 })).toEqual({
    write: 'done',
    read: 'CONNECTION_LOST',
    unary: 'CONNECTION_LOST',
    unsent: 'UNREACHABLE',
  });
});
