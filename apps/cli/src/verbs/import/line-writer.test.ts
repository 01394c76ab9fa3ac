import type { Client, Operation } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { MirrorWait } from '../../writing/mirror-wait.ts';
import { LineWriter, lineWriterLimits } from './line-writer.ts';

const { writeEnvironmentsMax, writesInFlightMax, inFlightCharactersMax, readingWritesMax } = lineWriterLimits;

/** A cluster that finishes each write when the test says so. Records the names of the environments of each write. */
class SlowCluster {
  readonly writes: (readonly string[])[] = [];
  /** The error of the writes that finish from now on. */
  error: Error | null = null;
  readonly #finish: (() => void)[] = [];
  readonly client = {
    environments: {
      write: async ({ operations }: { readonly operations: readonly Operation[] }) => {
        this.writes.push(operations.map(({ environment }) => environment));
        await new Promise<void>((resolve) => this.#finish.push(resolve));
        if (this.error !== null) throw this.error;
        return { changed: true, mirrorsStuck: [] };
      },
    },
  } as unknown as Client;

  finishFirst(): void {
    this.#finish.shift()!();
  }

  finishAll(): void {
    for (const finish of this.#finish.splice(0)) finish();
  }
}

function writerTo({ client }: SlowCluster): LineWriter {
  return new LineWriter(client, { replace: false, createIfAbsent: true, write: {}, onWritten: () => undefined });
}

const environment = (name: string) => ({ name, variables: {}, labels: {}, description: '' });

/** Lets all promises continue that do not wait for the cluster. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a line waits for the write of an earlier line with the same environment', async () => {
  const cluster = new SlowCluster();
  const writer = writerTo(cluster);
  await writer.add(1, environment('a'), 10);
  await writer.add(2, environment('a'), 10);
  await writer.sendIfIdle();
  const later = writer.add(3, environment('a'), 10).then(() => writer.end());
  await settled();
  expect(cluster.writes).toEqual([['a', 'a']]);
  cluster.finishAll();
  await settled();
  expect(cluster.writes).toEqual([['a', 'a'], ['a']]);
  cluster.finishAll();
  await later;
  expect(writer).toMatchObject({ written: 3, changed: true, failed: null });
});

test('the number of writes in flight is limited', async () => {
  const cluster = new SlowCluster();
  const writer = writerTo(cluster);
  let added = 0;
  const all = (async () => {
    for (; added < 2 * writesInFlightMax * writeEnvironmentsMax; added++) await writer.add(added, environment(`e${added}`), 10);
    await writer.end();
  })();
  await settled();
  expect(cluster.writes).toHaveLength(writesInFlightMax);
  expect(added).toBe((writesInFlightMax + 1) * writeEnvironmentsMax);
  while (writer.written < 2 * writesInFlightMax * writeEnvironmentsMax) {
    cluster.finishAll();
    await settled();
  }
  await all;
});

test('lines that arrive during a write are sent when it ends, without further input', async () => {
  const cluster = new SlowCluster();
  const writer = writerTo(cluster);
  await writer.add(1, environment('a'), 10);
  await writer.sendIfIdle();
  await writer.add(2, environment('b'), 10);
  await writer.sendIfIdle();
  expect(cluster.writes).toEqual([['a']]);
  const later = writer.add(3, environment('a'), 10);
  cluster.finishAll();
  await settled();
  expect(cluster.writes).toEqual([['a'], ['b']]);
  cluster.finishAll();
  await later;
  await settled();
  expect(cluster.writes).toEqual([['a'], ['b'], ['a']]);
  cluster.finishAll();
  await writer.end();
  expect(writer.written).toBe(3);
});

test('the length of the lines in flight is limited, and a longer line is written alone', async () => {
  const cluster = new SlowCluster();
  const writer = writerTo(cluster);
  const lengths = [inFlightCharactersMax / 2, inFlightCharactersMax / 2, 1, 2 * inFlightCharactersMax, 1];
  const all = (async () => {
    for (const [i, length] of lengths.entries()) await writer.add(i, environment(`e${i}`), length);
    await writer.end();
  })();
  for (const expected of [['e0', 'e1'], ['e2'], ['e3'], ['e4']]) {
    await settled();
    expect(cluster.writes.splice(0).flat()).toEqual(expected);
    cluster.finishAll();
  }
  await all;
});

/** A writer with twice as many writes as can look for temporary values at once. Each environment has such a value. */
async function queuedWriter(cluster: SlowCluster): Promise<LineWriter> {
  const names = Array.from({ length: 2 * readingWritesMax * writeEnvironmentsMax }, (_, at) => `e${at}`);
  const client = Object.assign(cluster.client, {
    requests: { temporaryValues: () => names.map((name) => ({ environment: name })) },
    regions: { list: () => Promise.resolve({ regions: [] }) },
  });
  const writer = new LineWriter(client, {
    replace: false,
    createIfAbsent: true,
    write: {},
    wait: new MirrorWait({}),
    onWritten: () => undefined,
  });
  for (const [at, name] of names.entries()) await writer.add(at, environment(name), 10);
  return writer;
}

test('the number of writes that look for temporary values at the same time is limited', async () => {
  const cluster = new SlowCluster();
  const writer = await queuedWriter(cluster);
  const ended = writer.end();
  for (const count of [readingWritesMax, 2 * readingWritesMax]) {
    await settled();
    expect(cluster.writes).toHaveLength(count);
    cluster.finishAll();
  }
  await ended;
  expect(writer).toMatchObject({ written: 2 * readingWritesMax * writeEnvironmentsMax, failed: null });
});

test('a queued write does not start after an earlier line has failed', async () => {
  const cluster = new SlowCluster();
  const writer = await queuedWriter(cluster);
  const ended = writer.end();
  await settled();
  cluster.error = new Error('no response');
  cluster.finishFirst();
  await settled();
  cluster.finishAll();
  await settled();
  expect(cluster.writes).toHaveLength(readingWritesMax);
  await ended;
  expect(writer).toMatchObject({ written: 0, failed: { line: 0, error: cluster.error } });
});
