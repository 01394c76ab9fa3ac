import { type RunProgress, TargetError } from '@env-cli/outbox';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { Runs } from './runs.ts';

let runs: Runs<null>;
let started: { readonly progress: RunProgress; readonly reject: (error: Error) => void }[];

beforeEach(() => {
  jest.useFakeTimers();
  runs = new Runs();
  started = [];
});
afterEach(() => void jest.useRealTimers());

function work(progress: RunProgress): Promise<void> {
  return new Promise((_resolve, reject) => void started.push({ progress, reject }));
}

const start = () => runs.attend({ id: '', subject: 'mia', state: null, work }, Infinity);

async function attend(id = '', subject = 'mia') {
  const [{ run }] = await Promise.all([
    runs.attend({ id, subject, state: null, work }, Infinity),
    jest.advanceTimersByTimeAsync(1_000),
  ]);
  return run;
}

test('a run continues across calls, reports its time without progress, and ends with the problem of the target', async () => {
  const { id } = await attend();
  for (let call = 0; call < 8; call++) await attend(id);
  expect(await attend(id)).toMatchObject({ id, done: false, stalled: { seconds: 10n } });
  started[0]!.progress.advanced();
  started[0]!.progress.compared();
  expect(await attend(id)).toMatchObject({ comparedCount: 1n, stalled: { seconds: 1n } });
  started[0]!.reject(new TargetError('refused', 'no access'));
  expect(await attend(id)).toMatchObject({ id, done: true, problem: 'no access' });
});

test('a run stops without calls, and another caller cannot continue it', async () => {
  const { id } = await attend();
  expect((await attend(id, 'eve')).id).not.toBe(id);
  await jest.advanceTimersByTimeAsync(5_000);
  expect(started[0]!.progress.stopSignal.stopped).toBe(true);
  expect((await attend(id)).id).not.toBe(id);
});

test('the number of runs has a limit', async () => {
  for (let count = 0; count < 64; count++) void start();
  await expect(start()).rejects.toThrow('already runs 64');
});
