import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { EntryKind, Index, PeerMessage, Term } from '@env-cli/raft';

import { CommitNotices, noticeDelayMs, withoutRepeatedNotices } from './commit-notices.ts';

const term = 1 as Term;
const notice = (commit: number): PeerMessage => ({ kind: 'commit', term, commit: commit as Index, commitTerm: term });

function append(index: number, kind: EntryKind = 'command'): PeerMessage {
  const before = (index - 1) as Index;
  const entries = [{ index: index as Index, term, kind, data: new Uint8Array() }];
  return { kind: 'append', term, previousIndex: before, previousTerm: term, commit: before, entries };
}

let frames: (readonly PeerMessage[])[];
let unsent: PeerMessage[];
let notices: CommitNotices;

function flush(): void {
  if (unsent.length > 0 && !notices.delays(unsent)) frames.push(withoutRepeatedNotices(unsent.splice(0)));
}

function send(...messages: PeerMessage[]): void {
  for (const message of messages) {
    unsent.push(message);
    flush();
  }
}

beforeEach(() => {
  jest.useFakeTimers();
  [frames, unsent] = [[], []];
  notices = new CommitNotices(flush);
});

afterEach(() => {
  jest.useRealTimers();
});

test('a member that has reported nothing gets each commit notice at once', () => {
  send(notice(1), notice(2));
  expect(frames).toEqual([[notice(1)], [notice(2)]]);
});

test('successive writes need one frame each, and the last commit notice follows after a delay', () => {
  notices.setAwaited(false);
  send(notice(1), append(2), notice(2), append(3), notice(3));
  expect(frames).toEqual([[notice(1)], [append(2)], [append(3)]]);
  jest.advanceTimersByTime(noticeDelayMs);
  expect(frames.slice(3)).toEqual([[notice(3)]]);
});

test('no commit notice needs a frame of its own as long as appends follow each other', () => {
  notices.setAwaited(false);
  send(notice(1));
  for (let index = 2; index < 10; index++) {
    send(append(index), notice(index));
    jest.advanceTimersByTime(noticeDelayMs - 1);
  }
  expect(
    frames
      .slice(1)
      .flat()
      .map(({ kind }) => kind),
  ).not.toContain('commit');
  jest.advanceTimersByTime(1);
  expect(frames.at(-1)).toEqual([notice(9)]);
});

test('a delayed commit notice is sent as soon as its receiver waits for it', () => {
  notices.setAwaited(false);
  send(notice(1), notice(2));
  notices.setAwaited(true);
  expect(frames).toEqual([[notice(1)], [notice(2)]]);
});

test('a delayed commit notice arrives before the index for a strong read', () => {
  const reply: PeerMessage = { kind: 'read-reply', term, id: 1, index: 2 as Index };
  notices.setAwaited(false);
  send(notice(1), notice(2), reply);
  expect(frames.at(-1)).toEqual([notice(2), reply]);
});

test('a commit notice that ends at a configuration is not delayed', () => {
  notices.setAwaited(false);
  send(notice(1), append(2, 'configuration'), notice(2));
  expect(frames.at(-1)).toEqual([notice(2)]);
});

test('an append of earlier entries does not replace a commit notice', () => {
  expect(withoutRepeatedNotices([notice(5), append(3)])).toEqual([notice(5), append(3)]);
});
