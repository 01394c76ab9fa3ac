import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

import { expect, test } from '@jest/globals';
import { Environments, type WatchStart } from '@env-cli/wire';

import type { MemoryReport } from '../../../testing/stopped-reader.ts';
import { TestClient } from '../../../testing/test-server.ts';

const events = 50_000;
const allowedBytes = 16 * 1024 * 1024;

function serve(): ChildProcess {
  const script = fileURLToPath(new URL('../../../testing/stopped-reader.ts', import.meta.url));
  return fork(script, { execArgv: ['--expose-gc', '--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning'] });
}

/** The memory of the process after these events, with a client that stopped reading or without a client. */
async function measure(withReader: boolean): Promise<MemoryReport> {
  const child = serve();
  const [{ port }] = (await once(child, 'message')) as [{ readonly port: number }];
  const client = new TestClient(`127.0.0.1:${port}`);
  if (withReader) {
    const watch = client.stream(Environments, 'watch');
    watch.send({ watchId: 1n, action: { case: 'start', value: { scope: { case: 'prefix', value: '' } } } });
    await watch.next();
    watch.call.pause();
  }
  child.send({ write: events });
  const [report] = (await once(child, 'message')) as [MemoryReport];
  client.close();
  child.kill();
  await once(child, 'exit');
  return report;
}

test('a client that stops reading costs less than 16 MiB', async () => {
  const control = await measure(false);
  const stopped = await measure(true);
  expect([control.watches, stopped.watches, control.revision, stopped.revision]).toEqual([0, 1, events, events]);
  expect(stopped.bytes - control.bytes).toBeLessThan(allowedBytes);
});

const clientsCount = 100;
const clientWrites = 5_000;
/** These writes exceed the buffers of a connection. They stay below the backlog of a stream, so that no watch becomes late. */
const fillingWrites = 500;

/** Starts watches on a stream of the client, and waits until the member has accepted them. */
async function startWatches(client: TestClient, scopes: readonly WatchStart['scope'][]) {
  const stream = client.stream(Environments, 'watch');
  for (const [i, scope] of scopes.entries()) stream.send({ watchId: BigInt(i + 1), action: { case: 'start', value: { scope } } });
  for (let started = 0; started < scopes.length;) if ((await stream.next())?.event.case === 'started') started++;
  return stream;
}

/** Resolves when each client has received what the member sent before, and the member has received the reply to it. */
async function exchangeMessages(clients: readonly TestClient[]): Promise<void> {
  // The fake member serves only watches, so it refuses this call without any other work.
  for (let trip = 0; trip < 2; trip++)
    await Promise.all(clients.map((client) => expect(client.call(Environments, 'get', {})).rejects.toThrow('UNIMPLEMENTED')));
}

/** Reads a number of changes, and returns their revisions. */
async function readRevisions(stream: Awaited<ReturnType<typeof startWatches>>, count: number): Promise<readonly number[]> {
  const revisions: number[] = [];
  while (revisions.length < count) {
    const { event } = (await stream.next())!;
    if (event.case === 'changes') revisions.push(...event.value.changes.map(({ revision }) => Number(revision)));
  }
  return revisions;
}

test('100 clients with 10,000 watches that never read need bounded memory, and a reading client gets all changes', async () => {
  const child = serve();
  const [{ port }] = (await once(child, 'message')) as [{ readonly port: number }];
  const [reader, ...stopped] = Array.from({ length: clientsCount + 1 }, () => new TestClient(`127.0.0.1:${port}`));
  const scopes = Array.from({ length: 100 }, (_, i) => ({ case: 'name', value: `e/${i}` }) as const);
  const write = async (count: number): Promise<MemoryReport> => {
    child.send({ write: count, environments: scopes.length });
    return ((await once(child, 'message')) as [MemoryReport])[0];
  };
  try {
    const reading = await startWatches(reader!, [{ case: 'prefix', value: '' }]);
    const empty = await write(0);
    const control = await write(clientWrites);
    const streams = await Promise.all(stopped.map((client) => startWatches(client, scopes)));
    for (const stream of streams) stream.call.pause();
    // A paused client still reads until its buffers are full. If its watches are late by then, they read the change log for it.
    // Each step has one change for each watch, so that the size of the unsent messages does not depend on the speed of the client.
    for (let written = 0; written < fillingWrites; written += scopes.length) {
      await write(scopes.length);
      await exchangeMessages(stopped);
    }
    let filled = await write(0);
    for (let before = -1; before !== filled.messages; filled = await write(0)) {
      before = filled.messages;
      await exchangeMessages(stopped);
    }
    const first = await write(clientWrites - fillingWrites);
    const second = await write(clientWrites);
    const revisions = Array.from({ length: 3 * clientWrites }, (_, i) => i + 1);
    expect(await readRevisions(reading, revisions.length)).toEqual(revisions);
    expect(second.watches).toBe(clientsCount * scopes.length + 1);
    // The fake member keeps its history in memory.
    const historyBytes = control.bytes - empty.bytes;
    expect(first.bytes - control.bytes - historyBytes).toBeLessThan(clientsCount * 512 * 1024);
    expect(second.bytes - first.bytes - historyBytes).toBeLessThan(clientsCount * 32 * 1024);

    // A client that reads again has lost nothing.
    streams[0]!.call.resume();
    const late = await readRevisions(streams[0]!, 2 * clientWrites);
    expect(late.toSorted((a, b) => a - b)).toEqual(revisions.slice(clientWrites));
  } finally {
    for (const client of [reader!, ...stopped]) client.close();
    child.kill();
    await once(child, 'exit');
  }
});
