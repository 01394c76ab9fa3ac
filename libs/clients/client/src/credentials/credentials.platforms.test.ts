import { ChangeKind } from '@env-cli/wire';
import { afterEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../../../../../test/support/aws-emulators.ts';
import { type ClientOptions, connect } from '../client.ts';
import { FakeClusterState, FakeMember, type FakeMemberScript, refusal } from '../testing/fake-member.ts';
import { tokenFunctionOf } from './token-source.ts';

const ended: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0).toReversed()) await end();
});

async function started(script: FakeMemberScript, options: ClientOptions) {
  const member = await FakeMember.start(new FakeClusterState(), script);
  ended.push(() => member.stop());
  const client = await connect(member.address, { backoff: { initialMs: 1, maxMs: 5 }, ...options });
  ended.push(() => client.close());
  return { member, client };
}

/** A JSON Web Token with a number that ends in a time in milliseconds. */
const jwt = (number: number, leftMs: number) =>
  `${number}.${Buffer.from(JSON.stringify({ exp: (Date.now() + leftMs) / 1_000 })).toString('base64url')}.x`;

test('calls and watches move to a new token before the old one ends, and nothing is lost', async () => {
  // The number rises with each step, so that further renewals on a slow machine do not change the result.
  let number = 1;
  const watchesBy = new Set<string>();
  const { member, client } = await started(
    {
      watch: (stream, { watchId, action }) => {
        if (action.case !== 'start') return;
        const from = Number(action.value.resumeToken.slice(1)) + 1;
        const bearer = String(stream.metadata.get('authorization')[0]).split('.')[0];
        const changes = [{ revision: BigInt(from), environment: 'a', kind: ChangeKind.UPDATED }];
        stream.write({ watchId, event: { case: 'started', value: {} }, resumeToken: `r${from - 1}` });
        if (bearer === `Bearer ${from - 1}`) return;
        watchesBy.add(`${bearer} from ${from}`);
        stream.write({
          watchId,
          event: { case: 'changes', value: { changes } },
          revision: BigInt(from),
          resumeToken: `r${from}`,
        });
      },
    },
    // The client waits at least a second before it renews a token.
    { credentials: async () => jwt(number, 1_500) },
  );
  const watch = client.environments.watch({ prefix: '' });
  const revisions: number[] = [];
  for await (const { revision } of watch) {
    revisions.push(revision);
    await client.environments.set('a', { X: `${revision}` }, { reason: `write ${revision}` });
    if (revisions.length === 3) break;
    number++;
  }
  expect(revisions).toEqual([1, 2, 3]);
  expect([...watchesBy]).toEqual(['Bearer 1 from 1', 'Bearer 2 from 2', 'Bearer 3 from 3']);
  expect([...member.state.executed.values()]).toEqual([1, 1, 1]);
  expect(member.pipelinesOpened).toBeGreaterThanOrEqual(3);
  expect(member.pipelinesOpened).toBeLessThanOrEqual(member.tokens.size);
  expect([...new Set([...member.tokens].map((token) => token.split('.')[0]))]).toEqual(['1', '2', '3']);
});

test('an expired token is replaced, and the call succeeds', async () => {
  let number = 0;
  const script = { refuse: (token: string) => (token === 'token-1' ? refusal('TOKEN_EXPIRED') : undefined) };
  const { client, member } = await started(script, { credentials: async () => `token-${++number}` });
  const { changed } = await client.environments.set('a', { X: '1' }, { reason: 'first' });
  expect(changed).toBe(true);
  expect([...member.state.executed.values()]).toEqual([1]);
  expect(number).toBe(2);
});

test('after two rejected tokens, calls and watches fail with the reason', async () => {
  let number = 0;
  const script = { refuse: () => refusal('TOKEN_REJECTED') };
  const { client } = await started(script, { credentials: async () => `token-${++number}` });
  await expect(client.environments.get('a')).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
  await expect(client.environments.set('a', { X: '1' })).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
  await expect(client.environments.watch({ prefix: '' }).next()).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
});

test('calls and watches with an expired service token fail with the reason, and not with a timeout', async () => {
  const { client } = await started({ refuse: () => refusal('TOKEN_EXPIRED') }, { credentials: async () => 'envcli_old' });
  await expect(client.environments.get('a')).rejects.toMatchObject({ reason: 'TOKEN_EXPIRED' });
  await expect(client.environments.set('a', { X: '1' })).rejects.toMatchObject({ reason: 'TOKEN_EXPIRED' });
  await expect(client.environments.watch({ prefix: '' }).next()).rejects.toMatchObject({ reason: 'TOKEN_EXPIRED' });
});

test('a client whose source fails reports this instead of an unreachable cluster', async () => {
  const failed = started({}, { credentials: () => Promise.reject(new Error('the vault is sealed')), connectTimeoutMs: 50 });
  await expect(failed).rejects.toMatchObject({ reason: 'TOKEN_UNAVAILABLE', message: 'no access token: the vault is sealed' });
});

test('a client whose source has not responded yet reports this instead of an unreachable cluster', async () => {
  const failed = started({}, { credentials: () => new Promise(() => undefined), connectTimeoutMs: 50 });
  await expect(failed).rejects.toMatchObject({ reason: 'TOKEN_UNAVAILABLE', message: expect.stringContaining('not responded') });
});

test('a token is not sent to another machine without encryption', async () => {
  const failed = connect('10.0.0.1', { credentials: async () => 'token', lazy: true });
  await expect(failed).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
});

const found = emulatorOrSkip('ministack');
(found === null ? describe.skip : describe)('AWS', () => {
  test('a workload at AWS gets a token of STS', async () => {
    const aws = await RunningEmulator.start(found!);
    ended.push(() => aws.stop());
    Object.assign(process.env, aws.clientEnv);
    const source = tokenFunctionOf({ kind: 'aws', audience: 'env-cli', region: 'eu-west-1', endpoint: aws.endpoint }, null);
    const token = (await source!(new AbortController().signal)) as string;
    expect(JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString())).toMatchObject({ aud: 'env-cli' });
  });
});
