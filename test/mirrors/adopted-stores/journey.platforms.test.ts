import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { manualPolicy } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { inAllStores } from './all-stores.ts';
import { type Clouds, useClouds, type StoreCall } from './clouds.ts';
import { ReadingProgram } from './reading-program.ts';
import { type TeamStore, teamStores, wholeStoreRegion } from './team-stores.ts';
import type { SeenObject, VendorStore } from './vendor-store.ts';

const ministack = emulatorOrSkip('ministack');
const testMsMax = 300_000;
const anyVersions = expect.anything();

type Objects = Readonly<Record<string, SeenObject>>;

const changedOf = ({ adopted }: TeamStore) => adopted.filter(([, value]) => value.includes('old'));
/** The replacement of `old`. It shows to which store a write belongs. */
const newTextOf = ({ name }: TeamStore) => `new-${name}`;

/** The objects as they were, except for these fields of the adopted ones, and for versions that the plan has announced. */
function expected(team: TeamStore, before: Objects, change: (value: string) => object = () => ({})): Record<string, object> {
  const announced = team.stampEffect === undefined ? {} : { versions: anyVersions };
  const adopted = team.adopted.map(([key, value]) => [key, { ...before[key], ...announced, ...change(value) }]);
  return { ...before, ...Object.fromEntries(adopted) };
}

(ministack === null ? describe.skip : describe)(
  'stores that are in use (ministack, our fakes), adopted by three real members',
  () => {
    let clouds: Clouds;
    const opened = new Map<
      TeamStore,
      { readonly store: VendorStore; readonly before: Objects; readonly program: ReadingProgram }
    >();

    const command = (line: string, exitCode = 0) => clouds.admin.output(`${line} --timeout 3m`, { exitCode });
    function adopt(team: TeamStore, flags: string): Promise<string> {
      const place = `${opened.get(team)!.store.flags} ${team.prefix === undefined ? '' : `--target-prefix ${team.prefix}`}`;
      return command(
        `cloud adopt ${team.name} ${place} --into ${team.name}/ ${team.layout ? `--layout ${team.layout}` : ''} ${flags}`,
      );
    }
    /** The programs read before each write, so that they see every state, even one that lasts only until the next call. */
    async function readBefore({ service, operation }: StoreCall): Promise<void> {
      if (/^(get|list|describe|batch|access)/i.test(operation)) return;
      await Promise.all([...opened].flatMap(([team, { program }]) => (team.service === service ? program.readAll() : [])));
    }

    beforeAll(async () => {
      clouds = await useClouds(ministack!, 3);
      const { proxy } = clouds.aws;
      proxy.policy = [...proxy.policy!, ...manualPolicy({ 'eu-west-1': wholeStoreRegion, 'env-cli/*': '*' })];
      for (const team of teamStores) {
        const store = clouds.open[team.service](team.place);
        for (const [key, value, , fields] of [...team.adopted, ...team.leftAlone]) await store.add(key, value, fields);
        team.finish?.(clouds);
        opened.set(team, {
          store,
          before: await store.inspect(),
          program: new ReadingProgram(store, team.adopted),
        });
      }
      clouds.intercept(readBefore);
    });

    test(
      'after an adoption and the deletion of its mirror, each store is as it was',
      () =>
        inAllStores(teamStores, async (team) => {
          const { name, adopted, leftAlone, stampEffect = 'Its value and its version stay' } = team;
          const { store, before } = opened.get(team)!;
          const plan = await adopt(team, '--dry-run');
          expect(plan).toMatch(new RegExp(`would adopt ${adopted.length} objects .* leave ${leftAlone.length} alone`));
          expect(plan).toContain(stampEffect);
          for (const [key, , reason] of leftAlone) expect(plan).toMatch(new RegExp(`${key} .*${reason}`));

          await adopt(team, '--yes');
          const stamped = Object.entries(await store.inspect()).filter(([, object]) =>
            JSON.stringify(object).includes('env-cli'),
          );
          expect(new Set(stamped.map(([key]) => key))).toEqual(new Set(adopted.map(([key]) => key)));
          for (const [, , imported] of adopted) {
            const [environment, variable] = imported.split(' ');
            const { variables } = (await clouds.cluster.client.environments.get(`${name}/${environment}`)).environment;
            expect(variables.map((each) => each.name)).toContain(variable);
          }
          await command(`cloud sync check --mirrors ${name}`);
          await command(`mirror update ${name} --drift overwrite`);
          await command(`mirror wait ${name}`);

          expect(await command(`mirror delete ${name} --yes`)).toContain('is deleted');
          expect(await store.inspect()).toEqual(expected(team, before));
        }),
      testMsMax,
    );

    test(
      'a foreign write is reported, and a push repairs it after --drift overwrite',
      () =>
        inAllStores(teamStores, async (team) => {
          const { store, program } = opened.get(team)!;
          const [key, value] = changedOf(team)[1]!;
          const foreign = value.replace('old', 'foreign');
          await adopt(team, '--yes');
          program.accept(key, foreign);
          await store.put(key, foreign);
          await command(`cloud sync check --mirrors ${team.name}`, 1);
          expect(await store.read(key)).toBe(foreign);
          await command(`mirror update ${team.name} --drift overwrite`);
          await command(`cloud sync push --mirrors ${team.name}`);
          expect(await store.read(key)).toBe(value);
        }),
      testMsMax,
    );

    test(
      'all changes arrive although the leader is killed between two writes to each store',
      async () => {
        const killed = Promise.withResolvers<void>();
        const writeCounts = new Map(teamStores.map((team) => [team, 0]));
        clouds.intercept(async (call) => {
          await readBefore(call);
          const team = teamStores.find((each) => call.value.includes(newTextOf(each)));
          if (team === undefined) return;
          writeCounts.set(team, writeCounts.get(team)! + 1);
          if (writeCounts.get(team)! > 1) await killed.promise;
        });
        try {
          for (const team of teamStores) {
            for (const [key, value, variable] of changedOf(team)) {
              const changed = value.replace('old', newTextOf(team));
              opened.get(team)!.program.accept(key, changed);
              await command(`set ${team.name}/${variable}='${value.startsWith('{') ? newTextOf(team) : changed}'`);
            }
          }
          await until(() => [...writeCounts.values()].every((count) => count > 1));
          await clouds.cluster.processes.end((await clouds.cluster.client.cluster.status()).leaderId, 'SIGKILL');
        } finally {
          killed.resolve();
        }
        for (const { name } of teamStores) await command(`mirror wait ${name}`);
        await command(`cloud sync check --mirrors ${teamStores.map(({ name }) => name).join()}`);
        for (const [team, { store }] of opened)
          for (const [key] of changedOf(team)) expect(await store.read(key)).toContain(newTextOf(team));
      },
      testMsMax,
    );

    test(
      'after the release, each store differs only in the changed values, and no read has failed',
      () =>
        inAllStores(teamStores, async (team) => {
          const { store, before, program } = opened.get(team)!;
          await command(`mirror delete ${team.name} --release --yes`);
          const after = await store.inspect();
          const change = (value: string) =>
            value.includes('old') ? { value: value.replace('old', newTextOf(team)), versions: anyVersions } : {};
          expect(after).toEqual(expected(team, before, change));
          expect(JSON.stringify(after)).not.toContain('env-cli');
          await program.readAll();
          expect(program.failures).toEqual([]);
          expect(program.readCount).toBeGreaterThan(team.adopted.length);
        }),
      testMsMax,
    );

    test.each([
      ['200 feature flags', 'App Configuration', 200, '_:.appconfig.featureflag/F', 1, 'shop:App:Color'],
      ['more than 8 MiB of values', 'Secret Manager', 130, 'a--B', 65_000, 'shop--PORT'],
    ] as const)('the layout is found in a store that starts with %s', async (_what, service, count, start, bytes, key) => {
      clouds.intercept(async () => {});
      clouds.google.pageSizeMax = 25_000;
      const store = clouds.open[service]('crowded');
      for (let i = 0; i < count; i++) await store.add(`${start}${i}`, 'x'.repeat(bytes));
      await store.add(key, '1');
      expect(await command(`cloud adopt crowded ${store.flags} --target-prefix / --prefix shop --dry-run`)).toContain(
        'adopt 1 object',
      );
    });

    test('the policies of the manual allow all calls to AWS', () => {
      expect(clouds.aws.proxy.denials).toEqual([]);
    });
  },
);
