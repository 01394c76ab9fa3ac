import { setImmediate as settled } from 'node:timers/promises';

import { create } from '@bufbuild/protobuf';
import { WriteRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { FakeEventLoop } from '../../testing/fake-event-loop.ts';
import { setOperation } from '../../testing/operations.ts';
import type { CallContext } from '../admission/call-context.ts';
import { Callers } from '../callers/callers.ts';
import { allowances } from '../callers/turns.ts';
import { writeInTurns } from './writes-in-turns.ts';
import type { WriteCallbacks } from './write-batch.ts';

/** Sends six writes. Each fills a slice, which is a quarter of the window. */
function sendSix(admit = () => ({}) as CallContext) {
  const loop = new FakeEventLoop();
  const request = create(WriteRequestSchema, {
    operations: [setOperation('app', { A: 'x'.repeat(64 * allowances.alone.writeWeightMax) })],
  });
  const [slices, failed]: [WriteCallbacks[], number[]] = [[], []];
  const sending = writeInTurns(
    { startBatch: ({ callbacks }) => void slices.push(callbacks) },
    new Callers(loop).turnsOf('bulk'),
    {
      requests: Array.from({ length: 6 }, () => request),
      admit,
      done: () => undefined,
      failed: (at) => void failed.push(at),
    },
  );
  const startedCount = async (): Promise<number> => {
    await settled();
    loop.pass();
    return slices.length;
  };
  return { slices, failed, sending, startedCount };
}

test('a slice waits until the previous one has started, and until the window has space', async () => {
  const { slices, startedCount } = sendSix();
  for (const count of [1, 2, 3, 4]) {
    expect([await startedCount(), await startedCount()]).toEqual([count, count]);
    slices.at(-1)!.started!();
  }
  expect(await startedCount()).toBe(4);
  slices[0]!.failed(0, new Error('refused'));
  expect(await startedCount()).toBe(5);
});

test('the remaining writes of a message fail without starting when their caller is no longer admitted', async () => {
  let count = 0;
  const { slices, failed, sending } = sendSix(() => {
    if (count++ > 0) throw new Error('blocked');
    return {} as CallContext;
  });
  slices[0]!.started!();
  await sending;
  expect([slices.length, failed]).toEqual([1, [1, 2, 3, 4, 5]]);
});
