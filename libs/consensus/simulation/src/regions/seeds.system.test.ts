import { expect, test } from '@jest/globals';

import { isFullRun } from '../../../../../test/support/full-run.ts';
import { locateEdit } from '../source-edit.ts';
import { faults } from './faults.ts';
import { regionMutants } from './mutants.ts';
import { runRegionSeeds } from './seeds.ts';

/** This many seeds also reach the rare situations. */
const rareSeedsMin = 300;
const seedCount = isFullRun ? rareSeedsMin : 6;
const seedsMsMax = isFullRun ? 1_800_000 : 900_000;

const frequent = [
  'move: done',
  'force: done',
  'rejoin: done',
  'fill after a move',
  'conflict of a write',
  'dropping to remote',
  'write refused: not-home',
];
const rare = [
  ...Object.keys(faults).map((kind) => `fault ${kind}`),
  ...['lost', 'late', 'repeated', 'without result'].map((fault) => `proposal ${fault}`),
  ...['compacted', 'excluded', 'no-master-key', 'no-space'].map((problem) => `stopped: ${problem}`),
  ...['adopt', 'catch up', 'remove placement', 'remove region', 'add region'].map((request) => `${request}: done`),
  'conflict of a deletion',
  'delayed change',
  'exit of a slot',
  'fill after a compaction',
  'fill from a relay',
  'fill of several pages',
  'remote to home',
  'repair by a comparison',
  'repair by a feed',
  'revision in parts',
  ...['dismissal', 'enlist', 'forget', 'release', 'stop', 'sweep'].map((step) => `shared ${step}`),
  'take-changes refused: regions-changed',
];

test(
  'simulated federations break no rule, and reach the expected situations',
  async () => {
    const { failed, counts } = await runRegionSeeds(1, (runs) => runs < seedCount);
    expect(failed).toBeNull();
    expect([...frequent, ...(seedCount >= rareSeedsMin ? rare : [])].filter((situation) => !(situation in counts))).toEqual([]);
  },
  seedsMsMax,
);

test.each([2807, 3023])('a delay counts from the write, also after a move of the home (seed %i)', async (seed) => {
  expect((await runRegionSeeds(seed, (runs) => runs < 1)).failed).toBeNull();
});

test.each([
  ['a template that is written during a freeze hides a part that was marked before', 469],
  ['a frozen environment that arrives in a fill hides a value that was marked before', 43],
  ['the mirror of a removed placement does not write with the epoch of a later home', 201],
])('%s (seed %i)', async (_rule, seed) => {
  expect((await runRegionSeeds(seed, (runs) => runs < 1)).failed).toBeNull();
});

async function traceOf(seed: number): Promise<string[]> {
  const lines: string[] = [];
  await runRegionSeeds(
    seed,
    (runs) => runs < 1,
    (line) => lines.push(line),
  );
  return lines;
}

test('a seed determines the run of a federation', async () => {
  const trace = await traceOf(3);
  expect(trace.length).toBeGreaterThan(50);
  expect(await traceOf(3)).toEqual(trace);
});

test('every planted bug of a federation has exactly one place in the sources', () => {
  for (const edit of regionMutants.flatMap(({ edits }) => edits)) expect(() => locateEdit(edit)).not.toThrow();
});
