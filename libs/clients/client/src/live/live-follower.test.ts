import { afterEach, expect, jest, test } from '@jest/globals';

import type { Environment } from '../environments/environment.ts';
import { EnvCliError } from '../errors/error.ts';
import { LiveFollower } from './live-follower.ts';
import type { Handover } from './live-options.ts';

afterEach(() => void jest.useRealTimers());

function ignore(): void {}

/** The seconds at which a follower calls a cluster that refuses it. */
async function attemptsS(reason: EnvCliError['reason'], handover?: Handover, isIssued = false): Promise<number[]> {
  jest.useFakeTimers({ now: 0 });
  const attempts: number[] = [];
  const refuse = (): never => {
    attempts.push(Date.now() / 1000);
    throw new EnvCliError({ reason, message: 'refused' });
  };
  const stop = new AbortController();
  const ended = new LiveFollower({
    services: {
      environments: { get: refuse, watch: refuse },
      members: { current: null, failed: ignore },
      backoff: { initialMs: 50, maxMs: 2_000 },
      random: () => 1,
      hasIssuedToken: () => isIssued,
    },
    target: { name: 'a', namespace: 'default', view: 'full', consistency: 'strong', token: undefined, handover },
    listener: {
      hasValues: () => true,
      onState: ignore,
      onDeleted: ignore,
      onConfirmed: ignore,
      onUnavailable: ignore,
      onResumed: ignore,
      onHistory: ignore,
    },
    signal: stop.signal,
  }).run();
  await jest.advanceTimersByTimeAsync(95_000);
  stop.abort();
  await ended;
  return attempts;
}

const denials = ['ACCESS_DENIED', 'TOKEN_REJECTED', 'IDENTITY_BLOCKED'] as const;

test.each(denials)('a follower pauses 30 s after %s', async (reason) => {
  expect(await attemptsS(reason)).toEqual([0, 30, 60, 90]);
});

test.each(denials)('after %s, the pause of run --watch doubles up to 30 s', async (reason) => {
  const handover = { environment: { modifyRevision: 1 } as Environment, firstDeniedPauseMs: 1000 };
  for (const isIssued of [false, true]) expect(await attemptsS(reason, handover, isIssued)).toEqual([0, 1, 3, 7, 15, 31, 61, 91]);
});
