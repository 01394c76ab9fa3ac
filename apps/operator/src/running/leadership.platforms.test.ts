import { afterEach, expect, jest, test } from '@jest/globals';

import { silentContext } from '../testing/silent-context.ts';
import { holdLeadership } from './leadership.ts';

afterEach(() => {
  jest.useRealTimers();
});

test.each([
  ['a process becomes the leader only with the Lease', 'taken outage held', 'taken outage held leader released'],
  ['a leader continues during an outage of the API server', 'held outage outage held', 'held leader outage outage held released'],
  ['a leader stops when another process has the Lease', 'held taken held', 'held leader taken'],
])('%s', async (_rule, script, expected) => {
  jest.useFakeTimers();
  const stop = new AbortController();
  const results = script.split(' ');
  const seen: string[] = [];
  const acquire = async (): Promise<boolean> => {
    const result = results.shift()!;
    seen.push(result);
    if (results.length === 0) stop.abort();
    if (result === 'outage') throw new Error('unreachable');
    return result === 'held';
  };
  const ended = holdLeadership(silentContext(stop.signal), { acquire, release: async () => void seen.push('released') }, () =>
    seen.push('leader'),
  );
  await jest.runAllTimersAsync();
  await ended;
  expect(seen.join(' ')).toBe(expected);
});
