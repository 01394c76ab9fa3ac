/** What a suite gets when it imports `@jest/globals`. The object `jest` has only the functions that the suites use. */
import { ModernFakeTimers } from '@jest/fake-timers';
import type * as Globals from '@jest/globals';
import { ModuleMocker } from 'jest-mock';

export let { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } = {} as typeof Globals;

/** jest-circus calls this before it loads a suite. */
export function setGlobalsForRuntime(globals: typeof Globals): void {
  ({ afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } = globals);
}

const mocker = new ModuleMocker(globalThis);
const timers = new ModernFakeTimers({ global: globalThis, config: { fakeTimers: {} } as never });

export const jest = {
  setTimeout: (timeoutMs: number): void => void Reflect.set(globalThis, Symbol.for('TEST_TIMEOUT_SYMBOL'), timeoutMs),
  fn: mocker.fn.bind(mocker),
  spyOn: mocker.spyOn.bind(mocker),
  replaceProperty: mocker.replaceProperty.bind(mocker),
  restoreAllMocks: mocker.restoreAllMocks.bind(mocker),
  // The streams and sockets of Node.js need the real `nextTick`.
  useFakeTimers: (options: Parameters<ModernFakeTimers['useFakeTimers']>[0]): void =>
    timers.useFakeTimers({ ...options, doNotFake: ['nextTick', ...(options?.doNotFake ?? [])] }),
  useRealTimers: timers.useRealTimers.bind(timers),
  advanceTimersByTime: timers.advanceTimersByTime.bind(timers),
  advanceTimersByTimeAsync: timers.advanceTimersByTimeAsync.bind(timers),
  advanceTimersToNextTimer: timers.advanceTimersToNextTimer.bind(timers),
  runAllTimersAsync: timers.runAllTimersAsync.bind(timers),
  getTimerCount: timers.getTimerCount.bind(timers),
  setSystemTime: timers.setSystemTime.bind(timers),
};
