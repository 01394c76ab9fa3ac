import { expect, test } from '@jest/globals';

import { readersReport } from '../../bench/readers.ts';

const ageMs = 4_000;
const noLoss = /failed reads: 0 .*\nlost or repeated events: 0 .*\ninterruptions before the removal: 0$/;

function rowOf(report: string, step: string) {
  const line = report.split('\n').find((each) => each.includes(step))!;
  const [leader, oldReader, newReader] = [...line.matchAll(/(\d+) \/ (\d+)/g)].map(([, reads, watches]) => ({
    reads: Number(reads),
    watches: Number(watches),
  }));
  return { leader: leader!, oldReader: oldReader!, newReader: newReader! };
}

test('a new reader gets its share of the connected clients, the leader gets none, and no call or event is lost', async () => {
  const report = await readersReport({ ageMs });
  expect(report).toMatch(noLoss);
  const { leader, oldReader, newReader } = rowOf(report, 'addition');
  expect(Math.max(oldReader.reads, newReader.reads)).toBeLessThanOrEqual((1.5 * (oldReader.reads + newReader.reads)) / 2);
  expect(newReader.watches).toBeGreaterThan(0);
  expect(leader).toEqual({ reads: 0, watches: 0 });
  expect(rowOf(report, 'after the removal').leader).toEqual({ reads: 0, watches: 0 });
}, 600_000);
