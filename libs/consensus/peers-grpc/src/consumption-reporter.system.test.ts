import { expect, test } from '@jest/globals';
import { noDiskClaims } from '@env-cli/replica';
import { ByteReader } from '@env-cli/support';

import { ConsumptionReporter, readConsumptionReport } from './consumption-reporter.ts';

test.each([
  { protocol: 3, expected: [false, true, false] },
  { protocol: 2, expected: [true, true] },
])('a leader with protocol $protocol reads the waits $expected from the reports of a follower', ({ protocol, expected }) => {
  const waits: boolean[] = [];
  const stream = { write: (bytes: Uint8Array) => void waits.push(readConsumptionReport(new ByteReader(bytes)).awaitsCommits) };
  const reporter = new ConsumptionReporter(stream, protocol, { diskClaims: noDiskClaims, awaitsCommits: false });
  // Only the first wait needs a report of its own.
  for (const awaits of [true, false, true, false]) reporter.setAwaitsCommits(awaits);
  reporter.add(1);
  reporter.report(noDiskClaims);
  expect(waits).toEqual(expected);
});
