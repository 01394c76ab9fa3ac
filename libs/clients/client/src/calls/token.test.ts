import { afterEach, describe, expect, test } from '@jest/globals';
import { Consistency, type GetRequest, type PipelineRequest } from '@env-cli/wire';

import { connect } from '../client.ts';
import type { EnvCliError } from '../errors/error.ts';
import { resultFor, refusal, FakeMember, FakeClusterState, type FakeMemberScript } from '../testing/fake-member.ts';
import { TokenStore } from './token.ts';

describe('the client stores the newest read token', () => {
  const cases = [
    // why                                                         stored  new  read began  replaced
    ['a later state', 5, 6, 'before', true],
    ['an earlier state', 5, 4, 'after', false],
    ['the same revision, by a read that began afterwards', 5, 5, 'after', true],
    ['the same revision, by a read that began before', 5, 5, 'before', false],
    ['the same revision, by a change', 5, 5, 'change', true],
    ['an earlier revision, by a change whose response was late', 5, 4, 'change', false],
  ] as const;
  test.each(cases)('the client stores the newest read token: %s', (_why, storedRevision, newRevision, began, taken) => {
    const keeper = new TokenStore();
    const before = keeper.generation;
    keeper.observe({ revision: BigInt(storedRevision), token: 'kept' }, null);
    const generation = { before, after: keeper.generation, change: null }[began];
    keeper.observe({ revision: BigInt(newRevision), token: 'answered' }, generation);
    expect(keeper.token).toBe(taken ? 'answered' : 'kept');
  });

  test('a dropped token does not remove a newer one', () => {
    const keeper = new TokenStore('given');
    keeper.observe({ revision: 9n, token: 'nine' }, null);
    keeper.drop('given');
    expect(keeper.token).toBe('nine');
    keeper.drop('nine');
    expect(keeper.token).toBe('');
    keeper.observe({ revision: 1n, token: 'one' }, null);
    expect(keeper.token).toBe('one');
  });
});

const lastGet = ({ messages }: FakeMember): GetRequest => messages.at(-1)?.calls[0]?.call.value as GetRequest;

const refusing = (reason: 'EPOCH_CHANGED' | 'TOKEN_FOREIGN'): FakeMemberScript => ({
  pipeline: (stream, request: PipelineRequest, self) =>
    self.response(
      stream,
      request.calls.map((call) => {
        const old = call.call.case === 'get' && call.call.value.options?.token !== '';
        return { id: call.id, result: old ? { case: 'error', value: refusal(reason) } : resultFor(self.state, call) };
      }),
    ),
});

describe('a read sends the token that its consistency level requires', () => {
  const ended: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ended.splice(0).toReversed()) await end();
  });

  async function setup(script: FakeMemberScript = {}) {
    const state = new FakeClusterState();
    const fake = await FakeMember.start(state, script);
    const client = await connect(fake.address, { backoff: { initialMs: 1, maxMs: 5 } });
    ended.push(
      () => fake.stop(),
      () => client.close(),
    );
    await client.environments.set('a', { X: '1' });
    return { fake, client };
  }

  test.each([
    ['none for a strong read', {}, Consistency.STRONG, ''],
    ['the token of the last write for read-your-writes', { consistency: 'read-your-writes' }, Consistency.READ_YOUR_WRITES, 't1'],
    ['none for an eventual read', { consistency: 'eventual' }, Consistency.EVENTUAL, ''],
    [
      'none for a read with a maximum lag',
      { consistency: { maxLagMs: 1500 } },
      Consistency.EVENTUAL,
      '',
      { maxLag: { seconds: 1n, nanos: 500_000_000 } },
    ],
    [
      'the token of the caller for read-your-writes',
      { consistency: 'read-your-writes', token: 'given' },
      Consistency.READ_YOUR_WRITES,
      'given',
    ],
    ['the token of the caller for a strong read', { token: 'given' }, Consistency.STRONG, 'given'],
    [
      'the token of the last write for an eventual read at a revision',
      { consistency: 'eventual', revision: 1 },
      Consistency.EVENTUAL,
      't1',
    ],
  ] as const)('a read sends a token: %s', async (_why, options, consistency, token, lag: object = {}) => {
    const { fake, client } = await setup();
    expect(client.token).toBe('t1');
    await client.environments.get('a', options);
    expect(lastGet(fake).options).toMatchObject({ consistency, token, ...lag });
  });

  test('if the stored token is from an earlier epoch, the client drops it and repeats the read', async () => {
    const { fake, client } = await setup(refusing('EPOCH_CHANGED'));
    await client.environments.get('a', { consistency: 'read-your-writes' });
    expect(lastGet(fake).options?.token).toBe('');
  });

  test('if a token of the caller is from an earlier epoch or another cluster, the read fails', async () => {
    const { client } = await setup(refusing('EPOCH_CHANGED'));
    const given = client.environments.get('a', { token: 'given' });
    await expect(given).rejects.toMatchObject({ reason: 'EPOCH_CHANGED' } satisfies Partial<EnvCliError>);
    const foreign = (await setup(refusing('TOKEN_FOREIGN'))).client.environments.get('a', { consistency: 'read-your-writes' });
    await expect(foreign).rejects.toMatchObject({ reason: 'TOKEN_FOREIGN' });
  });
});
