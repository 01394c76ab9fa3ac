import { placedAt } from '@env-cli/regions';
import { expect, test } from '@jest/globals';

import { namespace, setOf } from '../commands.ts';
import { Scenario } from '../scenario.ts';

const regions = Array.from({ length: 16 }, (_, at) => `r${at}`);
const copyCount = 3;
/** One environment in each slot is stored. It stands for all of these names that have its slot. */
const nameCount = 100_000;

test('the 16th region receives at most 1.2 times its share of 3 copies, and loads differ by at most 15 %', () => {
  const world = new Scenario(1);
  const run = async (): Promise<void> => {
    await world.federate(regions.slice(0, -1));
    await world.place('r0', { copyCount, isHomeHashed: true });
    const names = Array.from({ length: nameCount }, (_, at) => `pay/${at}`);
    const slots = Map.groupBy(names, (name) => placedAt(world.cluster('r0').federation!, namespace, name)!.placement.id);
    for (const [name] of slots.values()) world.write('r0', [setOf(name!, 'VALUE', '1')]);
    await world.rest();
    let moved = 0;
    world.observers.add(({ body, result }) => {
      if (body.kind === 'take-changes' && result.kind === 'applied')
        for (const { kind, placement } of body.changes) if (kind === 'whole') moved += slots.get(placement)!.length;
    });
    world.start('r15');
    await world.add('r0', 'r15');
    await world.rest();
    const loads = regions.map(
      (region) => [...slots.values()].filter(([name]) => world.get(region, name!) !== null).flat().length,
    );
    const shares = moved / ((nameCount * copyCount) / regions.length);
    const ratio = Math.max(...loads) / Math.min(...loads);
    process.stdout.write(`moved: ${shares.toFixed(3)} shares; highest load: ${ratio.toFixed(3)} times the lowest\n`);
    expect(loads.reduce((sum, load) => sum + load)).toBe(nameCount * copyCount);
    expect(shares).toBeLessThanOrEqual(1.2);
    expect(ratio).toBeLessThanOrEqual(1.15);
  };
  return world.scheduler.run(run());
}, 900_000);
