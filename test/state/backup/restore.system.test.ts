import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import type { Change } from '@env-cli/client';
import { describe, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { isFullRun } from '../../support/full-run.ts';
import { restoreInto } from '../../support/restore.ts';

/** Number of environments that the load writes, deletes and creates again. */
const environmentCount = isFullRun ? 40 : 8;
const writers = 6;
const writesBefore = isFullRun ? 300 : 150;
/** Pause of a writer during the backup. Without it, the history grows by thousands of changes while the command starts. */
const loadPauseMs = 20;

const { admin, client, folder, processes: cluster, restore } = await useCluster({ members: 3 });
const backup = join(folder, 'a.backup');

const nameOf = (place: number): string => `shop/${String(place % environmentCount).padStart(2, '0')}`;

/** One step of the load: usually a set, sometimes a deletion. Deleting a missing environment is no error here. */
async function step(place: number): Promise<void> {
  const environment = nameOf(place * 7);
  if (place % 11 === 5) {
    await client.environments.write({ operations: [{ kind: 'delete', environment }] }).catch(() => undefined);
    return;
  }
  const variables = { V: `value ${place}`, SECRET: { value: `hush ${place}`, secret: true } };
  await client.environments.write({ operations: [{ kind: 'set', environment, variables, createIfAbsent: true }] });
}

/** Clients that write until `stop` is called. */
class Load {
  readonly #ended: Promise<unknown>;
  #next = 0;
  #stopped = false;
  #wanted: { readonly count: number; readonly reached: () => void } | null = null;

  constructor() {
    this.#ended = Promise.all(Array.from({ length: writers }, () => this.#write()));
  }

  hasWritten(count: number): Promise<void> {
    return new Promise((reached) => (this.#wanted = { count, reached }));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#ended;
  }

  async #write(): Promise<void> {
    while (!this.#stopped) {
      await step(this.#next++);
      if (this.#wanted !== null && this.#next >= this.#wanted.count) {
        this.#wanted.reached();
        await pause(loadPauseMs);
      }
    }
  }
}

/** Returns the result of a call, or the reason of its error. */
async function resultOf<T>(call: Promise<T>): Promise<T | string> {
  return call.catch((error: { readonly reason: string }) => error.reason);
}

/** Reads each environment at a revision (0 for the newest): its state, its state at revision `past`, and its history. */
async function readEverything(revision: number, past: number): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  for (let place = 0; place < environmentCount; place++) {
    const name = nameOf(place);
    const changes: Change[] = [];
    for await (const change of client.environments.history(name, { revision })) changes.push(change);
    const stateAt = (at: number) =>
      resultOf(client.environments.get(name, { revision: at, view: 'full' }).then(({ environment }) => environment));
    found[name] = { now: await stateAt(revision), past: await stateAt(past), changes };
  }
  return found;
}

describe('a restore from a backup that was taken under load', () => {
  test('a restored cluster has all environments and their history, and clients detect the new epoch', async () => {
    const mirrored = join(folder, 'mirrored');
    await client.mirrors.create({
      name: 'files',
      prefix: 'shop/',
      target: { provider: 'file', directory: mirrored, format: 'dotenv' },
      deleteBrakePercent: 100,
    });
    const load = new Load();
    await load.hasWritten(writesBefore);
    await admin.run(['backup', backup]);
    await load.stop();
    expect(statSync(backup).mode & 0o777).toBe(0o600);
    expect(readFileSync(backup).toString('latin1', 10, 20)).toBe('envcliBK\x00\x02');
    const facts = JSON.parse((await admin.run(['backup', 'verify', backup, '-o', 'json'])).stdout) as {
      readonly revision: number;
      readonly environments: number;
    };
    expect(facts.revision).toBeGreaterThan(100);

    const past = Math.floor(facts.revision / 2);
    const before = await readEverything(facts.revision, past);
    // A write after the backup. The restore loses it, but a mirror, a token and a watch have seen it.
    const lost = await client.environments.write({
      operations: [{ kind: 'set', environment: nameOf(0), variables: { LOST: '1' }, createIfAbsent: true }],
    });
    await client.mirrors.wait();
    expect(readFileSync(join(mirrored, `${nameOf(0)}.env`), 'utf8')).toContain('LOST');
    const token = lost.header.token;
    const watch = client.environments.watch({ prefix: 'shop/' });
    await watch.started;

    await Promise.all(cluster.members.map((member) => cluster.end(member.id, 'SIGTERM')));
    await restore(backup);

    // The same client continues, without its stored token and in a new session.
    const newest = facts.revision + 2 ** 32;
    const { value: first } = await client.environments.list({ consistency: 'read-your-writes' }).pages().next();
    expect(first?.header.revision).toBe(newest);
    expect(await readEverything(0, past)).toEqual(before);
    expect(await readEverything(facts.revision, past)).toEqual(before);
    await expect(client.environments.get(nameOf(0), { revision: lost.revision })).rejects.toMatchObject({ reason: 'COMPACTED' });
    await expect(client.environments.get(nameOf(0), { token, consistency: 'read-your-writes' })).rejects.toMatchObject({
      reason: 'EPOCH_CHANGED',
    });
    await expect(watch.next()).rejects.toMatchObject({ reason: 'EPOCH_CHANGED' });
    const after = await client.environments.write({
      operations: [{ kind: 'set', environment: nameOf(2), variables: { AFTER: '1' }, createIfAbsent: true }],
    });
    expect(after.revision).toBeGreaterThan(newest);

    // The mirror keeps the lost write at the target until a person discards it.
    const zero = join(mirrored, `${nameOf(0)}.env`);
    const push = { environments: [nameOf(0)], timeoutMs: 60_000 };
    await client.clouds.sync('push', push);
    expect(readFileSync(zero, 'utf8')).toContain('LOST');
    await client.clouds.sync('push', { ...push, overwrite: true });
    expect(existsSync(zero) ? readFileSync(zero, 'utf8') : '').not.toContain('LOST');
    const { epoch } = await client.cluster.status();
    expect(epoch).toBeGreaterThan(1);
    for (const member of cluster.members) {
      expect(await client.cluster.status({ address: member.apiAddress })).toMatchObject({ epoch });
    }
  }, 180_000);
});

describe('a backup with encrypted secrets', () => {
  test('a backup with encrypted secrets can only be used with the master key of its cluster', async () => {
    const flags: string[] = [];
    const { client: one, processes: restored } = await useCluster({ flags, starts: false });
    const [member] = restored.members;
    const other = readFileSync(restored.masterKeyFile);
    const refusal = async (): Promise<string> => {
      member!.log = '';
      restored.startMember(1);
      expect(await restored.exited(1)).toBe(5);
      return member!.log;
    };
    await restoreInto(restored, backup);
    expect(await refusal()).toMatch(
      /is the wrong master key for this cluster\. The keys of the cluster are wrapped with the master key [0-9a-f]{16}/,
    );
    flags.push('--master-key-file=');
    expect(await refusal()).toMatch(/this cluster encrypts secrets, and this member has no master key/);

    flags.length = 0;
    writeFileSync(restored.masterKeyFile, readFileSync(cluster.masterKeyFile));
    await restored.startStopped();
    const opened: string[] = [];
    for await (const { name } of one.environments.list({ prefix: 'shop/' })) {
      const { environment } = await one.environments.get(name, { view: 'full' });
      for (const { secret, value } of environment.variables) if (secret) opened.push(value!);
    }
    expect(opened.length).toBeGreaterThan(environmentCount / 2);
    expect(opened.filter((text) => !/^hush \d+$/.test(text))).toEqual([]);
    const history: Change[] = [];
    for await (const change of one.environments.history(nameOf(0), { view: 'full' })) history.push(change);
    const past = history.flatMap(({ variables }) => variables.flatMap(({ before, after }) => [before, after]));
    expect(past.filter((side) => side?.secret === true && !/^hush \d+$/.test(side.value ?? ''))).toEqual([]);
    expect(readFileSync(restored.masterKeyFile)).not.toEqual(other);
  });
});
