/** Connects the kit to the events of Jest. jest.config.js loads this file for every suite. */
import { addEventHandler } from 'jest-circus';

import { beginCount, endCount } from './failed-attempts.ts';
import { beginScope, describeParts, endScope } from './lifetime.ts';

/** A hook can install a tool or start a cluster, which takes many times longer on a busy machine. */
const hookMsMin = 300_000;

addEventHandler(async (event, { testTimeout, unhandledErrors }) => {
  if (event.name === 'hook_start') event.hook.timeout = Math.max(event.hook.timeout ?? testTimeout, hookMsMin);
  if (event.name === 'run_describe_start') beginScope();
  if (event.name === 'run_describe_finish') unhandledErrors.push(...(await endScope()));
  // Concurrent tests overlap, so their parts belong to their block.
  if (event.name === 'test_started' && !event.test.concurrent) beginScope();
  if (event.name === 'test_started') beginCount();
  if (event.name === 'test_done') {
    event.test.errors.push(...endCount());
    const seen = event.test.errors.length > 0 ? describeParts() : '';
    if (seen !== '') event.test.errors.push(Object.assign(new Error(seen), { stack: seen }));
    if (!event.test.concurrent) event.test.errors.push(...(await endScope()));
  }
  if (event.name === 'run_finish') unhandledErrors.push(...(await endScope()));
});
