import { setImmediate as loopPassed } from 'node:timers/promises';

import { expect, test } from '@jest/globals';

import { promptMsMax, TurnScheduler } from './turn-scheduler.ts';

/** A scheduler that has had one turn, which the result does not count. */
async function startedScheduler(inTurn: (scheduler: TurnScheduler) => void = () => undefined) {
  const thread = { nowMs: 0, idleMs: 0, turns: -1 };
  const scheduler: TurnScheduler = new TurnScheduler(
    () => {
      if (++thread.turns > 0) inTurn(scheduler);
    },
    { nowMs: () => thread.nowMs, idleMs: () => thread.idleMs },
  );
  scheduler.schedule();
  await loopPassed();
  return { scheduler, thread };
}

test.each([
  // event, request, milliseconds since the last turn, idle milliseconds among them, turns before the next event
  ['that woke the thread', 'schedulePromptly', 1, 1, 1],
  ['on a busy thread', 'schedulePromptly', 1, 0, 0],
  ['after a pause', 'schedulePromptly', promptMsMax, promptMsMax, 0],
  ['that needs no prompt turn', 'schedule', 1, 1, 0],
] as const)('an event %s gets exactly one turn, at the right time', async (_event, request, nowMs, idleMs, promptTurns) => {
  const { scheduler, thread } = await startedScheduler();
  Object.assign(thread, { nowMs, idleMs });
  scheduler[request]();
  scheduler[request]();
  expect(thread.turns).toBe(0);
  await new Promise<void>((resolve) => queueMicrotask(resolve));
  expect(thread.turns).toBe(promptTurns);
  await loopPassed();
  expect(thread.turns).toBe(1);
});

test('a turn that requests another one does not delay the events of the thread', async () => {
  let requestsLeft = 5;
  const { scheduler, thread } = await startedScheduler((same) => {
    if (requestsLeft-- > 0) same.schedulePromptly();
  });
  Object.assign(thread, { nowMs: 1, idleMs: 1 });
  scheduler.schedulePromptly();
  await loopPassed();
  expect(thread.turns).toBe(1);
});
