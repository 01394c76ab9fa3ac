import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { ownBuild, sdkOf } from '../../bench/build.ts';
import { readersReport } from '../../bench/readers.ts';
import { folderOf } from '../../compat/packed-build.ts';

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

test('the SDK of 0.6.0 moves its reads to a new reader, and keeps its watches away from the leader', async () => {
  const sdk = await sdkOf({ ...ownBuild, sdk: join(folderOf('level-6-b6c5635'), 'dist', 'sdk.js') });
  const report = await readersReport({ ageMs, sdk });
  expect(report).toMatch(noLoss);
  const { leader, newReader } = rowOf(report, 'addition');
  expect(newReader.reads).toBeGreaterThan(0);
  expect(leader.watches).toBe(0);
}, 600_000);
