import { setImmediate } from 'node:timers/promises';

import { Violation } from '../checks.ts';
import { Random } from '../random.ts';
import type { SeedResults } from '../seed-results.ts';
import { mirrorOf } from './proposals.ts';
import { populate, takeStep } from './steps.ts';
import { Workload } from './workload.ts';
import { LinkWorld } from './world.ts';

/** The seeds take turns. With mirrors, the rows of a command end before its 100 dependents. */
const shapes = [
  { children: 3, mirrors: 0, steps: 600 },
  { children: 110, mirrors: 0, steps: 60 },
  { children: 230, mirrors: 0, steps: 60 },
  { children: 110, mirrors: 12, steps: 60 },
] as const;
const reachWithMirrors = 20;
const pastChecks = 6;

/** Runs one cluster for each seed, until a rule breaks. */
export async function runLinkSeeds(
  firstSeed: number,
  goesOn: (runs: number) => boolean,
  trace?: (line: string) => void,
): Promise<SeedResults> {
  const seeds: SeedResults = { runs: 0, events: 0, counts: {}, failed: null };
  while (seeds.failed === null && goesOn(seeds.runs)) {
    const seed = firstSeed + seeds.runs++;
    const world = new LinkWorld(seeds.counts, trace);
    try {
      play(world, seed);
    } catch (error) {
      seeds.failed = {
        seed,
        message: error instanceof Violation ? error.message : `no unexpected error: ${(error as Error).stack}`,
      };
    }
    seeds.events += world.entries;
    // A run never returns to the event loop.
    await setImmediate();
  }
  return seeds;
}

function play(world: LinkWorld, seed: number): void {
  const shape = shapes[seed % shapes.length]!;
  const children = Array.from({ length: shape.children }, (_, at) => `app/${at % 2}/${at}`);
  populate(world, children);
  for (let at = 0; at < shape.mirrors; at++) world.submit({ body: mirrorOf(`mirror-${at}`) });
  if (shape.mirrors > 0) world.model.reach = reachWithMirrors;
  const workload = new Workload(new Random(seed), world.model, children);
  for (let left: number = shape.steps; left > 0; left--) takeStep(world, workload);
  world.settle();
  for (let left = pastChecks; left > 0; left--) world.history.checkPast(world.tables, workload.environment());
}
