import { execFile } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

import { connect, type Client, type ClientOptions } from '@env-cli/client';
import { featureLevelMax, writeBufferLevel } from '@env-cli/environments';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { isFullRun } from '../support/full-run.ts';
import { LocalCluster, bundledMember } from '../support/cluster.ts';
import { Ledger } from '../support/ledger.ts';
import { restoreInto } from '../support/restore.ts';
import { levelOf, packedBuilds, readBuild, releasedBuilds, unpackBuild } from './packed-build.ts';

const execute = promisify(execFile);

/** The version of a member: the packed build or the current sources. */
type Version = 'earlier' | 'present';

/** The time for which all members must be ready before the feature level rises. Not all earlier builds support this option. */
const raiseAfter = '--level-raise-after=1s';
/** A member that buffered too early would have outdated rows after its downgrade. */
const alwaysBuffered = '--write-buffer-threshold=0B';
const loaded = ['load/a', 'load/b'];
/** Maximum time in milliseconds to wait for one event. Shared machines can be slow. */
const waitMs = 180_000;
/** Pause between two writes of the load. It leaves processor time to start members. */
const loadPauseMs = 40;

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-compat-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** A cluster in which each member can run another version. */
class MixedCluster {
  readonly cluster: LocalCluster;
  readonly #versions: Map<number, Version>;

  private constructor(cluster: LocalCluster, versions: Map<number, Version>) {
    this.cluster = cluster;
    this.#versions = versions;
  }

  /** Starts a cluster with the packed build `earlier` on all members. */
  static async start(
    memberCount: number,
    earlier: string,
    flagsOf: (memberId: number) => readonly string[] = () => [],
  ): Promise<MixedCluster> {
    const versions = new Map<number, Version>();
    const runsPresent = (memberId: number): boolean => versions.get(memberId) === 'present';
    const cluster = await LocalCluster.start({
      memberCount,
      program: (memberId) => (runsPresent(memberId) ? bundledMember : earlier),
      memberFlags: (memberId) => [...flagsOf(memberId), ...(runsPresent(memberId) ? [raiseAfter, alwaysBuffered] : [])],
    });
    return new MixedCluster(cluster, versions);
  }

  /** Stops a member gracefully and starts it with another version. Returns the exit code of the previous process. */
  async change(memberId: number, version: Version): Promise<number | null> {
    const exitCode = await this.cluster.end(memberId, 'SIGTERM');
    this.#versions.set(memberId, version);
    this.cluster.member(memberId).log = '';
    this.cluster.startMember(memberId);
    return exitCode;
  }

  /** Resolves once a member has applied all entries that were committed at the time of the call. */
  async waitUntilApplied(client: Client, memberId: number): Promise<void> {
    const { commitIndex } = await client.cluster.status();
    const address = this.cluster.member(memberId).apiAddress;
    await until(async () => (await client.cluster.status({ address })).appliedIndex >= commitIndex);
  }

  async metric(memberId: number, name: string): Promise<number> {
    const { metricsHost, metricsPort } = this.cluster.member(memberId);
    const metrics = await (await fetch(`http://${metricsHost}:${metricsPort}/metrics`)).text();
    return Number(new RegExp(`^env_cli_${name} (\\d+)$`, 'm').exec(metrics)?.[1]);
  }

  /** Resolves once the log of a member contains a string. */
  async waitForLog(memberId: number, text: string): Promise<void> {
    const member = this.cluster.member(memberId);
    await until(() => member.log.includes(text), waitMs).catch((error: unknown) => {
      throw new Error(`member ${memberId} did not log '${text}'. Its log ends with:\n${member.log.slice(-4000)}`, {
        cause: error,
      });
    });
  }
}

/** Expects that all three members send their messages on gRPC streams. At most one of them may run the earlier build. */
async function expectOnlyStreams(mixed: MixedCluster): Promise<void> {
  for (const member of mixed.cluster.members) {
    await until(async () => (await mixed.metric(member.id, 'peers_connected')) === 2, waitMs);
    // The oldest release lacks this metric.
    await until(async () => !((await mixed.metric(member.id, 'peers_connected_directly')) > 0), waitMs);
    expect(member.log).not.toMatch(/malformed|received no data|was refused/);
  }
}

const reasonOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'success',
    (error: { readonly reason: string; readonly message: string }) => `${error.reason}: ${error.message}`,
  );

/** Each rolling upgrade takes minutes, so those from earlier releases are part of a full run only. */
const upgradedBuilds = releasedBuilds().slice(isFullRun ? 0 : -1);

describe.each(upgradedBuilds)('a rolling upgrade from the released build %s under load', (build) => {
  const levelBefore = levelOf(build);
  let mixed: MixedCluster;
  let client: Client;
  const ledger = new Ledger();
  const stop = new AbortController();
  let load: Promise<unknown>;
  let certificates: string;

  function tlsOf(user: string): NonNullable<ClientOptions['tls']> {
    const [certFile, keyFile] = [`user-${user}.pem`, `user-${user}-key.pem`].map((name) => join(certificates, name));
    return { caFile: join(certificates, 'ca.pem'), certFile: certFile!, keyFile: keyFile! };
  }

  /**
   * Writes values and reads each of them, until the test stops it. It makes one call at a time.
   */
  async function writeAndRead(environment: string): Promise<void> {
    for (let next = 1; !stop.signal.aborted; next++) {
      const write = { environment, value: `${environment}#${next}`, revision: null };
      ledger.writes.push(write);
      await ledger.note(write, client.environments.set(environment, { X: write.value }, { createIfAbsent: true }));
      await ledger.read(client, environment, 'strong');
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
    await mixed.waitUntilApplied(client, memberId);
    await waitForWrites();
    return exitCode;
  }

  /** Calls `work` with a client that is connected to one member. */
  async function withMember<T>(memberId: number, work: (one: Client) => Promise<T>): Promise<T> {
    const one = await connect(mixed.cluster.member(memberId).apiAddress, { tls: tlsOf('alice') });
    try {
      return await work(one);
    } finally {
      await one.close();
    }
  }

  beforeAll(async () => {
    const earlier = unpackBuild(build, join(folder, build));
    certificates = join(folder, `${build}-certificates`);
    await execute(process.execPath, ['apps/cli/bin/env-cli.js', 'certs', 'create', certificates, '--user', 'alice']);
    await execute(process.execPath, ['apps/cli/bin/env-cli.js', 'certs', 'user', 'mallory', '--directory', certificates]);
    mixed = await MixedCluster.start(3, earlier, (memberId) => [
      `--tls-ca=${join(certificates, 'ca.pem')}`,
      `--tls-cert=${join(certificates, `member-${memberId}.pem`)}`,
      `--tls-key=${join(certificates, `member-${memberId}-key.pem`)}`,
    ]);
    client = await connect(mixed.cluster.addresses, { tls: tlsOf('alice') });
    await client.environments.set('shop/prod', { URL: 'x', KEY: { value: 'hush', secret: true } }, { createIfAbsent: true });
    load = Promise.all(loaded.map((environment) => writeAndRead(environment)));
    await waitForWrites();
  }, 600_000);
  afterAll(async () => {
    stop.abort();
    await load;
    await client?.close();
    await mixed?.cluster.close();
  });

  test('two members can be upgraded, and one of them can return to the earlier build', async () => {
    expect(await restarted(1, 'present')).toBe(0);
    expect(await restarted(2, 'present')).toBe(0);
    await expectOnlyStreams(mixed);
    expect(await mixed.metric(1, 'store_write_buffer_bytes')).toBeLessThanOrEqual(levelBefore < writeBufferLevel ? 0 : Infinity);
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
        expect(await withMember(2, ({ cluster }) => cluster.level())).toMatchObject({
          level: levelBefore,
          readyLevel: levelBefore,
          levelMax,
          raisesInMs: null,
        });
        const { members } = await withMember(2, ({ cluster }) => cluster.level());
        expect(members.map((member) => member.featureLevelMax)).toEqual([featureLevelMax, featureLevelMax, levelBefore]);
        expect(await reasonOf(withMember(2, ({ cluster }) => cluster.raiseLevel()))).toContain(raised);
        await withMember(2, ({ environments }) => environments.set('shop/prod', { KEY: 'hush' }));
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
      await mixed.waitForLog(
        3,
        // The released builds word the rest of the message differently.
        `feature level ${featureLevelMax}, `,
      );
      await waitForWrites();
      expect(await mixed.cluster.isReady(3)).toBe(false);
      await restarted(3, 'present');
    }, 600_000);
  }

  test('access control can be switched on under load, and denies only callers without a grant', async () => {
    const admin = { subject: 'alice', role: 'admin', namespace: '*', environments: '' } as const;
    const mallory = await connect(mixed.cluster.addresses, { tls: tlsOf('mallory') });
    try {
      expect(await reasonOf(mallory.environments.get('shop/prod'))).toBe('success');
      await client.access.change([{ give: admin }, { setMode: 'on' }]);
      expect(await reasonOf(mallory.environments.get('shop/prod'))).toContain('ACCESS_DENIED');
    } finally {
      await mallory.close();
    }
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
      await mixed.waitUntilApplied(client, id);
      const status = await client.cluster.status({ address: apiAddress });
      expect(status).toMatchObject({ featureLevel: featureLevelMax, alarms: [] });
      hashes.add(JSON.stringify(status.hashes));
    }
    expect(hashes.size).toBe(1);
  }, 600_000);
});

if (isFullRun)
  test('without TLS, members of both builds stay on their streams, and replace a killed leader before the election timeout', async () => {
    const build = releasedBuilds().at(-1)!;
    const electionMs = 60_000;
    let flags: string[] = [];
    const mixed = await MixedCluster.start(3, unpackBuild(build, join(folder, `${build}-streams`)), () => flags);
    const { cluster } = mixed;
    const client = await connect(cluster.addresses, { timeoutMs: waitMs });
    const write = () => client.environments.set('a', { V: String(performance.now()) }, { createIfAbsent: true });
    try {
      // The first election needs a timeout, so members get the long one with their restart.
      flags = ['--heartbeat-interval=100ms', `--election-ticks=${electionMs / 100}`, `--election-timeout-max=${electionMs}ms`];
      for (const memberId of [1, 2, 3]) {
        await mixed.change(memberId, memberId === 3 ? 'earlier' : 'present');
        await cluster.ready();
      }
      for (const leader of [1, 3]) {
        await client.cluster.transferLeader(leader);
        await write();
        for (const { id } of cluster.members) await mixed.waitUntilApplied(client, id);
        await expectOnlyStreams(mixed);
        expect(await mixed.metric(1, 'peers_connected_directly')).toBe(0);
        const killedMs = performance.now();
        await cluster.end(leader, 'SIGKILL');
        await write();
        expect(performance.now() - killedMs).toBeLessThan(electionMs / 2);
        cluster.startMember(leader);
        await cluster.ready();
      }
    } finally {
      await client.close();
      await cluster.close();
    }
  }, 600_000);

if (isFullRun)
  test.each(releasedBuilds())(
    'snapshots pass in both directions between this build and %s',
    async (build) => {
      const mixed = await MixedCluster.start(3, unpackBuild(build, join(folder, `${build}-snapshots`)));
      const client = await connect(mixed.cluster.addresses, { timeoutMs: waitMs });
      try {
        await mixed.change(1, 'present');
        for (const [sender, receiver] of [
          [1, 2],
          [2, 1],
        ] as const) {
          await mixed.cluster.ready();
          await client.cluster.transferLeader(sender);
          await mixed.cluster.end(receiver);
          const { commitIndex } = await client.cluster.status();
          const address = mixed.cluster.member(sender).apiAddress;
          for (let write = 0; (await client.cluster.status({ address })).firstLogIndex <= commitIndex + 1; write++) {
            const value = { value: String(write).padEnd(220_000), secret: false };
            await client.environments.set(
              `filler/${sender}-${write}`,
              { A: value, B: value, C: value, D: value },
              { createIfAbsent: true },
            );
          }
          mixed.cluster.startMember(receiver);
          await mixed.cluster.ready();
          await mixed.waitUntilApplied(client, receiver);
          expect(readFileSync(join(mixed.cluster.member(receiver).dataDir, 'CURRENT'), 'utf8')).not.toContain('state-000001');
        }
      } finally {
        await client.close();
        await mixed.cluster.close();
      }
    },
    600_000,
  );

test.each(packedBuilds())('the packed build %s contains its commit, and test/compat/README.md lists it', (build) => {
  expect(readBuild(build)).toMatchObject({ name: build, commit: expect.stringMatching(/^[0-9a-f]{40}$/) });
  expect(readFileSync(new URL('README.md', import.meta.url), 'utf8')).toContain(`\`${build}\``);
});

describe.each(isFullRun ? packedBuilds() : releasedBuilds())('data of the packed build %s', (build) => {
  test('a backup and the data directory of an earlier build can be read, also in a drill', async () => {
    const earlier = unpackBuild(build, join(folder, `${build}-alone`));
    const alone = await MixedCluster.start(1, earlier);
    const restored = await LocalCluster.create({
      memberCount: 1,
      directory: join(folder, `${build}-restored`),
      flags: [raiseAfter],
    });
    const drill = await LocalCluster.create({ memberCount: 1 });
    const clients: Client[] = [];
    try {
      const writer = await connect(alone.cluster.addresses);
      clients.push(writer);
      for (const value of ['1', '2', '3']) await writer.environments.set('a', { V: value }, { createIfAbsent: true });
      const backup = join(folder, `${build}.backup`);
      const cli = ['apps/cli/bin/env-cli.js', 'backup', backup, '-e', alone.cluster.addresses];
      await execute(process.execPath, cli, { env: { ...process.env, NODE_OPTIONS: '' } });
      await alone.change(1, 'present');
      const [member] = restored.members;
      for (const each of [restored, drill]) {
        copyFileSync(alone.cluster.masterKeyFile, each.masterKeyFile);
        await restoreInto(each, backup, `--master-key-file=${each.masterKeyFile}`, ...(each === drill ? ['--drill'] : []));
        each.startMember(1);
      }
      await Promise.all([alone.cluster.ready(), restored.ready(), drill.ready()]);
      expect([restored, drill].map((each) => each.member(1).log.includes('is a restore drill'))).toEqual([false, true]);
      for (const { addresses } of [alone.cluster, restored, drill]) {
        const reader = await connect(addresses);
        clients.push(reader);
        const values: unknown[] = [];
        for await (const { variables } of reader.environments.history('a')) values.push(variables[0]?.after?.value);
        expect(values).toEqual(['3', '2', '1']);
      }
      if (levelOf(build) === featureLevelMax) return;
      const raised = `from ${levelOf(build)} to ${featureLevelMax}`;
      await Promise.all([alone.waitForLog(1, raised), until(() => member!.log.includes(raised), 30_000)]);
    } finally {
      for (const each of clients) await each.close();
      await Promise.all([alone.cluster.close(), restored.close(), drill.close()]);
    }
  }, 600_000);
});
