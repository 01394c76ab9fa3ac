import { expect, test } from '@jest/globals';

import { parseTime, type TimeContext } from './time.ts';

function zone(timeZone: string): (timeMs: number) => number {
  const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
  return (timeMs) => Date.parse(`${format.format(timeMs)}Z`) - Math.floor(timeMs / 1_000) * 1_000;
}

const nowMs = Date.parse('2027-03-27T11:00:00Z');
const berlin = { localOffsetMs: zone('Europe/Berlin') };
const later = { ...berlin, now: { ms: nowMs, direction: 'after' } } as const;
const earlier = { ...berlin, now: { ms: nowMs, direction: 'before' }, date: 'local-midnight' } as const;

function resultOf(text: string, context: TimeContext): string {
  const parsed = parseTime(text, context);
  return 'ms' in parsed ? new Date(parsed.ms).toISOString().replace(':00.000', '') : parsed.problem;
}

test.each<[string, TimeContext, string]>([
  ['2027-03-01', berlin, '2027-03-01T00:00Z'],
  ['2027-03-01', earlier, '2027-02-28T23:00Z'],
  ['2027-03-01Z', earlier, '2027-03-01T00:00Z'],
  ['2027-07-01 9:30', berlin, '2027-07-01T07:30Z'],
  ['2027-03-01T24:00Z', {}, '2027-03-02T00:00Z'],
  ['2027-03-01 09:30:00Z', {}, '2027-03-01T09:30Z'],
  ['2027-03-01 09:30:00 UTC', {}, '2027-03-01T09:30Z'],
  ['2027-03-01 09:30:00 +0530', {}, '2027-03-01T04:00Z'],
  ['2027-03-01T09:30:05.123456789-08:00', {}, '2027-03-01T17:30:05.123Z'],
  ['2028-02-29 00:00', berlin, '2028-02-28T23:00Z'],
  ['36h', later, '2027-03-28T23:00Z'],
  ['36h', earlier, '2027-03-25T23:00Z'],
  ['13:00', later, '2027-03-27T12:00Z'],
  ['13:00', earlier, '2027-03-26T12:00Z'],
  ['3:00', later, '2027-03-28T01:00Z'],
  ['03:00+14:00', later, '2027-03-27T13:00Z'],
  ['2027-10-31 02:30+01:00', berlin, '2027-10-31T01:30Z'],
  // The clock skips midnight in Santiago, and repeats it in Havana.
  ['2025-09-07', { ...earlier, localOffsetMs: zone('America/Santiago') }, '2025-09-07T04:00Z'],
  ['2025-11-02', { ...earlier, localOffsetMs: zone('America/Havana') }, '2025-11-02T04:00Z'],
])('the string %s is read as its writer means it (%#)', (text, context, time) => {
  expect(resultOf(text, context)).toBe(time);
});

// An annotation of a volume can contain them.
test.each([
  '2031-03-01 9:30 PM UTC',
  '2031-03-01 12:05 AM GMT+1',
  '2031-03-01 12:05 PM UT',
  '2031-03-01  09:30 UTC+5:30',
  '2031-03-01 09:30:00 +0000 UTC',
  '2031-03-01 09:30:00 GMT+0100 (Central European Standard Time)',
  ...['EST', 'EDT', 'CDT', 'MST', 'MDT', 'PST', 'PDT'].map((name) => `2031-03-01 09:30 ${name}`),
])('the unambiguous time %s has the same meaning as in JavaScript', (text) => {
  expect(parseTime(text, berlin)).toMatchObject({ ms: new Date(text).getTime() });
});

test.each<[string, TimeContext, string]>([
  ['12.01.2031', later, 'ambiguous'],
  ['1/12/31', later, 'ambiguous'],
  ['12-01-2031 10:00', later, 'ambiguous'],
  ['2027-02-30', later, 'does not exist'],
  ['2031-13-01', later, 'does not exist'],
  ['2027-04-31', later, 'does not exist'],
  ['2027-03-28 02:30', later, 'skips this local time. Append its zone: +01:00 or +02:00.'],
  ['02:30', later, 'skips'],
  ['2027-10-31 02:30', later, 'repeats this local time. Append its zone: +02:00 or +01:00.'],
  ['2027-03-01 09:30 CST', later, 'The zone CST is unknown or ambiguous'],
  ['99999999d', later, 'too far'],
  ['99999999d', earlier, 'too far'],
  ['2027-03-01', { ...later, date: 'refused' }, 'Write a time'],
  ['2027-03-01 09:30', {}, 'Write a date'],
  ['7d', berlin, 'Write a date'],
  ['09:30', berlin, 'Write a date'],
  ...['', 'Z', '2031', '30', '6M', '2027-03-011', '2027-03-01T24:01', '13:00 PM', '09:30+24', 'tomorrow', '1 March 2027'].map(
    (text): [string, TimeContext, string] => [text, later, 'Write a date'],
  ),
])('the string %j is refused as a time (%#)', (text, context, problem) => {
  expect(resultOf(text, context)).toContain(problem);
});
