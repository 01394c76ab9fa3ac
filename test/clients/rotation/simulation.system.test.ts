import { expect, test } from '@jest/globals';

import { nextStep } from '../../../apps/cli/src/programs/rotator/next-step.ts';
import { otherUser } from '../../../apps/cli/src/programs/rotator/plan.ts';
import type { Target } from '../../../apps/cli/src/programs/rotator/target.ts';
import { isFullRun } from '../../support/full-run.ts';
import { type Bug, World } from './simulated-world.ts';

const seeds = Number(process.env['ROTATION_SEEDS'] ?? (isFullRun ? 10_000 : 100));
const bugSeedsMax = 5_000;

test('no schedule of kills, pauses, further rotators, restores, rollbacks and forced moves breaks a login that is in use', async () => {
  let publications = 0;
  for (let seed = 0; seed < seeds; seed++) {
    const world = new World(seed);
    await world.run().catch((error: Error) => {
      throw new Error(`seed ${seed}: ${error.message}`, { cause: error });
    });
    publications += world.publications;
  }
  expect(publications).toBeGreaterThan(3 * seeds);
}, 600_000);

test('a reader keeps its login through the rotation after a repair that has kept the password (seed 8673)', async () => {
  await expect(new World(8673).run()).resolves.toBeUndefined();
});

const bugs: readonly (readonly [name: string, broken: RegExp, bug: Bug])[] = [
  [
    'publish before install',
    /published before its installation/,
    () => ({
      decide: (plan, request, facts) =>
        nextStep(plan, request, { ...facts, target: { ...facts.target, generation: facts.state?.generation ?? 0 } }),
    }),
  ],
  [
    'install before the password is committed',
    /not committed/,
    (ports) => ({
      ports: {
        ...ports,
        read: async () => {
          const stored = await ports.read();
          const write: typeof stored.write = async (update) => {
            if (update.prepared) await ports.target.install(update.prepared, update.state.generation, false);
            return await stored.write(update);
          };
          return { ...stored, write };
        },
      },
    }),
  ],
  [
    'read before the lock',
    /published credential|lost its login/,
    (ports) => {
      const { target } = ports;
      const late: Target = {
        ...target,
        lock: async () => undefined,
        install: (...words) => target.lock().then(() => target.install(...words)),
        change: (...words) => target.lock().then(() => target.change(...words)),
      };
      return { ports: { ...ports, target: late } };
    },
  ],
  [
    'no check that the other login is disabled',
    /batch lost its login/,
    () => ({
      decide: (plan, request, facts) => {
        const step = nextStep(plan, request, facts);
        const isCheck = step.kind === 'stop' && step.cause === 'other-enabled';
        return isCheck ? nextStep(plan, request, { ...facts, target: { ...facts.target, enabled: [] } }) : step;
      },
    }),
  ],
  [
    'no check of the generation at the target',
    /behind the target/,
    () => ({
      decide: (plan, request, facts) => {
        const step = nextStep(plan, request, facts);
        const target = { ...facts.target, generation: facts.state?.generation ?? 0 };
        return step.kind === 'stop' && facts.state?.phase === 'draining' ? nextStep(plan, request, { ...facts, target }) : step;
      },
    }),
  ],
  [
    'an incomplete list taken as empty',
    /watcher lost its login/,
    (ports) => ({
      ports: {
        ...ports,
        collectEvidence: async () => {
          const { waits, ...rest } = await ports.collectEvidence();
          return { waits: waits.filter(({ kind }) => kind !== 'incomplete'), ...rest };
        },
      },
    }),
  ],
  [
    'readers that do not count',
    /a reader lost its login/,
    (ports) => ({
      ports: { ...ports, collectEvidence: async () => ({ ...(await ports.collectEvidence()), readers: [], holders: [] }) },
    }),
  ],
  [
    'readers that only the members remember',
    /a reader lost its login/,
    () => ({
      decide: (plan, request, facts) =>
        nextStep(plan, request, { ...facts, state: facts.state && { ...facts.state, readers: [] } }),
    }),
  ],
  [
    'a drain that does not begin again after a connection',
    /within a drain of its use/,
    () => ({
      decide: (plan, request, facts) =>
        nextStep(plan, request, { ...facts, state: facts.state && { ...facts.state, quietMs: 1 } }),
    }),
  ],
  [
    'no login at the replica',
    /replica lacks/,
    (ports) => ({ ports: { ...ports, target: { ...ports.target, prove: async () => [] } } }),
  ],
  [
    'a repair that always takes the user that is not published',
    /only working login/,
    () => ({
      decide: (plan, request, facts) => {
        const step = nextStep(plan, request, facts);
        if (step.kind !== 'prepare' || facts.published === null) return step;
        return { kind: 'prepare', state: { ...step.state, user: otherUser(plan, facts.published.user) } };
      },
    }),
  ],
];

test.each(bugs)('the simulation finds the planted bug: %s', async (_name, broken, bug) => {
  let failure = '';
  for (let seed = 0; seed < bugSeedsMax && !broken.test(failure); seed++)
    await new World(seed, bug).run().catch((error: Error) => (failure = error.message));
  expect(failure).toMatch(broken);
});
