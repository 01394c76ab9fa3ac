import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import type { Intent } from './observation.ts';
import { ModelWorld, worldOf } from './testing/model-world.ts';

const asks = (intent: Partial<Intent>) => (world: ModelWorld) => Object.assign(world.intent, intent);

function restores(world: ModelWorld): void {
  world.intent.restoreSource = 'monday';
  world.sets.clear();
}

/** The intent before, the change, and the voters afterwards. */
const sequences: [string, Partial<Intent> | null, (world: ModelWorld) => unknown, number[]][] = [
  ['a bootstrap', null, asks({ readers: 1 }), [1, 2, 3]],
  ['growth', { voters: 1 }, asks({ voters: 5 }), [1, 2, 3, 4, 5]],
  ['shrinking', { voters: 5 }, asks({ voters: 3 }), [1, 2, 3]],
  ['fewer readers', { readers: 3 }, asks({ readers: 1 }), [1, 2, 3]],
  ['an update', { readers: 1 }, asks({ revision: 'b' }), [1, 2, 3]],
  ['an update with an outage', { revision: 'level-7', readers: 1 }, asks({ revision: 'b', allowsOutage: true }), [1, 2, 3]],
  ['an update with growth', {}, asks({ revision: 'b', voters: 5, readers: 2 }), [1, 2, 3, 4, 5]],
  ['the repair of a bootstrap', { revision: 'broken' }, asks({ revision: 'b' }), [1, 2, 3]],
  ['a lost volume', {}, (world) => world.wiped.add(2), [1, 3, 4]],
  ['a lost volume of a reader', { readers: 1 }, (world) => world.wiped.add(4), [1, 2, 3]],
  ['a replacement of the only voter', { voters: 1 }, (world) => (world.sets.get(1)!.replaceRequested = true), [2]],
  ['a lost plan', { readers: 1 }, (world) => (world.plan = null), [1, 2, 3]],
  ['a restore in a new installation', null, restores, [4, 5, 6]],
  ['a restore', {}, restores, [4, 5, 6]],
];

// Two operators observe and act at any time. Each observation is that of a new process, which can die before it acts.
const events = fc.array(fc.record({ operator: fc.nat(1), does: fc.constantFrom('observe', 'act', 'turn', 'tick') }), {
  maxLength: 150,
  size: 'max',
});
type Events = typeof events extends fc.Arbitrary<infer T> ? T : never;

function play(world: ModelWorld, played: Events, prepared: (() => void)[]): void {
  for (const { operator, does } of played) {
    if (does === 'observe') prepared[operator] = world.prepare();
    else if (does === 'act') prepared[operator]?.();
    else if (does === 'turn') world.prepare()();
    else world.tick();
  }
}

/** Also executes the steps that are left over, long after their time. */
function expectIntendedState(world: ModelWorld, prepared: readonly (() => void)[]): void {
  world.settle();
  for (const act of prepared) act?.();
  expect(world.settle()).toMatchObject({ state: 'ready', step: null });
  const { voters, readers, revision } = world.intent;
  expect([world.cluster!.voters.size, world.cluster!.learners.size, world.sets.size]).toEqual([
    voters,
    readers,
    voters + readers,
  ]);
  expect([...world.sets.keys()].filter((id) => world.pods.get(id)?.revision !== revision)).toEqual([]);
}

describe.each(sequences)('%s', (_name, before, change, voters) => {
  const run = (played: Events): number[] => {
    const world = before ? worldOf(before) : new ModelWorld();
    const prepared: (() => void)[] = [];
    change(world);
    play(world, played, prepared);
    expectIntendedState(world, prepared);
    return [...world.cluster!.voters].toSorted((a, b) => a - b);
  };

  test('completes with a new operator for each step', () => {
    expect(run([])).toEqual(voters);
  });

  test('has the same result with two leaders, whose steps are late, lost or repeated', () => {
    fc.assert(
      fc.property(events, (played) => {
        expect(run(played)).toEqual(voters);
      }),
      { seed: 1, numRuns: 25 },
    );
  });
});

test('the last intent is reached, whenever the administrator changes it', () => {
  const intents = fc.record({
    voters: fc.constantFrom(1, 3, 5),
    readers: fc.nat(2),
    revision: fc.constantFrom('a', 'b', 'broken'),
  });
  const property = fc.property(fc.array(fc.tuple(intents, events), { maxLength: 4 }), (changes) => {
    const world = worldOf();
    const prepared: (() => void)[] = [];
    for (const [intent, played] of changes) {
      asks(intent)(world);
      play(world, played, prepared);
    }
    world.intent.revision = 'last';
    expectIntendedState(world, prepared);
  });
  fc.assert(property, { seed: 1, numRuns: 100 });
});
