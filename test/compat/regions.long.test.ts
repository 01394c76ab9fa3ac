import type { Client } from '@env-cli/client';
import { featureLevelMax } from '@env-cli/environments';
import { eventually, until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { LocalFederation } from '../regions/federation.ts';
import { arrived, read, write } from '../regions/values.ts';
import { all } from '../support/all-items.ts';
import { bundledMember } from '../support/cluster.ts';
import { Ledger } from '../support/ledger.ts';
import { createLinkedData, linkedDataOf } from './linked-data.ts';
import { clientOf, levelOf, previousRelease as build, serverOf } from './packed-build.ts';

const waitMs = 180_000;
const regions = ['eu', 'us'] as const;
type Region = (typeof regions)[number];

// The tests continue with the state of the previous ones.
describe(`a rolling upgrade of two regions from ${build}, under the load of its SDK`, () => {
  const counts = { acknowledgedWrites: 0, unacknowledgedWrites: 0, writesWithoutRevision: 0, strongReads: 0 };
  const upgraded = new Set<string>();
  let ledgers: Record<Region, Ledger>;
  let phase = 0;
  let federation: LocalFederation;
  let load: Promise<unknown>;
  let before: Record<Region, unknown>;

  const client = (name: Region): Client => federation.client(name);
  const dataOfBoth = async () => ({ eu: await linkedDataOf(client('eu')), us: await linkedDataOf(client('us')) });

  /** Each region writes and reads its own environment of one placement, so the calls of one of them are always forwarded. */
  async function writeAndRead(name: Region, signal: AbortSignal): Promise<void> {
    const [ledger, environment] = [ledgers[name], `load/${name}-${phase}`];
    const own = await clientOf(build, federation.cluster(name).addresses);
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
    federation = await LocalFederation.start({
      regions,
      cluster: (name) => ({
        memberCount: name === 'eu' ? 3 : 1,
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
    await createLinkedData(federation, [eu, client('us')]);
    before = await dataOfBoth();
  }, 600_000);
  afterAll(async () => {
    process.stdout.write(`The load during the upgrade from ${build}: ${JSON.stringify(counts)}\n`);
    await federation?.close();
  });

  test.each([
    ['one region has the new version', () => upgrade('eu'), [levelOf(build), levelOf(build)]],
    ['one region has the new version and level', () => raise('eu'), [featureLevelMax, levelOf(build)]],
    [
      'both regions have the new version and level',
      () => upgrade('us').then(() => raise('us')),
      [featureLevelMax, featureLevelMax],
    ],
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
      const protection = { scope: 'fill/guarded', selfApproval: true, emergency: ['oncall'] };
      expect((await client('eu').protections.put([protection])).regionsBehind).toEqual([]);
      expect(await dataOfBoth()).toEqual(before);
      expect(federation.faults()).toEqual([]);
    },
    900_000,
  );
});
