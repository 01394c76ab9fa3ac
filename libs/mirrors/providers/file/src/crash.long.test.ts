import { afterEach, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { runPendingTasks } from '@env-cli/outbox/testing';

import { CrashingDisk } from './testing/crashing-disk.ts';
import { FileHarness } from './testing/file-harness.ts';

const worlds: FileHarness[] = [];

function newHarness(): FileHarness {
  const harness = new FileHarness();
  worlds.push(harness);
  return harness;
}

afterEach(async () => {
  await Promise.all(worlds.splice(0).map((harness) => harness.close()));
});

/** A change of the cluster that a crash interrupts. */
interface Story {
  readonly title: string;
  /** Writes that are delivered before the crash. */
  readonly before: (harness: FileHarness) => void;
  /** The write whose delivery the crash interrupts. */
  readonly during: (harness: FileHarness) => void;
}

const stories: readonly Story[] = [
  { title: 'a first delivery', before: () => {}, during: (harness) => harness.cluster.write('a/b', { A: '1' }) },
  {
    title: 'a change',
    before: (harness) => harness.cluster.write('a/b', { A: '1' }),
    during: (harness) => harness.cluster.write('a/b', { A: '2' }),
  },
  {
    title: 'a withdrawal',
    before: (harness) => harness.cluster.write('a/b', { A: '1' }),
    during: (harness) => harness.cluster.remove('a/b'),
  },
];

/** Runs a story with a crash before the n-th change of the disk. Returns false if the delivery was complete before. */
async function crashIn(harness: FileHarness, story: Story, changes: number): Promise<boolean> {
  harness.define({ deleteShareMaxPercent: 100, onDrift: 'report' });
  story.before(harness);
  const first = await harness.startLeader();
  await harness.settled();
  first.worker.leadership(null);
  const disk = new CrashingDisk(changes);
  const second = await harness.startLeaderOn(disk);
  story.during(harness);
  await harness.until(() => disk.crashed || harness.cluster.dueOf(1).length === 0);
  second.kill();
  return disk.crashed;
}

describe.each(stories)('a crash before any step of $title', (story) => {
  test('the next leader completes the write and leaves no temporary files', async () => {
    let crashes = 0;
    for (let changes = 0, crashed = true; crashed; changes++) {
      const harness = newHarness();
      crashed = await crashIn(harness, story, changes);
      if (crashed) crashes++;
      const next = await harness.startLeader();
      await harness.settled();
      await harness.advance(20_000);
      expect(harness.environments()).toEqual(harness.wanted());
      expect(harness.cluster.heldOf(1).every(({ failed }) => !failed)).toBe(true);
      const stamps = harness.manifest().filter((name) => name.endsWith('.stamp'));
      expect(stamps).toEqual(harness.cluster.selected(1).size === 0 ? [] : ['a+b.env.stamp']);
      expect(harness.manifest().filter((name) => name.endsWith('.tmp'))).toEqual([]);
      // Another comparison writes nothing.
      const disk = new CrashingDisk();
      next.kill();
      await harness.startLeaderOn(disk);
      await harness.advance(20_000);
      expect(disk.done).toEqual([]);
    }
    expect(crashes).toBeGreaterThan(3);
  });

  test('a file that another program creates after the crash is kept', async () => {
    for (let changes = 0, crashed = true; crashed; changes++) {
      const harness = newHarness();
      crashed = await crashIn(harness, story, changes);
      if (!crashed) break;
      const landed = 'a/b.env' in harness.files();
      if (landed) continue;
      harness.changeExternally('a/b.env', 'THEIRS=1\n');
      await harness.startLeader();
      await harness.settled();
      await harness.advance(700_000);
      expect(harness.files()).toEqual({ 'a/b.env': 'THEIRS=1\n' });
    }
  });
});

test('if a paused leader continues after a new one was elected, the folder still gets the newest values', async () => {
  for (let changes = 0, paused = true; paused; changes++) {
    const harness = newHarness();
    harness.define({ onDrift: 'report' });
    harness.cluster.write('a/b', { A: 'first' });
    const first = await harness.startLeader();
    await harness.settled();
    first.kill();
    const rest = Promise.withResolvers<void>();
    const machine = new CrashingDisk(changes, rest.promise);
    const old = harness.start(machine.disk);
    machine.onCrash = old.cut;
    await harness.takeOver(old);
    harness.cluster.write('a/b', { A: 'older' });
    await harness.host.until(
      () => machine.crashed || harness.cluster.dueOf(1).length === 0,
      () => runPendingTasks(),
    );
    paused = machine.crashed;
    await harness.startLeader();
    harness.cluster.write('a/b', { A: 'newest' });
    await harness.until(() => harness.environments()['a/b']?.['A'] === 'newest');
    rest.resolve();
    await harness.host.until(
      () => old.worker.gauges().deliveriesInFlight === 0,
      () => runPendingTasks(),
    );
    await harness.advance(20_000);
    expect(harness.environments()).toEqual({ 'a/b': { A: 'newest' } });
    expect(harness.cluster.heldOf(1).filter(({ failed }) => failed)).toEqual([]);
  }
});

/** An event that concerns the folder, the mirror or a member. */
type Happening =
  | { readonly kind: 'write'; readonly environment: string; readonly value: string }
  | { readonly kind: 'remove'; readonly environment: string }
  | { readonly kind: 'foreign'; readonly file: string }
  | { readonly kind: 'edit'; readonly environment: string }
  | { readonly kind: 'crash'; readonly changes: number }
  | { readonly kind: 'depose' }
  | { readonly kind: 'pass'; readonly ms: number };

const environments = ['a', 'a/b', 'a/c', 'b'];
const foreignFiles = ['note.txt', 'a/note.env', 'c.env', 'b.json'];

const happening: fc.Arbitrary<Happening> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('write' as const),
      environment: fc.constantFrom(...environments),
      value: fc.string(),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('remove' as const), environment: fc.constantFrom(...environments) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('foreign' as const), file: fc.constantFrom(...foreignFiles) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('edit' as const), environment: fc.constantFrom(...environments) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('crash' as const), changes: fc.nat(12) }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'depose' as const }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.constantFrom(10, 1_000, 10_000, 700_000) }) },
);

describe('random faults', () => {
  test('after random faults the folder equals the committed state, and no foreign file was changed', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(happening, { minLength: 5, maxLength: 25 }), async (happenings) => {
        const harness = newHarness();
        harness.define({ deleteShareMaxPercent: 100 });
        const theirs: Record<string, string> = {};
        let leader = await harness.startLeader();
        for (const [i, happens] of happenings.entries()) {
          switch (happens.kind) {
            case 'write':
              harness.cluster.write(happens.environment, { V: happens.value.replaceAll(/['\\\r\0]/g, '') });
              break;
            case 'remove':
              harness.cluster.remove(happens.environment);
              break;
            case 'foreign':
              theirs[happens.file] = `FOREIGN=${i}\n`;
              harness.changeExternally(happens.file, `FOREIGN=${i}\n`);
              break;
            case 'edit':
              // Edit only delivered files. In other cases, the edit would create a file of another program before the mirror
              // creates its own.
              if (harness.cluster.heldOf(1).some(({ environment }) => environment === happens.environment))
                harness.changeExternally(`${happens.environment}.env`, `EDITED=${i}\n`);
              break;
            case 'crash': {
              leader.kill();
              const doomed = await harness.startLeaderOn(new CrashingDisk(happens.changes));
              await harness.advance(2_000);
              doomed.kill();
              leader = await harness.startLeader();
              break;
            }
            case 'depose':
              // The old leader does not notice this and continues its deliveries.
              leader.cut();
              leader = await harness.startLeader();
              break;
            case 'pass':
              await harness.advance(happens.ms);
              break;
          }
        }
        await harness.settled();
        // A scan finds edited files, and the scan of a new leader finds late writes.
        await harness.advance(1_500_000);
        await harness.settled();
        const { ['c.env']: _theirs, ['a/note.env']: _note, ...mirrored } = harness.files();
        expect(harness.files()).toMatchObject(theirs);
        const ours = Object.keys(mirrored)
          .filter((file) => file.endsWith('.env'))
          .toSorted();
        expect(ours).toEqual(
          Object.keys(harness.wanted())
            .map((environment) => `${environment}.env`)
            .toSorted(),
        );
        expect(harness.environments()).toMatchObject(harness.wanted());
      }),
      { numRuns: 15 },
    );
  });
});
