import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { expect, test } from '@jest/globals';

import { isFullRun } from '../../../test/support/full-run.ts';
import { linkMutants } from './links/mutants.ts';
import { recordedIn, tableInPage, tableOf } from './mutant-table.ts';
import { mutants } from './mutants.ts';
import { locateEdit } from './source-edit.ts';

test('every planted bug has exactly one place in the sources', () => {
  for (const edit of [...mutants, ...linkMutants].flatMap(({ edits }) => edits)) expect(() => locateEdit(edit)).not.toThrow();
});

test('docs/simulator.md lists all planted bugs with the seed that finds them', () => {
  const recorded = recordedIn();
  expect(recorded.length).toBeGreaterThanOrEqual(25);
  expect(recorded.map(({ name }) => name)).toEqual(mutants.map(({ name }) => name));
  expect(recorded.filter(({ seed }) => seed === null)).toEqual([]);
  expect(tableInPage()).toBe(tableOf(recorded).trim());
});

/** Rejects with the output of the program if a bug is not found. */
async function plant(...args: readonly string[]): Promise<string> {
  const flags = ['--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning'];
  const all = [...flags, 'libs/simulation/src/main.ts', '--mutants', '--recorded', ...args];
  return (await promisify(execFile)(process.execPath, all)).stdout;
}

if (isFullRun)
  test('a shrunk run has fewer events and breaks the same rule', async () => {
    const stdout = await plant('--name', 'a follower accepts the reply', '--shrink');
    const [, before, after, faults] = /from (\d+) events to (\d+): --seed \d+ .*--faults (\S+)/.exec(stdout) ?? [];
    expect(Number(after)).toBeGreaterThan(0);
    expect(Number(after)).toBeLessThanOrEqual(Number(before));
    expect(faults!.split(',').length).toBeLessThan(5);
  }, 300_000);

if (isFullRun)
  test('the simulator finds every planted bug', async () => {
    const stdout = await plant();
    expect(
      stdout
        .trim()
        .split('\n')
        .filter((line) => /^seed \d+: /.test(line)),
    ).toHaveLength(mutants.length);
  }, 300_000);
