import { fromBinary } from '@bufbuild/protobuf';
import {
  bundlesKey,
  Environments,
  furtherStartsMax,
  sharedMessagesKey,
  type WatchResponse,
  WatchResponseSchema,
} from '@env-cli/wire';
import { afterEach, expect, test } from '@jest/globals';

import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { TestClient, TestServer } from '../../../testing/test-server.ts';

const ids = Array.from({ length: 50 }, (_, n) => BigInt(n + 1));
const accepting = { [bundlesKey]: 'yes' };

let server: TestServer;
let client: TestClient;

afterEach(async () => {
  client.close();
  await server.close();
});

/** Starts watches of different environments on one stream. */
async function startWatches(metadata: Record<string, string>, progressIntervalMs = 60_000) {
  server = await TestServer.of(FakeMember.alone(), { options: { 'server.watch_progress_interval': progressIntervalMs } });
  client = new TestClient(server.address);
  const stream = client.stream(Environments, 'watch', { metadata });
  for (const watchId of ids)
    stream.send({ watchId, action: { case: 'start', value: { scope: { case: 'name', value: `e/${watchId}` } } } });
  return stream;
}

function partsOf(message: WatchResponse): WatchResponse[] {
  return message.bundle.length === 0 ? [message] : message.bundle.map((bytes) => fromBinary(WatchResponseSchema, bytes));
}

function progressIn(message: WatchResponse): WatchResponse[] {
  return partsOf(message).filter(({ event }) => event.case === 'progress');
}

test.each([
  ['share one message if the client accepts bundles', accepting, 10, 1],
  ['fill a bundle only up to its limit', accepting, 5_000, ids.length / 2],
  ['have their own messages for other clients', {}, 10, ids.length],
])('changes that are ready at the same time %s', async (_rule, metadata, valueBytes, messageCount) => {
  const stream = await startWatches(metadata);
  const readOneForEach = async (): Promise<WatchResponse[][]> => {
    const messages: WatchResponse[][] = [];
    while (messages.flat().length < ids.length) messages.push(partsOf((await stream.next())!));
    return messages;
  };
  const write = (letter: string) =>
    client.call(Environments, 'write', {
      operations: ids.map((id) => setOperation(`e/${id}`, { A: letter.repeat(valueBytes) })),
    });
  await readOneForEach();
  // After this change, no watch is late.
  await write('a');
  await readOneForEach();

  const { revision } = await write('b');
  const messages = await readOneForEach();
  stream.cancel();
  expect(messages).toHaveLength(messageCount);
  expect(messages.flat().toSorted((a, b) => Number(a.watchId) - Number(b.watchId))).toMatchObject(
    ids.map((watchId) => ({ watchId, revision, event: { value: { changes: [{ environment: `e/${watchId}` }] } } })),
  );
});

test('the progress of all idle watches of a stream needs one message', async () => {
  const stream = await startWatches(accepting, 20);
  const message = await stream.find((each) => progressIn(each).length === ids.length);
  stream.cancel();
  expect(progressIn(message).map(({ watchId }) => watchId)).toEqual(ids);
});

test('idle watches of different environments share their progress if the client accepts shared messages', async () => {
  const stream = await startWatches({ [sharedMessagesKey]: 'yes' }, 20);
  const { watchId, otherWatchIds, event } = await stream.find((each) => each.otherWatchIds.length === ids.length - 1);
  stream.cancel();
  expect([event.case, watchId, ...otherWatchIds]).toEqual(['progress', ...ids]);
});

test('the starts of one request share their reads of the state', async () => {
  const member = FakeMember.alone();
  server = await TestServer.of(member);
  client = new TestClient(server.address);
  const [stream, before] = [client.stream(Environments, 'watch'), member.readCount];
  const [first, ...furtherStarts] = ids.map((id) => ({ scope: { case: 'name', value: `e/${id}` } }) as const);
  stream.send({ watchId: 1n, action: { case: 'start', value: first! }, furtherStarts });
  await stream.find(({ watchId }) => watchId === ids.at(-1));
  stream.cancel();
  expect(member.readCount - before).toBeLessThan(ids.length);
});

test.each([
  ['a client that accepts bundles', accepting, true],
  ['another client', {}, false],
])('%s learns whether it can send further starts', async (_client, metadata, acceptsFurtherStarts) => {
  const stream = await startWatches(metadata);
  const [first] = partsOf((await stream.next())!);
  stream.cancel();
  expect(first!.event).toMatchObject({ case: 'started', value: { acceptsFurtherStarts } });
});

const startOf = (name: string) => ({ scope: { case: 'name', value: name }, startRevision: 1n }) as const;

test('each further start is a watch of its own, which gets only the earlier changes of its environment', async () => {
  server = await TestServer.of(FakeMember.alone());
  client = new TestClient(server.address);
  // The changes of `long` exceed those that a watch reads from the history of its environment.
  const revisions: Record<string, bigint[]> = { short: [], long: [], absent: [] };
  for (let n = 0; n < 80; n++) {
    const name = n % 10 === 0 ? 'short' : 'long';
    const { revision } = await client.call(Environments, 'write', { operations: [setOperation(name, { A: String(n) })] });
    revisions[name]!.push(revision);
  }
  const stream = client.stream(Environments, 'watch');
  const furtherStarts = ['not a name', 'long', 'absent'].map(startOf);
  stream.send({ watchId: 7n, action: { case: 'start', value: startOf('short') }, furtherStarts });
  const replies = new Map<bigint, string | undefined>();
  const received = new Map<bigint, bigint[]>();
  while (replies.size < 4 || [...received.values()].flat().length < 80) {
    const { watchId, event } = (await stream.next())!;
    if (event.case !== 'changes') replies.set(watchId, event.case);
    else received.set(watchId, [...(received.get(watchId) ?? []), ...event.value.changes.map(({ revision }) => revision)]);
  }
  stream.cancel();
  expect(Object.fromEntries(replies)).toEqual({ 7: 'started', 8: 'ended', 9: 'started', 10: 'started' });
  expect(Object.fromEntries(received)).toEqual({ 7: revisions['short'], 9: revisions['long'] });
});

test.each([
  ['with a cancel', 1n, { case: 'cancel', value: {} }, 1, 'needs the action start'],
  ['above their limit', 1n, { case: 'start', value: startOf('a') }, furtherStartsMax + 1, `at most ${furtherStartsMax}`],
  ['after the highest id', 2n ** 63n - 1n, { case: 'start', value: startOf('a') }, 1, 'leaves no numbers'],
] as const)('further starts %s end the stream', async (_case, watchId, action, count, problem) => {
  server = await TestServer.of(FakeMember.alone());
  client = new TestClient(server.address);
  const stream = client.stream(Environments, 'watch');
  stream.send({ watchId, action, furtherStarts: Array.from({ length: count }, () => startOf('b')) });
  await expect(stream.next()).rejects.toMatchObject({ message: expect.stringContaining(problem) });
});
