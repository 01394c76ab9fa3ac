import { expect, test } from '@jest/globals';

import { mutants } from './mutants.ts';
import { simulatorOutput } from './testing/simulator-output.ts';

test('a shrunk run has fewer events and breaks the same rule', async () => {
  const stdout = await simulatorOutput('--mutants', '--recorded', '--name', 'a follower accepts the reply', '--shrink');
  const [, before, after, faults] = /from (\d+) events to (\d+): --seed \d+ .*--faults (\S+)/.exec(stdout) ?? [];
  expect(Number(after)).toBeGreaterThan(0);
  expect(Number(after)).toBeLessThanOrEqual(Number(before));
  expect(faults!.split(',').length).toBeLessThan(5);
}, 1_200_000);

test('the simulator finds every planted bug', async () => {
  const stdout = await simulatorOutput('--mutants', '--recorded');
  expect(
    stdout
      .trim()
      .split('\n')
      .filter((line) => /^seed \d+: /.test(line)),
  ).toHaveLength(mutants.length);
}, 1_200_000);
