import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import type { AuditEvent, CountedEvent } from './event.ts';
import { anonymousRefusalsMax, MergedEvents, mergeMs } from './merged-events.ts';
import { refusal, reveal } from './testing/events.ts';

function recordsOf(events: readonly AuditEvent[]): CountedEvent[] {
  const records: CountedEvent[] = [];
  const merged = new MergedEvents((event) => records.push(event));
  for (const event of events) merged.add(event);
  merged.end();
  return records;
}

test('the first of several equal events is recorded at once, and the others together after a minute', () => {
  const records: CountedEvent[] = [];
  const merged = new MergedEvents((event) => records.push(event));
  merged.add(reveal({ timeMs: 1_000 }));
  expect(records).toEqual([{ ...reveal({ timeMs: 1_000 }), count: 1, untilMs: 1_000, firstRevision: 5 }]);
  merged.add(reveal({ timeMs: 2_000, revision: 7 }));
  merged.add(reveal({ timeMs: 9_000, revision: 6 }));
  merged.advanceTo(1_000 + mergeMs - 1);
  expect(records).toHaveLength(1);
  merged.advanceTo(1_000 + mergeMs);
  expect(records.at(1)).toEqual({ ...reveal({ timeMs: 2_000, revision: 7 }), count: 2, untilMs: 9_000, firstRevision: 6 });
});

test.each([
  ['another environment', { environments: ['payments/test'] }],
  ['another namespace', { namespace: 'other' }],
  ['another principal', { principal: 'bob' }],
  ['another proof', { proof: 'token 7' }],
  ['another address', { address: '10.0.0.8' }],
  ['another method', { method: 'Environments/Watch' }],
  ['another mirror', { object: 'mirror files' }],
])('a reveal of %s has its own record', (_why, fields) => {
  expect(recordsOf([reveal(), reveal(fields)]).map(({ count }) => count)).toEqual([1, 1]);
});

test('reveals to several clients in turn share a record for each client', () => {
  const reveals = Array.from({ length: 100 }, (_, at) => reveal({ principal: at % 2 === 0 ? 'alice' : 'bob' }));
  expect(recordsOf(reveals).map(({ principal, count }) => [principal, count])).toEqual([
    ['alice', 1],
    ['bob', 1],
    ['alice', 49],
    ['bob', 49],
  ]);
});

test('refusals of one client share a record, which contains the first 100 names', () => {
  const refusals = Array.from({ length: 1_000 }, (_, at) => refusal({ environments: [`e/${at}`] }));
  const [first, others] = recordsOf(refusals);
  expect([first?.count, others?.count, others?.environments.length]).toEqual([1, 999, 100]);
});

const from = (address: string): AuditEvent => refusal({ principal: '', proof: '', address });

test('refusals without an identity share a record only if they come from one address', () => {
  expect(recordsOf([from('10.0.0.1'), from('10.0.0.1'), from('10.0.0.2')]).map(({ count }) => count)).toEqual([1, 1, 1]);
  expect(recordsOf([from('10.0.0.1'), from('10.0.0.2'), from('10.0.0.2')]).map(({ address }) => address)).toContain('10.0.0.2');
});

test('an event that names no single environment is never merged', () => {
  const backup = reveal({ verb: 'backup', method: 'Cluster/Backup', environments: [] });
  expect(recordsOf([backup, backup, backup])).toHaveLength(3);
});

test('repetitions are recorded even if the clock was set back', () => {
  const records: CountedEvent[] = [];
  const merged = new MergedEvents((event) => records.push(event));
  merged.add(reveal({ timeMs: 10 * mergeMs }));
  merged.add(reveal({ timeMs: 10 * mergeMs }));
  merged.advanceTo(mergeMs);
  expect(records).toHaveLength(2);
});

test('the counts of the records are the number of events, even above the limit of different events', () => {
  const events = fc.array(fc.record({ name: fc.nat(30_000), timeMs: fc.nat(5 * mergeMs) }), { maxLength: 200 });
  fc.assert(
    fc.property(events, (chosen) => {
      const many = Array.from({ length: 100 }, () => chosen).flat();
      const records = recordsOf(many.map(({ name, timeMs }) => reveal({ environments: [`e${name}`], timeMs })));
      expect(records.reduce((sum, { count }) => sum + count, 0)).toBe(many.length);
    }),
    { numRuns: 50 },
  );
  const distinct = Array.from({ length: 150_000 }, (_, at) => reveal({ environments: [`e${at < 20_000 ? at % 10_000 : at}`] }));
  expect(recordsOf(distinct).reduce((sum, { count }) => sum + count, 0)).toBe(150_000);
  const ofMany = Array.from({ length: 50_000 }, (_, at) => reveal({ principal: `p${at % 25_000}` }));
  expect(recordsOf(ofMany).reduce((sum, { count }) => sum + count, 0)).toBe(50_000);
});

test('each single variable has a record of its own, and combinations share one that names them all', () => {
  const records = recordsOf(
    [undefined, ['A'], ['B'], ['A', 'B'], ['B', 'C'], ['C', 'D']].map((variables) => reveal({ variables })),
  );
  expect(records.map(({ variables }) => variables)).toEqual([undefined, ['A'], ['B'], ['A', 'B'], ['B', 'C', 'D']]);
});

test('a record of more than 100 variables names none, so that it does not look complete', () => {
  const records = recordsOf(Array.from({ length: 101 }, (_, at) => reveal({ variables: ['A', `V${at}`] })));
  expect(records.map(({ count, variables }) => [count, variables])).toEqual([
    [1, ['A', 'V0']],
    [100, undefined],
  ]);
});

test('the repetition of a watch waits for the end of its minute while 100,000 other watches get events', () => {
  const records: CountedEvent[] = [];
  const merged = new MergedEvents((event) => event.principal === 'p0' && event.environments[0] === 'e1' && records.push(event));
  for (let at = 0; at < 100_000; at++)
    merged.add(reveal({ principal: `p${at % 1_000}`, environments: [`e${Math.floor(at / 1_000)}`] }));
  for (const revision of [6, 7]) merged.add(reveal({ principal: 'p0', environments: ['e1'], revision }));
  merged.end();
  expect(records.map(({ count, revision }) => [count, revision])).toEqual([
    [1, 5],
    [2, 7],
  ]);
});

const strangerAt = (at: number, timeMs: number): AuditEvent => ({ ...from(`2001:db8::${at}`), verb: 'authenticate', timeMs });

test('callers without an identity cause a bounded number of records in a minute, and all their refusals are counted', () => {
  const flood = Array.from({ length: 5_000 }, (_, at) => strangerAt(at, 1_000));
  const records = recordsOf(flood);
  expect(records).toHaveLength(anonymousRefusalsMax + 2);
  expect(records.reduce((sum, { count }) => sum + count, 0)).toBe(flood.length);

  const later: CountedEvent[] = [];
  const merged = new MergedEvents((event) => later.push(event));
  for (const event of flood) merged.add(event);
  merged.advanceTo(1_000 + mergeMs);
  merged.add(strangerAt(9_999, 1_000 + mergeMs));
  expect(later.at(-1)?.address).toBe('2001:db8::9999');
});
