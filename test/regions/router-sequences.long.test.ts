import { expect, test } from '@jest/globals';

import { isFullRun } from '../support/full-run.ts';
import { Random } from '../support/random.ts';
import { names } from './routed-regions.ts';
import { RouterSequence, type Step } from './router-sequences.ts';

const seedCount = isFullRun ? 60 : 10;
const roundCount = 8;

/** Each round has a fault or a repair, and then a write that the clients get if they can. */
function stepsOf(seed: number): Step[] {
  const random = new Random(seed);
  const region = (): string => random.pick(['eu', ...names]);
  const events: readonly (() => Step)[] = [
    () => ['cut', region()],
    () => ['heal'],
    () => ['reach', region()],
    () => ['reach', ...names.filter(() => random.fraction() < 0.7)],
    () => ['back up', region()],
    () => ['restore', region()],
    () => ['rejoin'],
    () => ['restart'],
  ];
  return Array.from({ length: roundCount }).flatMap((): Step[] => [
    random.pick(events)(),
    random.pick(events)(),
    ['write'],
    ['get'],
    ...(random.fraction() < 0.7 ? [['settle'] as const] : []),
  ]);
}

test.each(Array.from({ length: seedCount }, (_, at) => at + 1))(
  'through cuts and restores of regions, no client goes back in time or understates an age (seed %i)',
  (seed) => expect(RouterSequence.run(stepsOf(seed))).resolves.toBeUndefined(),
  600_000,
);
