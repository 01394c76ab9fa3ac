import { afterEach, expect, jest, test } from '@jest/globals';

import { EnvCliError } from '../errors/error.ts';
import { LiveFollower } from './live-follower.ts';

afterEach(() => void jest.useRealTimers());

function ignore(): void {}

test.each(['ACCESS_DENIED', 'TOKEN_REJECTED', 'IDENTITY_BLOCKED'] as const)('a follower pauses 30 s after %s', async (reason) => {
  jest.useFakeTimers();
  const refuse = jest.fn((): never => {
    throw new EnvCliError({ reason, message: 'refused' });
  });
  const stop = new AbortController();
  const ended = new LiveFollower({
    services: {
      environments: { get: refuse, watch: refuse },
      backoff: { initialMs: 50, maxMs: 2_000 },
      random: () => 1,
      hasIssuedToken: () => false,
    },
    target: { name: 'a', namespace: 'default', view: 'full', consistency: 'strong', token: undefined },
    listener: {
      hasValues: () => true,
      onState: ignore,
      onDeleted: ignore,
      onConfirmed: ignore,
      onUnavailable: ignore,
      onHistoryReset: ignore,
    },
    signal: stop.signal,
  }).run();
  await jest.advanceTimersByTimeAsync(59_000);
  stop.abort();
  await ended;
  expect(refuse).toHaveBeenCalledTimes(2);
});
