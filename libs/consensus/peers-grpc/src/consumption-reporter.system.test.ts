import { expect, test } from '@jest/globals';
import { noDiskClaims } from '@env-cli/replica';
import { ByteReader } from '@env-cli/support';

import { ConsumptionReporter, readConsumptionReport } from './consumption-reporter.ts';

test('a leader reads from the reports of a follower whether it waits for commits', () => {
  const waits: boolean[] = [];
  const stream = { write: (bytes: Uint8Array) => void waits.push(readConsumptionReport(new ByteReader(bytes)).awaitsCommits) };
  const reporter = new ConsumptionReporter(stream, { diskClaims: noDiskClaims, awaitsCommits: false });
  // Only the first wait needs a report of its own.
  for (const awaits of [true, false, true, false]) reporter.setAwaitsCommits(awaits);
  reporter.add(1);
  reporter.report(noDiskClaims);
  expect(waits).toEqual([false, true, false]);
});
