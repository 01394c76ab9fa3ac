import { create } from '@bufbuild/protobuf';
import { furtherStartsMax, WatchStartSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { WatchRequests } from './watch-requests.ts';

const many = Array.from({ length: furtherStartsMax + 3 }, (_, n) => n + 1);

// A negative id is a cancel.
test.each([
  ['starts that wait share the next message', [1, 2, 3], [[1], [2, 3]]],
  ['a cancel keeps its place between starts', [1, 2, -2, 3, 4], [[1], [2], [-2], [3, 4]]],
  ['only successive ids share a message', [1, 2, 4, 5], [[1], [2], [4, 5]]],
  ['a message has a limited number of starts', many, [[1], many.slice(1, -1), many.slice(-1)]],
])('%s', (_rule, ids, expected) => {
  const messages: number[][] = [];
  const writing: (() => void)[] = [];
  const requests = new WatchRequests(({ watchId, action, furtherStarts }, done) => {
    const starts = action.case === 'start' ? [action.value, ...furtherStarts] : [];
    expect(starts.map(({ startRevision }) => startRevision)).toEqual(starts.map((_, at) => watchId + BigInt(at)));
    messages.push(starts.length === 0 ? [-Number(watchId)] : starts.map(({ startRevision }) => Number(startRevision)));
    writing.push(done);
  });
  for (const id of ids) {
    if (id < 0) requests.cancel(BigInt(-id));
    else requests.start(BigInt(id), create(WatchStartSchema, { startRevision: BigInt(id) }));
  }
  while (writing.length > 0) writing.shift()!();
  expect(messages).toEqual(expected);
});
