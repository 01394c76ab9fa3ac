import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { type FaultKind, makeFault, sides } from './faults.ts';
import { faultyMissing } from './faulty-disk.ts';
import { Namespaces, namespacesMissing } from './namespaces.ts';
import { buildPorcupine } from './porcupine.ts';
import { passFailpoints, type SidesOf } from './scenarios.ts';
import { SmallDisk, smallDiskMissing } from './small-disk.ts';
import { Trial } from './trial.ts';

const seed = Number(process.env['FAULTS_SEED'] ?? 1);
const porcupine = await buildPorcupine();
const checker = typeof porcupine === 'string' ? porcupine : '';
const missing =
  namespacesMissing() ?? faultyMissing() ?? smallDiskMissing() ?? (typeof porcupine === 'string' ? null : porcupine.missing);

/** The member with the small disk. */
export const small = 3;
/** Smaller than the log becomes, and larger than a member needs to start. */
const smallMiB = 48;

/** Pause between two operations of a client. It leaves processor time to start members. */
const pauseMs = 40;

/** The faults of faults.system.test.ts. further-faults.long.test.ts has the others. */
export const mainFaults: readonly FaultKind[] = ['kill all', 'sync fails', 'isolate the leader', 'one-way partition'];

export let disk: SmallDisk;
export let trial: Trial;

/** Runs `tests` on one trial, and then checks its history, which must have more than `readsMin` reads of each kind. */
export function describeTrial(readsMin: number, tests: () => void, { shortLived = false } = {}): void {
  describeWhere(`three members under load, with faults (seed ${seed})`, missing, () => {
    let directory: string;
    beforeAll(async () => {
      // Use a file system in memory if there is one, because the tests fill a log to its limits several times.
      directory = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'env-cli-faults-'));
      const place = join(directory, `member-${small}`);
      mkdirSync(place, { mode: 0o700 });
      disk = new SmallDisk(place, smallMiB);
      trial = await Trial.start({
        seed,
        network: new Namespaces([1, 2, 3]),
        porcupine: checker,
        pauseMs,
        directory,
        faultyDisks: true,
        shortLived,
      });
    });
    afterAll(async () => {
      try {
        await trial?.close();
      } finally {
        disk?.unmount();
        rmSync(directory, { recursive: true, force: true });
      }
    });

    tests();

    test('after all faults, no acknowledged write is lost or duplicated, and the history is linearizable', async () => {
      expect(await trial.violations()).toEqual([]);
      const { counts, failures } = trial.workload;
      expect(counts.written).toBeGreaterThan(2 * readsMin);
      expect(counts.strongReads).toBeGreaterThan(readsMin);
      expect(counts.tokenReads).toBeGreaterThan(readsMin);
      expect(counts.boundedReads).toBeGreaterThan(readsMin);
      process.stdout.write(
        `${JSON.stringify(counts)}; errors returned to clients: ${JSON.stringify(Object.fromEntries(failures))}\n`,
      );
    }, 240_000);
  });
}

export function recoveryTests(kinds: readonly FaultKind[]): void {
  test.each(kinds)('the cluster recovers from the fault: %s', async (kind) => {
    await makeFault(trial, kind);
    await trial.repair();
    expect(trial.running).toEqual(trial.ids);
  });
}

/** Failpoints by their names, each either before or after the call. `npm run test:faults` runs all failpoints both ways. */
type ChosenFailpoints = Readonly<Record<string, (typeof sides)[number]>>;

export function sidesOf(chosen: ChosenFailpoints): SidesOf {
  return (name) => (chosen[name] === undefined ? [] : [chosen[name]]);
}

export function failpointTest(chosen: ChosenFailpoints): void {
  test('a member that is killed during a disk operation recovers from its data', async () => {
    const passed: string[] = [];
    await passFailpoints(trial, sidesOf(chosen), (line) => passed.push(line));
    expect(passed).toHaveLength(Object.keys(chosen).length);
  }, 300_000);
}
