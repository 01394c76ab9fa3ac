import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';
import { featureLevelMax } from '@env-cli/environments';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { Ledger } from '../support/ledger.ts';
import { expectOnlyStreams, MixedCluster, type Version, waitMs } from './mixed-cluster.ts';
import { cliOf, clientOf, levelOf, previousRelease as build } from './packed-build.ts';

const loaded = ['load/a', 'load/b'];
/** Pause between two writes of the load. It leaves processor time to start members. */
const loadPauseMs = 40;

const reasonOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'success',
    (error: { readonly reason: string; readonly message: string }) => `${error.reason}: ${error.message}`,
  );

// The tests continue with the state of the previous ones.
describe(`a rolling upgrade from ${build} under the load of its clients`, () => {
  const levelBefore = levelOf(build);
  let mixed: MixedCluster;
  let client: Client;
  let released: Client;
  const ledger = new Ledger();
  const stop = new AbortController();
  let load: Promise<unknown>;

  /**
   * Writes values and reads each of them, until the test stops it. It makes one call at a time.
   */
  async function writeAndRead(environment: string): Promise<void> {
    for (let next = 1; !stop.signal.aborted; next++) {
      const write = { environment, value: `${environment} ${next}`, revision: null };
      ledger.writes.push(write);
      await ledger.note(write, released.environments.set(environment, { X: write.value }, { createIfAbsent: true }));
      await ledger.read(released, environment, 'strong');
      await pause(loadPauseMs);
    }
  }

  /** Resolves once `count` writes that started after the call were acknowledged. */
  async function waitForWrites(count = 20): Promise<void> {
    const before = ledger.writes.length;
    const done = (): number => ledger.writes.slice(before).filter(({ revision }) => revision !== null).length;
    await until(() => done() >= count, waitMs);
  }

  /**
   * Restarts a member with another version. Resolves once the cluster accepts writes again. Returns the exit code of the previous
   * process.
   */
  async function restarted(memberId: number, version: Version): Promise<number | null> {
    const exitCode = await mixed.change(memberId, version);
    await mixed.cluster.ready();
    await mixed.waitUntilApplied(memberId);
    await waitForWrites();
    const { stdout } = await mixed.kit.admin.start([...cliOf(build), 'get', 'shop/prod', 'KEY', '--reveal']).result();
    expect(stdout).toBe('hush\n');
    return exitCode;
  }

  /** A new client that is connected to member 2. */
  const atSecond = (): Promise<Client> =>
    mixed.kit.admin.with({ env: { ENV_CLI_ENDPOINT: mixed.cluster.member(2).apiAddress } }).client();

  beforeAll(async () => {
    mixed = await MixedCluster.start({ members: 3, tls: 'required', admin: 'alice', users: { mallory: [] } });
    ({ client } = mixed.kit);
    const { addresses, pem } = mixed.kit;
    const tls = { caFile: pem('ca'), certFile: pem('user-alice'), keyFile: pem('user-alice-key') };
    released = await clientOf(build, addresses, { tls });
    await released.environments.set('shop/prod', { URL: 'x', KEY: { value: 'hush', secret: true } }, { createIfAbsent: true });
    load = Promise.all(loaded.map((environment) => writeAndRead(environment)));
    await waitForWrites();
  }, 600_000);
  afterAll(async () => {
    stop.abort();
    await load;
  });

  test('two members can be upgraded, and one of them can return to the earlier build', async () => {
    expect(await restarted(1, 'present')).toBe(0);
    expect(await restarted(2, 'present')).toBe(0);
    await expectOnlyStreams(mixed);
    expect(await restarted(1, 'earlier')).toBe(0);
    expect(await restarted(1, 'present')).toBe(0);
  }, 600_000);

  // After a release, the sources have the level of that release until a change needs the next one.
  if (levelBefore < featureLevelMax) {
    test('while one member runs the earlier build, every leader rejects commands that this build does not understand', async () => {
      const unready = `member 3 supports only feature level ${levelBefore}, not ${featureLevelMax}: upgrade it`;
      // The leader handles this call. A leader with the earlier build knows no higher level than its own.
      for (const [leader, levelMax, raised] of [
        [3, levelBefore, 'success'],
        [1, featureLevelMax, unready],
      ] as const) {
        await client.cluster.transferLeader(leader);
        expect(await (await atSecond()).cluster.level()).toMatchObject({
          level: levelBefore,
          readyLevel: levelBefore,
          levelMax,
          raisesInMs: null,
        });
        const { members } = await (await atSecond()).cluster.level();
        expect(members.map((member) => member.featureLevelMax)).toEqual([featureLevelMax, featureLevelMax, levelBefore]);
        expect(await reasonOf((await atSecond()).cluster.raiseLevel())).toContain(raised);
        await (await atSecond()).environments.set('shop/prod', { KEY: 'hush' });
        await waitForWrites();
      }
      // Member 3 would have stopped at the first command that it does not understand.
      expect(await mixed.cluster.isReady(3)).toBe(true);
    }, 600_000);

    test('the feature level rises automatically after the upgrade of the last member, and new commands are accepted', async () => {
      await restarted(3, 'present');
      await Promise.all(
        [1, 2, 3].map((memberId) =>
          mixed.waitForLog(memberId, `the feature level was raised from ${levelBefore} to ${featureLevelMax}`),
        ),
      );
      expect(await client.cluster.holdLevel(true)).toMatchObject({ level: featureLevelMax, held: true, missing: '' });
      await waitForWrites();
      await until(async () => (await mixed.metric(1, 'store_write_buffer_bytes')) > 0, waitMs);
    }, 600_000);

    test('a member with the earlier build does not start after the feature level has risen, and works again after its upgrade', async () => {
      await mixed.change(3, 'earlier');
      await mixed.waitForLog(3, `feature level ${featureLevelMax}, `);
      await waitForWrites();
      expect(await mixed.cluster.isReady(3)).toBe(false);
      await restarted(3, 'present');
    }, 600_000);
  }

  test('access control can be switched on under load, and denies only callers without a grant', async () => {
    const admin = { subject: 'alice', role: 'admin', namespace: '*', environments: '' } as const;
    const mallory = await mixed.kit.as('mallory').client();
    expect(await reasonOf(mallory.environments.get('shop/prod'))).toBe('success');
    await client.access.change([{ give: admin }, { setMode: 'on' }]);
    expect(await reasonOf(mallory.environments.get('shop/prod'))).toContain('ACCESS_DENIED');
    await waitForWrites();
  }, 600_000);

  test('after the upgrade, every acknowledged write exists once, no strong read was stale, and all members have the same state', async () => {
    stop.abort();
    await load;
    expect(await ledger.violations(client)).toEqual([]);
    expect(ledger.staleReads).toEqual([]);
    expect(ledger.strongReads).toBeGreaterThan(100);
    const { environment } = await client.environments.get('shop/prod', { view: 'full' });
    expect(environment.variables.map(({ name, value }) => [name, value])).toEqual([
      ['KEY', 'hush'],
      ['URL', 'x'],
    ]);
    const hashes = new Set<string>();
    for (const { id, apiAddress } of mixed.cluster.members) {
      await mixed.waitUntilApplied(id);
      const status = await client.cluster.status({ address: apiAddress });
      expect(status).toMatchObject({ featureLevel: featureLevelMax, alarms: [] });
      hashes.add(JSON.stringify(status.hashes));
    }
    expect(hashes.size).toBe(1);
  }, 600_000);
});
