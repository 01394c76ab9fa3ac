import { globSync, readFileSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { featureLevelMax, featureLevelMin } from '@env-cli/environments';
import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { type Cluster, useCluster } from '../kit/cluster.ts';
import { all } from '../support/all-items.ts';
import { bundledMember } from '../support/cluster.ts';
import { fileDifferences, hashDifferences, settled } from '../support/equality.ts';
import { Ledger } from '../support/ledger.ts';
import { waitMs } from './mixed-cluster.ts';
import { clientOf, levelOf, serverOf } from './packed-build.ts';
import { createVariedData, variedDataOf } from './varied-data.ts';

const testMs = 600_000;
/** Far below the size at which a member compacts its log. */
const writesPerStep = 60;

/** Kills three members of a build under load, and starts this version on their data. The tests continue with the state of the previous ones. */
export function earlierDataTests(build: string, { isHeld = false } = {}): void {
  const level = levelOf(build);
  const ledger = new Ledger();
  let cluster: Cluster;
  let client: Client;
  let before: Awaited<ReturnType<typeof variedDataOf>>;
  let filesBefore: unknown[];

  const path = (name: string): string => join(cluster.folder, name);
  const mirroredFiles = (): unknown[] =>
    globSync(path('shop/**/*.env'))
      .toSorted()
      .map((file) => [file, readFileSync(file, 'utf8'), statSync(file).mtimeMs]);

  async function killUnderLoad(earlier: Client): Promise<void> {
    const stop = new AbortController();
    const load = Promise.all(['load/a', 'load/b'].map((name) => ledger.writeUntil(earlier, name, 3, stop.signal)));
    const { leaderId } = await earlier.cluster.status();
    const follower = (leaderId % 3) + 1;
    // The follower that is killed first misses entries of the build, so this version must apply them.
    for (const killed of [[follower], [1, 2, 3]]) {
      const wanted = ledger.acknowledged.length + writesPerStep;
      await until(() => ledger.acknowledged.length >= wanted, waitMs);
      await Promise.all(killed.map((id) => cluster.processes.end(id, 'SIGKILL')));
    }
    stop.abort();
    await Promise.all([earlier.close(), load.catch(() => undefined)]);
  }

  async function expectEqualStates(memberCount: number): Promise<void> {
    const views = await settled(cluster.processes, waitMs);
    expect(views.map(({ featureLevel }) => featureLevel >= featureLevelMin)).toEqual(
      Array.from({ length: memberCount }, () => true),
    );
    expect([...hashDifferences(views), ...views.flatMap(({ alarms }) => alarms)]).toEqual([]);
  }

  beforeAll(async () => {
    let program = serverOf(build);
    cluster = await useCluster({ members: 3, spareCount: 1, program: () => program });
    const addresses = [1, 2, 3].map((id) => cluster.processes.member(id).apiAddress).join();
    const earlier = await clientOf(build, addresses);
    await createVariedData(earlier, level, cluster.folder);
    await earlier.mirrors.create({
      name: 'load',
      target: { provider: 'file', directory: path('load'), format: 'dotenv' },
      prefix: 'load/',
    });
    if (isHeld) await earlier.cluster.holdLevel(true);
    await waitForMirrors(earlier);
    [before, filesBefore] = [await variedDataOf(earlier, level), mirroredFiles()];
    await writeFile(path('earlier.backup'), await earlier.cluster.backup());
    await killUnderLoad(earlier);

    program = bundledMember;
    await cluster.processes.startStopped();
    client = await cluster.admin.with({ env: { ENV_CLI_ENDPOINT: addresses } }).client({ timeoutMs: waitMs });
  }, testMs);

  test(
    'after a crash of all members, this version has each acknowledged write and all other data, and has raised the level',
    async () => {
      expect(await ledger.violations(client)).toEqual([]);
      expect(await variedDataOf(client, level)).toEqual(before);
      expect(before.environments.find(({ name }) => name === 'shop/dev')?.variables).toContainEqual(
        expect.objectContaining({ value: 'third key', secret: true }),
      );
      await expectEqualStates(3);
    },
    testMs,
  );

  test(
    'a member that joins later applies the whole log of the build, and gets the same state',
    async () => {
      const { peerAddress, apiAddress, dataDir } = cluster.processes.joinMember(4, 4);
      await until(() => cluster.processes.member(4).log.includes('waits to be added'), waitMs);
      await client.cluster.addMember({ memberId: 4, peerAddress, learner: true });
      await cluster.processes.ready();
      // A snapshot would replace the first state, and the log would begin after it.
      expect(readFileSync(join(dataDir, 'CURRENT'), 'utf8')).toContain('state-000001');
      expect(await client.cluster.status({ address: apiAddress })).toMatchObject({ firstLogIndex: 1 });
      await expectEqualStates(4);
    },
    testMs,
  );

  test(
    'the mirrors finish their deliveries, and accept the files of the build without drift or a rewrite',
    async () => {
      await waitForMirrors(client);
      expect(await fileDifferences(client, path('load'), 'load/')).toEqual([]);
      const { items } = await client.mirrors.plan('shop');
      expect(items.map(({ action }) => action)).toEqual(before.environments.map(() => 'unchanged'));
      expect(filesBefore).toHaveLength(items.length);
      // Earlier builds quote each value, so their files get the present spelling.
      const anyFiles = filesBefore.map(() => expect.anything());
      expect(mirroredFiles()).toEqual(level >= 3 ? filesBefore : anyFiles);

      // The mirror reports drift, so it replaces only a file that it recognizes.
      await client.environments.set('shop/prod', { PORT: '82' });
      await waitForMirrors(client);
      expect(await fileDifferences(client, path('shop'), 'shop/prod')).toEqual([]);
      expect(new Set((await all(client.mirrors.status('shop'))).map(({ state }) => state))).toEqual(new Set(['synced']));
    },
    testMs,
  );

  test(
    'a backup of the build is restored whole, reaches the floor, and keeps its data at the newest level',
    async () => {
      await cluster.processes.close();
      const keyFlag = `--master-key-file=${cluster.processes.masterKeyFile}`;
      const restored = await useCluster({ starts: false, masterKeyFlags: () => [keyFlag] });
      await restored.restore(path('earlier.backup'), keyFlag);
      expect((await restored.client.cluster.level()).level).toBeGreaterThanOrEqual(featureLevelMin);
      // A restore drops open requests.
      const expected = { ...before, ...(before.requests && { requests: [] }) };
      expect(await variedDataOf(restored.client, level)).toEqual(expected);
      expect(await restored.client.cluster.raiseLevel()).toMatchObject({ level: featureLevelMax });
      expect(await variedDataOf(restored.client, level)).toEqual(expected);
    },
    testMs,
  );
}

async function waitForMirrors({ mirrors }: Client): Promise<void> {
  expect(await mirrors.wait({ timeoutMs: waitMs })).toMatchObject({ behind: [], stuck: [] });
}
