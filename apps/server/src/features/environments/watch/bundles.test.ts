import { fromBinary } from '@bufbuild/protobuf';
import { bundlesKey, Environments, type WatchResponse, WatchResponseSchema } from '@env-cli/wire';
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
