import assert from 'node:assert/strict';

import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  Consistency,
  Environments,
  type PipelineCallSchema,
  type PipelineResponse,
  type PipelineResult,
  Sessions,
} from '@env-cli/wire';

import { MemberUnavailable } from '../../../member/member.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { infoOf, TestServer, TestClient, type CallFailed, type TestStream } from '../../../testing/test-server.ts';

type PipelineStream = TestStream<typeof Environments.method.pipeline.input, typeof Environments.method.pipeline.output>;

let member: FakeMember;
let serving: TestServer;
let client: TestClient;
let pipeline: PipelineStream;

beforeEach(async () => {
  member = FakeMember.alone();
  serving = await TestServer.of(member);
  client = new TestClient(serving.address);
  pipeline = client.stream(Environments, 'pipeline');
});
afterEach(async () => {
  pipeline.cancel();
  await pipeline.next().catch(() => null);
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

type CallInit = MessageInitShape<typeof PipelineCallSchema>;

function setCall(id: number, environment: string, value: string): CallInit {
  return { id: BigInt(id), call: { case: 'write', value: { operations: [setOperation(environment, { A: value }, false)] } } };
}

function getCall(id: number, name: string, options: object = {}): CallInit {
  return { id: BigInt(id), call: { case: 'get', value: { name, options } } };
}

/** Reads this number of results, and returns the messages too. */
async function receiveResults(count: number): Promise<{ results: PipelineResult[]; messages: PipelineResponse[] }> {
  const results: PipelineResult[] = [];
  const messages: PipelineResponse[] = [];
  while (results.length < count) {
    const message = await pipeline.next();
    assert.ok(message !== null, 'the stream is open until all calls have a result');
    messages.push(message);
    results.push(...message.results);
  }
  return { results, messages };
}

test('the results of a thousand writes in one message share a few headers, and each write has one result', async () => {
  pipeline.send({ calls: Array.from({ length: 1_000 }, (_, id) => setCall(id + 1, `e/${id}`, 'x')) });
  const { results, messages } = await receiveResults(1_000);
  expect(results.map(({ id }) => Number(id)).toSorted((a, b) => a - b)).toEqual(Array.from({ length: 1_000 }, (_, id) => id + 1));
  expect(messages.length).toBeLessThan(100);
  expect(messages.at(-1)?.header?.revision).toBe(1_000n);
  expect(results[0]).toMatchObject({ result: { case: 'write', value: { changed: true, revision: 1n } } });
});

test('writes in one message are applied in their order', async () => {
  pipeline.send({ calls: Array.from({ length: 50 }, (_, id) => setCall(id + 1, 'same', String(id))) });
  const { results } = await receiveResults(50);
  expect(results.map(({ result }) => (result.case === 'write' ? Number(result.value.revision) : 0))).toEqual(
    Array.from({ length: 50 }, (_, at) => at + 1),
  );
});

/** Writes that fill several slices. */
function manySecrets(): CallInit[] {
  const values = Object.fromEntries(Array.from({ length: 256 }, (_, at) => [`V${at}`, 'x']));
  return Array.from({ length: 64 }, (_, at) => ({
    id: BigInt(at + 1),
    call: { case: 'write', value: { operations: [setOperation(`e/${at}`, values, true)] } },
  }));
}

test('no later write overtakes the writes of a message that needs several turns', async () => {
  pipeline.send({ calls: manySecrets() });
  pipeline.send({ calls: [setCall(65, 'last', 'x')] });
  const { results } = await receiveResults(65);
  expect(results.map(({ result }) => result.case === 'write' && result.value.revision)).toEqual(results.map(({ id }) => id));
});

test('a stream continues after all slices of a message have failed', async () => {
  member.leaderless = true;
  pipeline.send({ calls: manySecrets() });
  const { results } = await receiveResults(64);
  expect(new Set(results.flatMap(({ id, result }) => (result.case === 'error' ? id : []))).size).toBe(64);
  member.leaderless = false;
  pipeline.send({ calls: [setCall(65, 'last', 'x')] });
  expect((await receiveResults(1)).results[0]!.result.case).toBe('write');
});

test('the slices of a message fail together if the first one gets no state', async () => {
  const read = jest.spyOn(member, 'read').mockRejectedValue(new MemberUnavailable('no-leader', 'there is no leader.'));
  pipeline.send({ calls: manySecrets() });
  const { results } = await receiveResults(64);
  expect(new Set(results.flatMap(({ id, result }) => (result.case === 'error' ? id : []))).size).toBe(64);
  expect(read).toHaveBeenCalledTimes(1);
});

test('reads in one message use the same state', async () => {
  pipeline.send({ calls: [setCall(1, 'a', '1'), setCall(2, 'b', '1')] });
  await receiveResults(2);
  pipeline.send({
    calls: [getCall(3, 'a'), getCall(4, 'b'), { id: 5n, call: { case: 'batchGet', value: { names: ['a', 'b'] } } }],
  });
  const { results, messages } = await receiveResults(3);
  expect(results.map(({ result }) => result.case)).toEqual(['get', 'get', 'batchGet']);
  expect(messages).toHaveLength(1);
});

test('the token of a response makes its changes visible to a read on another connection', async () => {
  pipeline.send({ calls: [setCall(1, 'a', 'mine')] });
  const { messages } = await receiveResults(1);
  const { environment } = await client.call(Environments, 'get', { name: 'a', options: { token: messages[0]!.header!.token } });
  expect(environment?.variables[0]?.value).toBe('mine');
});

test('a failed call returns its error, and the other calls continue', async () => {
  pipeline.send({
    calls: [
      getCall(1, 'none'),
      getCall(2, 'NO NAME'),
      { id: 3n },
      getCall(4, 'none', { token: 'x' }),
      { id: 5n, call: { case: 'write', value: {} } },
      setCall(6, 'fine', 'x'),
    ],
  });
  const { results } = await receiveResults(6);
  const reasons = results
    .toSorted((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ result }) => (result.case === 'error' ? infoOf(result.value)?.reason : result.case));
  expect(reasons).toEqual([
    'ENVIRONMENT_NOT_FOUND',
    'INVALID_FIELD',
    'INVALID_FIELD',
    'TOKEN_MALFORMED',
    'INVALID_FIELD',
    'write',
  ]);
});

test('a retried write in a session is applied once', async () => {
  const sessionId = new Uint8Array(16).fill(9);
  await client.call(Sessions, 'open', { sessionId });
  const session = { sessionId, sequence: 1n, firstIncomplete: 1n };
  const inSession = (id: number, value: string): CallInit => {
    const operations = [setOperation('once', { A: value }, false)];
    return { id: BigInt(id), call: { case: 'write', value: { operations, session } } };
  };
  pipeline.send({ calls: [inSession(1, 'x')] });
  const { results: first } = await receiveResults(1);
  pipeline.send({ calls: [inSession(2, 'x')] });
  const { results: second } = await receiveResults(1);
  expect(first[0]?.result.value).toMatchObject({ changed: true, replayed: false });
  expect(second[0]?.result.value).toMatchObject({
    changed: true,
    replayed: true,
    revision: (first[0]!.result.value as { revision: bigint }).revision,
  });
});

/** The reason for which the stream ended. */
async function reasonOf(): Promise<string> {
  try {
    for (;;) if ((await pipeline.next()) === null) return 'ended';
  } catch (error) {
    return (error as CallFailed).reason;
  }
}

describe('invalid use of a pipeline ends the stream', () => {
  test('a stream ends if a client reuses the id of a pending call', async () => {
    pipeline.send({ calls: [setCall(1, 'a', 'x'), setCall(1, 'b', 'x')] });
    expect(await reasonOf()).toBe('CALL_ID_TAKEN');
  });

  test('a stream ends if a message contains too many calls', async () => {
    pipeline.send({ calls: Array.from({ length: 1_025 }, (_, id) => getCall(id + 1, 'a')) });
    expect(await reasonOf()).toBe('INVALID_FIELD');
  });
});

test('large results are split into messages below the default limit of clients', async () => {
  const value = 'x'.repeat(200 * 1024);
  pipeline.send({ calls: [setCall(1, 'large', value)] });
  await receiveResults(1);
  pipeline.send({ calls: Array.from({ length: 40 }, (_, id) => getCall(id + 2, 'large')) });
  const { results, messages } = await receiveResults(40);
  expect(results.every(({ result }) => result.case === 'get' && result.value.environment?.variables[0]?.value === value)).toBe(
    true,
  );
  expect(Math.max(...messages.map((message) => message.results.length))).toBeLessThanOrEqual(5);
});

test('a client that ends its side receives all pending results before the stream ends', async () => {
  pipeline.send({ calls: [setCall(1, 'a', 'x'), setCall(2, 'b', 'x')] });
  pipeline.end();
  await receiveResults(2);
  expect(await pipeline.next()).toBeNull();
});

test('a stopping member finishes the received calls and ends the stream', async () => {
  pipeline.send({ calls: [setCall(1, 'a', 'x')] });
  await receiveResults(1);
  serving.modules.drain();
  expect(await pipeline.next()).toBeNull();
});

test('if a client does not read responses, the member accepts no more calls after a few MiB', async () => {
  const value = 'x'.repeat(64 * 1024);
  pipeline.send({ calls: [setCall(1, 'large', value)] });
  await receiveResults(1);
  pipeline.call.pause();
  const variables = ['A', ...Array.from({ length: 100 }, (_, at) => `V${String(at).padStart(100, '0')}`)];
  const before = member.readCount;
  for (let id = 2; id < 2_000; id++)
    pipeline.send({ calls: [{ id: BigInt(id), call: { case: 'get', value: { name: 'large', variables } } }] });
  // Each of these calls takes a turn of the event loop, in which the server could read more from the first stream.
  const other = client.stream(Environments, 'pipeline');
  for (let id = 1; id <= 200; id++) {
    other.send({ calls: [getCall(id, 'none')] });
    await other.next();
  }
  other.cancel();
  // 8 MiB are pending at the member. The buffers of the client take 16 more messages of up to 1 MiB.
  expect(member.readCount - before - 200).toBeGreaterThan(100);
  expect(member.readCount - before - 200).toBeLessThan(700);
});

test('a member with a hanging disk sends even eventual reads to another member', async () => {
  member.disk.stall();
  const options = { consistency: Consistency.EVENTUAL };
  pipeline.send({ calls: [getCall(1, 'app', options)] });
  const { results } = await receiveResults(1);
  expect(results[0]!.result).toMatchObject({
    case: 'error',
    value: { message: expect.stringContaining('disk of this member hangs') },
  });
  await expect(client.call(Environments, 'get', { name: 'app', options })).rejects.toMatchObject({ reason: 'NO_LEADER' });
});
