import { create } from '@bufbuild/protobuf';
import { furtherStartsMax, WatchStartSchema } from '@env-cli/wire';
import { afterEach, expect, jest, test } from '@jest/globals';

import { earlyRequestsMax, WatchRequests } from './watch-requests.ts';

const many = Array.from({ length: furtherStartsMax + 3 }, (_, n) => n + 1);

// A negative id is a cancel.
test.each([
  ['an earlier member gets one message for each start', false, [1, 2, 3], [[1], [2], [3]]],
  ['starts that wait share the next message', true, [1, 2, 3], [[1], [2, 3]]],
  ['a cancel keeps its place between starts', true, [1, 2, -2, 3, 4], [[1], [2], [-2], [3, 4]]],
  ['only successive ids share a message', true, [1, 2, 4, 5], [[1], [2], [4, 5]]],
  ['a message has a limited number of starts', true, many, [[1], many.slice(1, -1), many.slice(-1)]],
])('%s', (_rule, sharesStarts, ids, expected) => {
  const messages: number[][] = [];
  const writing: (() => void)[] = [];
  const requests = new WatchRequests(({ watchId, action, furtherStarts }, done) => {
    const starts = action.case === 'start' ? [action.value, ...furtherStarts] : [];
    expect(starts.map(({ startRevision }) => startRevision)).toEqual(starts.map((_, at) => watchId + BigInt(at)));
    messages.push(starts.length === 0 ? [-Number(watchId)] : starts.map(({ startRevision }) => Number(startRevision)));
    writing.push(done);
  });
  requests.onReply(sharesStarts);
  for (const id of ids) {
    if (id < 0) requests.cancel(BigInt(-id));
    else requests.start(BigInt(id), create(WatchStartSchema, { startRevision: BigInt(id) }));
  }
  while (writing.length > 0) writing.shift()!();
  expect(messages).toEqual(expected);
});

afterEach(() => void jest.useRealTimers());

test.each([
  ['share one message after the first reply', (requests: WatchRequests) => requests.onReply(true), [3]],
  ['are sent singly to an earlier member', (requests: WatchRequests) => requests.onReply(false), [1, 1, 1]],
  ['are sent singly if the first reply is late', () => jest.advanceTimersByTime(1000), [1, 1, 1]],
])('the later starts of a new stream %s', (_rule, release, expected) => {
  jest.useFakeTimers();
  const sizes: number[] = [];
  const requests = new WatchRequests(({ furtherStarts }, done) => {
    sizes.push(1 + furtherStarts.length);
    done();
  });
  for (let id = 1; id <= earlyRequestsMax + 3; id++) requests.start(BigInt(id), create(WatchStartSchema));
  expect(sizes.splice(0)).toHaveLength(earlyRequestsMax);
  release(requests);
  expect(sizes).toEqual(expected);
});
