import { expect, test } from '@jest/globals';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { ReadMemory, wholeRead } from '../../calls/reads/read-memory.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { MemberReporter } from './member-report.ts';
import { instancesOf, type Sighting } from './sightings.ts';

const subject = { namespace: 'default', name: 'a', labels: null, home: '' };
const context = { principal: 'ann', forwardedBy: null, viaRegion: null, clientAddress: () => '10.0.0.1:1' } as CallContext;

function setUp(isFirstStart: boolean) {
  const clock = { nowMs: 1 };
  const now = (): number => clock.nowMs;
  const member = FakeMember.alone();
  member.others = [{ ...member.view().members[0]!, memberId: 2 }];
  const memory = new ReadMemory({ readsMax: 1, callerReadsMax: 1 }, now);
  const reporter = new MemberReporter({ member, memory, watches: () => [], reconnectMs: 5_000, isFirstStart, now });
  return { clock, member, memory, reporter, causes: () => reporter.report(subject).incomplete };
}

test('a report is incomplete after a restart until the clients have had time to return', () => {
  const { clock, causes } = setUp(false);
  clock.nowMs += 4_000;
  expect(causes()).toEqual(['member 1 has restarted, and its clients have 1 s more to return']);
  clock.nowMs += 1_000;
  expect(causes()).toEqual([]);
});

test('a report is complete at the first start, and incomplete for some time after the removal of a member', () => {
  const { clock, member, causes } = setUp(true);
  expect(causes()).toEqual([]);
  member.others = [];
  expect(causes()).toEqual([expect.stringContaining('a member was removed')]);
  clock.nowMs += 5_000;
  expect(causes()).toEqual([]);
});

test('a report without instances is incomplete if a read had no space', () => {
  const { memory, reporter } = setUp(true);
  for (const name of ['other', 'a']) memory.note(memory.readerOf(context)!, 'default', name, 1, wholeRead);
  expect(reporter.report(subject)).toEqual({ sightings: [], incomplete: [expect.stringContaining('had no space')] });
});

test('a read with the revision of another region has an unknown revision', () => {
  const { memory, reporter } = setUp(true);
  memory.note(memory.readerOf(context)!, 'default', 'a', 900, wholeRead, 'us');
  expect(reporter.report(subject).sightings).toMatchObject([{ wholeRead: 0 }]);
});

test.each<[string, Partial<Sighting>[], [number, boolean] | null]>([
  ['the newest read at any member counts', [{ wholeRead: 3 }, { wholeRead: 7 }], [7, false]],
  ['the lowest subscription counts', [{ sent: 9 }, { sent: 3 }, { wholeRead: 9, lastRead: 9 }], [3, true]],
  ['an earlier read does not lower a watch with values', [{ sent: 9 }, { wholeRead: 3, lastRead: 3 }], [9, true]],
  ['no revision is above that of the environment', [{ sent: 20 }], [9, true]],
  ['a read of one variable does not raise a read of all', [{ wholeRead: 3 }, { partRead: 7, lastRead: 7 }], [3, false]],
  ['a watch without variables needs a read of the change', [{ namesSent: 9, namesAfter: 3 }], [3, true]],
  ['that read can be at another member', [{ namesSent: 9, namesAfter: 3 }, { lastRead: 9 }], [9, true]],
  ['the read of another process does not raise a stalled watch', [{ namesSent: 3, namesAfter: 3 }, { lastRead: 9 }], [3, true]],
])('%s', (_rule, sightings, expected) => {
  const instances = instancesOf(
    sightings.map((facts) => ({ principal: 'ann', host: 'h', ...facts })),
    9,
  );
  expect(instances.map(({ revision, subscribed }) => [revision, subscribed])).toEqual(expected === null ? [] : [expected]);
});

test.each([
  [{ partRead: 7, lastRead: 7 }, true],
  [{ wholeRead: 3, sent: 7, partRead: 7, lastRead: 7 }, true],
  [{ wholeRead: 3, namesSent: 7, partRead: 7, lastRead: 7 }, true],
  [{ wholeRead: 7, partRead: 7, lastRead: 7 }, false],
  [{ sent: 7, valuesSent: 7, partRead: 3, lastRead: 3 }, false],
])('a caller with %j has only a part of its revision: %s', (facts, partial) => {
  expect(instancesOf([{ principal: 'app', host: '', ...facts }], 7)).toMatchObject([{ revision: 7, partial }]);
});
