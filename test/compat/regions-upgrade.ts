import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { featureLevelMax } from '@env-cli/environments';
import { eventually, until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { runProgram } from '../kit/program.ts';
import { LocalFederation } from '../regions/federation.ts';
import { arrived, read, write } from '../regions/values.ts';
import { all } from '../support/all-items.ts';
import { bundledMember } from '../support/cluster.ts';
import { Ledger } from '../support/ledger.ts';
import { restoreInto } from '../support/restore.ts';
import { createLinkedData, linkedDataOf } from './linked-data.ts';
import { cliOf, levelOf, serverOf } from './packed-build.ts';

const waitMs = 180_000;
const regions = ['eu', 'us'] as const;
type Region = (typeof regions)[number];

export interface RegionsUpgrade {
  readonly build: string;
  readonly protection: { readonly selfApproval: true; readonly emergency?: readonly string[] };
  /** The feature level that both regions need for a protection with these settings. */
  readonly protectionLevel: number;
  /** Whether the build is older than restore drills, and so must refuse to start with the data of one. */
  readonly refusesDrills: boolean;
}

/** Upgrades two regions of three members each from a released build. The tests continue with the state of the previous ones. */
export function regionsUpgradeTests({ build, protection, protectionLevel, refusesDrills }: RegionsUpgrade): void {
  const counts = { acknowledgedWrites: 0, unacknowledgedWrites: 0, writesWithoutRevision: 0, strongReads: 0 };
  const upgraded = new Set<string>();
  let ledgers: Record<Region, Ledger>;
  let phase = 0;
  let backup: string;
  let federation: LocalFederation;
  let load: Promise<unknown>;
  let before: Record<Region, unknown>;

  const client = (name: Region): Client => federation.client(name);
  const dataOfBoth = async () => ({ eu: await linkedDataOf(client('eu')), us: await linkedDataOf(client('us')) });

  /** Each region writes and reads its own environment of one placement, so the calls of one of them are always forwarded. */
  async function writeAndRead(name: Region, signal: AbortSignal): Promise<void> {
    const [ledger, own, environment] = [ledgers[name], await federation.connect(name), `load/${name}-${phase}`];
    for (let next = 1; !signal.aborted; next++) {
      const entry = { environment, value: `${environment} ${next}`, revision: null };
      ledger.writes.push(entry);
      await ledger.note(entry, own.environments.set(environment, { X: entry.value }, { createIfAbsent: true }));
      await ledger.read(own, environment, 'strong');
    }
  }

  async function moreWrites(): Promise<void> {
    for (const ledger of Object.values(ledgers)) {
      const wanted = ledger.acknowledged.length + 5;
      await Promise.race([load, until(() => ledger.acknowledged.length >= wanted, waitMs)]);
    }
  }

  /** Checks the history at the end of the work, because a later fill needs its compaction. */
  async function underLoad(work: () => Promise<void>): Promise<void> {
    const stop = new AbortController();
    phase++;
    ledgers = { eu: new Ledger({ lateWritesMax: 1 }), us: new Ledger({ lateWritesMax: 1 }) };
    load = Promise.all(regions.map((name) => writeAndRead(name, stop.signal)));
    try {
      await moreWrites();
      await work();
    } finally {
      stop.abort();
      await load;
    }
    for (const name of regions) {
      const { writes, acknowledged, strongReads, failures, staleReads } = ledgers[name];
      counts.acknowledgedWrites += acknowledged.length;
      counts.unacknowledgedWrites += writes.length - acknowledged.length;
      counts.writesWithoutRevision += acknowledged.filter(({ revision }) => revision === 0).length;
      counts.strongReads += strongReads;
      expect([...(await ledgers[name].violations(client(name))), ...staleReads]).toEqual([]);
      // The SDK cannot repeat a write whose response is lost if its session is older than a move.
      expect([...failures].filter(([reason, count]) => reason !== 'OUTCOME_UNKNOWN' || count > 1)).toEqual([]);
    }
  }

  async function upgrade(name: Region): Promise<void> {
    for (const { id } of federation.cluster(name).members) {
      expect(await federation.cluster(name).end(id, 'SIGTERM')).toBe(0);
      upgraded.add(`${name} ${id}`);
      await federation.restart(name);
      await moreWrites();
    }
  }

  async function raise(name: Region): Promise<void> {
    await eventually(`${name} has the new level`, () => client(name).cluster.raiseLevel(featureLevelMax), waitMs);
    await moreWrites();
  }

  async function move(to: Region): Promise<void> {
    for (const prefix of ['load/', 'fill/']) {
      await client(to).regions.movePlacement(prefix, to);
      await federation.settled(prefix, to);
    }
    await moreWrites();
  }

  /** The home compacts changes that the copy has missed, so the copy needs a fill. */
  async function refill(home: Region, copy: Region, value: string): Promise<void> {
    const writer = await federation.connect(home);
    await write(writer, 'fill/deleted', value);
    await arrived(client(copy), 'fill/deleted', value);
    federation.cut(copy);
    for (const each of ['only a feed would deliver this', value]) await write(writer, 'fill/base', each);
    const { revision } = await writer.environments.delete('fill/deleted');
    await writer.cluster.compact(revision);
    federation.heal();
    await arrived(client(copy), 'fill/child', value);
    await federation.settled('fill/', home);
    expect(await read(client(copy), 'fill/base', 'eventual')).toBe(value);
    expect(JSON.stringify(await all(client(copy).environments.history('fill/base', { consistency: 'eventual' })))).not.toContain(
      'only a feed',
    );
    await expect(read(client(copy), 'fill/deleted', 'eventual')).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
  }

  beforeAll(async () => {
    backup = join(useFolder(), 'eu.backup');
    federation = await LocalFederation.start({
      regions,
      memberCount: 3,
      cluster: (name) => ({
        program: (id) => (upgraded.has(`${name} ${id}`) ? bundledMember : serverOf(build)),
        flags: ['--log-segment-size=4MiB', '--reserve-size=1MiB', '--level-raise-after=1d'],
      }),
    });
    const eu = client('eu');
    await write(eu, 'fill/base', 'first');
    await eu.links.grant('fill/base', { scope: 'fill/' });
    await eu.environments.create('fill/child', { parents: ['fill/base'] });
    for (const prefix of ['load/', 'fill/']) {
      await eu.regions.setPlacement(prefix);
      await federation.settled(prefix, 'eu');
    }
    await createLinkedData(federation);
    before = await dataOfBoth();
    await runProgram([...cliOf(build), 'backup', backup, '-e', federation.cluster('eu').addresses]);
  }, 600_000);
  afterAll(async () => {
    process.stdout.write(`The load during the upgrade from ${build}: ${JSON.stringify(counts)}\n`);
    await federation?.close();
  });

  test('the released build has stored links, a schema, a placement and a conflict', () => {
    expect(before.eu).toMatchObject({
      values: { 'shop/app': { DB: 'localhost:5432', KEY: 'a/b', URL: 'x:a%2Fb' }, 'shop/frozen': { OLD: 'kept' } },
      schemas: [{ name: 'shop' }],
      placements: [{ prefix: 'shop/', home: 'eu' }],
      conflicts: [[{ after: { value: 'lost' } }]],
    });
  });

  test.each([
    ['one region has the new version', () => upgrade('eu'), [levelOf(build), levelOf(build)]],
    ['one region has the new version and level', () => raise('eu'), [featureLevelMax, levelOf(build)]],
    ['both regions have the new version, and one the new level', () => upgrade('us'), [featureLevelMax, levelOf(build)]],
    ['both regions have the new level', () => raise('us'), [featureLevelMax, featureLevelMax]],
  ] as const)(
    'no write is lost, moves and fills work in both directions, and stored data is equal when %s',
    async (title, step, levels) => {
      await underLoad(step);
      expect(await Promise.all(regions.map(async (name) => (await client(name).cluster.level()).level))).toEqual(levels);
      for (const [home, copy] of [
        ['us', 'eu'],
        ['eu', 'us'],
      ] as const) {
        await underLoad(() => move(home));
        await refill(home, copy, `${title}: ${home}`);
      }
      const protecting = client('eu').protections.put([{ scope: 'fill/guarded', ...protection }]);
      const outcome = await protecting.then(({ regionsBehind }) => `behind: ${regionsBehind.length}`, String);
      expect(outcome).toMatch(levels[1] >= protectionLevel ? /^behind: 0$/ : /feature level/);
      expect(await dataOfBoth()).toEqual(before);
      expect(federation.faults()).toEqual([]);
    },
    900_000,
  );

  test('after the upgrade, the links and the schema of the released build apply to new writes', async () => {
    const { environments } = await federation.connect('us');
    await environments.set('shop/base', { DB: 'localhost:5433', KEY: 'c/d' });
    expect((await linkedDataOf(client('eu'))).values['shop/app']).toMatchObject({ DB: 'localhost:5433', URL: 'x:c%2Fd' });
    await expect(environments.set('shop/app', { POOL: 'many' })).rejects.toThrow(/schema/);
  });

  test('a backup of the released build has equal data in a drill, which a build without drills refuses to start', async () => {
    await Promise.all(regions.map((name) => federation.kill(name)));
    const keyFlag = `--master-key-file=${federation.cluster('eu').masterKeyFile}`;
    expect(await run(['backup', 'verify', backup, keyFlag])).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('opens all'),
    });
    let program = serverOf(build);
    const flags = federation.flagsOf('eu', 1);
    const { processes: drill, admin } = await useCluster({
      program: () => program,
      masterKeyFlags: () => [keyFlag],
      flags,
      starts: false,
    });
    const reader = await admin.client({ timeoutMs: waitMs });
    const start = (next: string): void => {
      program = next;
      drill.startMember(1);
    };
    const awaitRefusedStart = async (code: string): Promise<void> => {
      start(serverOf(build));
      await until(() => drill.member(1).process === null && drill.member(1).log.includes(`[${code}]`), waitMs);
    };
    await restoreInto(drill, backup, '--drill', keyFlag, ...flags);
    if (refusesDrills) await awaitRefusedStart('directory-incomplete');
    start(bundledMember);
    await drill.ready();
    await reader.regions.rejoin({ alone: true });
    expect(await linkedDataOf(reader)).toEqual(before.eu);
    await drill.end(1, 'SIGTERM');
    if (refusesDrills) await awaitRefusedStart('first-entry-damaged');
  }, 600_000);
}
