import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';

import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { type Line, User } from '../../kit/user.ts';
import { all } from '../../support/all-items.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { hashDifferences, settled } from '../../support/equality.ts';
import type { PlantedSecrets } from './planted.ts';

export const secretCount = 200;
export const environmentCount = 20;
/**
 * A log keeps 64 MiB for members that were offline. This many writes of a little more than 1 MiB exceed it, so that the member
 * needs a snapshot.
 */
const fillerWrites = 76;
const fillerKeys = ['A', 'B', 'C', 'D', 'E'];
const fillerValue = 'x'.repeat(220 * 1024);

const cacheKey = randomBytes(32);

export interface UsedCluster {
  readonly cluster: LocalCluster;
  readonly client: Client;
  readonly targets: string;
  /** Everything outside of the data directories: backups, caches of programs, and the home directory of the command line user. */
  readonly left: string;
}

/** Runs the command line with a home directory and temporary files that are searched later. Returns its output. */
async function cli({ left }: UsedCluster, line: Line, stdin = ''): Promise<string> {
  const user = new User({ env: { HOME: join(left, 'home'), TMPDIR: join(left, 'tmp'), VISUAL: 'grep -q pl4nted' } });
  return (await user.spawn(line, { stdin }).result()).expecting(0, String(line)).stdout;
}

/** All uses of a secret in the command line. None of them passes the secret as an argument. */
async function useCommandLine(used: UsedCluster, secret: string): Promise<void> {
  await cli(used, `context set here --endpoint ${used.cluster.addresses}`);
  await cli(used, 'set shop/cli TOKEN=- --secret --create', secret);
  expect(await cli(used, 'get shop/cli --reveal')).toContain(secret);
  expect(await cli(used, 'history shop/cli --reveal -o json')).toContain(secret);
  // This "editor" succeeds only if its file contains the secret.
  await cli(used, 'edit shop/cli --reveal');
  expect(await cli(used, 'run shop/cli -- printenv TOKEN')).toContain(secret);
}

/** Uses five secrets through links and under a schema. The mirror gets a changed base before the write returns. */
async function useLinks(used: UsedCluster, secrets: readonly string[]): Promise<void> {
  const { client, targets } = used;
  const [first, inherited, literal, part, refused] = secrets as [string, string, string, string, string];
  const { environments, links, schemas } = client;
  await environments.create('base', { variables: { TOKEN: { value: first, secret: true } } });
  await environments.create('db', { variables: { PASSWORD: { value: part, secret: true } } });
  for (const source of ['base', 'db']) await links.grant(source, { scope: 'shop/' });
  await environments.create('shop/linked', { variables: { URL: { template: `${literal}:\${db:PASSWORD}` } } });
  await links.setParents('shop/linked', ['base']);
  await schemas.put({
    name: 'linked',
    scope: 'shop/linked',
    variables: { TOKEN: { pattern: '[^!]+' }, URL: { pattern: '[^!]+' } },
  });
  for (const dryRun of [true, false]) {
    const error: unknown = await environments
      .set('base', { TOKEN: `${refused}!` }, { dryRun })
      .catch((failure: unknown) => failure);
    expect(error).toMatchObject({ reason: 'SCHEMA_VIOLATION' });
    expect(inspect(error, { depth: null })).not.toContain(refused);
  }
  // The state stores why an environment is frozen.
  await environments.set('base', { TOKEN: `${refused}!` }, { freezeDependents: true });
  expect(await all(schemas.check())).toMatchObject([{ environment: 'shop/linked', kind: 'frozen' }]);
  await cli(used, 'set base TOKEN=- --wait mirrored', inherited);
  const file = readFileSync(join(targets, 'mirror/shop/linked.env'), 'utf8');
  expect([inherited, `${literal}:${part}`].map((value) => file.includes(value))).toEqual([true, true]);
  await until(async () => {
    const pages = await all(client.access.audit({ verb: 'deliver', environment: 'db' }));
    return pages.some(({ records }) => records.some(({ object }) => object === 'mirror files through shop/linked'));
  }, 30_000);
  await environments.set('shop/store', { TOKEN: 'other' }, { createIfAbsent: true, awaitMirrors: {} });
  const imported = client.clouds.import({ mirror: 'files' }, 'shop/store', {
    environment: 'shop/linked',
    apply: true,
    overwrite: true,
  });
  await expect(imported).rejects.toMatchObject({ reason: 'IMPORT_DERIVED' });
}

/** The secrets that programs get from their caches when no member is reachable. */
async function fromCaches(directory: string, names: readonly string[], clusterId: string): Promise<Set<string>> {
  const away = await connect('127.0.0.1:1', { lazy: true });
  try {
    const liveEnvironments = names.map((name) => away.live(name, { cache: { directory, key: cacheKey, afterMs: 1, clusterId } }));
    const cached = await Promise.all(liveEnvironments.map(async (live) => (await live.ready).current));
    return new Set(cached.flatMap((values) => Object.values(values as Record<string, string>)));
  } finally {
    await away.close();
  }
}

export const backupsIn = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.backup'))
    .map((name) => join(folder, name));

export type CatchUp = 'log' | 'snapshot';

/** Uses secrets in every possible way, on a cluster with a killed member that catches up. */
export async function useSecrets(planted: PlantedSecrets, plainSecrets: boolean, catchUp: CatchUp): Promise<UsedCluster> {
  const [targets, left] = [useFolder(), useFolder()];
  const inLeft = (name: string): string => join(left, name);
  for (const name of ['scheduled', 'home', 'tmp']) mkdirSync(inLeft(name), { mode: 0o700 });
  const flags = ['--log-segment-size=4MiB', `--backup-dir=${inLeft('scheduled')}`, '--backup-interval=1d'];
  const { processes: cluster, client } = await useCluster({ members: 3, plainSecrets, flags });
  const used = { cluster, client, targets, left };
  mkdirSync(join(targets, 'mirror'), { mode: 0o700 });
  await client.mirrors.create({
    name: 'files',
    prefix: 'shop/',
    target: { provider: 'file', directory: join(targets, 'mirror'), format: 'dotenv' },
  });
  const { leaderId, clusterId } = await client.cluster.status();
  const away = cluster.members.find(({ id }) => id !== leaderId)!;

  const secrets = [...planted.values];
  const take = (count: number): Record<string, { value: string; secret: true }> =>
    Object.fromEntries(secrets.splice(0, count).map((value, i) => [`KEY_${i}`, { value, secret: true }]));
  const perWrite = secretCount / environmentCount / 2;
  const names = Array.from({ length: environmentCount }, (_, i) => `shop/e${i}`);
  for (const name of names) await client.environments.create(name, { variables: take(perWrite) });
  const cached = { cache: { directory: inLeft('caches'), key: cacheKey } };
  const liveEnvironments = await Promise.all(names.map((name) => client.live(name, cached).ready));
  await cluster.end(away.id, 'SIGKILL');
  const stateBefore = readFileSync(join(away.dataDir, 'CURRENT'), 'utf8');
  // The secrets are changed, declared as plain, compared, deleted, restored and deleted with their environment. One member is
  // offline for half of the operations.
  for (const name of names) await client.environments.set(name, take(perWrite));
  expect(secrets).toEqual([]);
  const newest = planted.values.slice(secretCount / 2);
  const followed = (): boolean =>
    liveEnvironments.every(({ current }) => Object.values(current).every((value) => newest.includes(value!)));
  await until(followed, 30_000);
  await Promise.all(liveEnvironments.map((live) => live.close()));
  expect(await fromCaches(inLeft('caches'), names, clusterId)).toEqual(new Set(newest));
  await useCommandLine(used, planted.values[0]!);
  await useLinks(used, planted.values);
  await cli(used, ['backup', inLeft('by-hand.backup')]);
  if (catchUp === 'snapshot')
    for (let i = 0; i < fillerWrites; i++)
      await client.environments.set('filler', Object.fromEntries(fillerKeys.map((key) => [key, `${i}${fillerValue}`])), {
        createIfAbsent: true,
      });
  const [compared, unset, deleted, restored] = names as [string, string, string, string];
  const held = await client.environments.get(compared, { view: 'full', variables: ['KEY_0'] });
  const value = held.environment.variables[0]!.value!;
  expect(planted.values).toContain(value);
  await client.environments.write({
    conditions: [{ kind: 'variable-equals', environment: compared, variable: 'KEY_0', value }],
    operations: [{ kind: 'set', environment: compared, variables: { COMPARED: 'yes' } }],
  });
  await client.environments.unset(unset, ['KEY_0']);
  await client.environments.delete(deleted);
  const changes = await all(client.environments.history(restored));
  await client.environments.write({
    operations: [{ kind: 'restore', environment: restored, revision: changes.at(-1)!.revision }],
  });
  if (!plainSecrets) await client.cluster.rotateDataKey();
  cluster.startMember(away.id);
  await cluster.ready();
  // The member received a snapshot, so it has a new state directory.
  if (catchUp === 'snapshot') await until(() => readFileSync(join(away.dataDir, 'CURRENT'), 'utf8') !== stateBefore, 60_000);
  // The next leader finds no backup and creates one.
  for (const path of backupsIn(inLeft('scheduled'))) rmSync(path);
  await cluster.end(leaderId, 'SIGKILL');
  cluster.startMember(leaderId);
  await cluster.ready();
  await until(() => backupsIn(inLeft('scheduled')).length === 1, 60_000);
  expect((await client.mirrors.wait({ names: ['files'], timeoutMs: 60_000 })).behind).toEqual([]);
  expect(hashDifferences(await settled(cluster))).toEqual([]);
  return used;
}
