import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';

import { expect, test } from '@jest/globals';

import { isFullRun } from '../../../../test/support/full-run.ts';
import { linkMutants } from './mutants.ts';
import { runLinkSeeds } from './seeds.ts';
import { steps } from './steps.ts';

const seedCount = isFullRun ? 100 : 1;
const rare = [
  ...Object.keys(steps).map((step) => `${step} during a propagation`),
  'frozen by a propagation',
  'thawed by a propagation',
  'written while frozen',
  'resolve: check-missing',
  'resolve: no-space',
  'stale resolve: unchanged',
  'write: too-many-dependents',
];

/** The table of the section in docs/simulator.md. */
const documented = Array.from(
  readFileSync('docs/simulator.md', 'utf8')
    .split('\n## Links and schemas\n')[1]!
    .matchAll(/^\| (.+?) +\| (\d+) +\| (.+?) +\|$/gm),
  ([, name, seed, rule]) => ({ name, line: `seed ${seed}: ${name} (${rule})` }),
);

test('simulated propagations break no rule, and reach the expected situations', async () => {
  const { failed, counts } = await runLinkSeeds(1, (runs) => runs < seedCount);
  expect(failed).toBeNull();
  expect(['resolve: applied', ...(isFullRun ? rare : [])].filter((situation) => !(situation in counts))).toEqual([]);
}, 900_000);

test('docs/simulator.md lists all planted bugs of links', () => {
  expect(documented.map(({ name }) => name)).toEqual(linkMutants.map(({ name }) => name));
});

if (isFullRun)
  test('the simulation of links finds every planted bug with its documented seed', async () => {
    const program = ['--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning', 'libs/simulation/src/main.ts'];
    const { stdout } = await promisify(execFile)(process.execPath, [
      ...program,
      '--links',
      '--mutants',
      '--within',
      `${seedCount}`,
    ]);
    expect(stdout.trim().split('\n')).toEqual(documented.map(({ line }) => line));
  }, 900_000);
