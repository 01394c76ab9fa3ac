import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import type { Client } from '@env-cli/client';
import { eventually, until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { withDecompressedRows } from '../security/secrets/decompressed-rows.ts';
import { bundledMember } from '../support/cluster.ts';
import { LocalFederation } from './federation.ts';

const execute = promisify(execFile);
const waitMs = 180_000;
const lostSecret = 'the secret of a conflict';
let federation: LocalFederation;
let eu: Client;
let us: Client;

/** Uses a new session, because the SDK cannot repeat an interrupted write in one that is older than a move. */
async function set(name: string, value: string): Promise<void> {
  const { environments } = await federation.connect('eu');
  await environments.set(name, { KEY: { value, secret: true } }, { createIfAbsent: true });
}

async function valuesIn({ environments }: Client): Promise<Record<string, unknown>> {
  const values: Record<string, unknown> = {};
  for await (const { name, variables } of environments.list({ prefix: 'shop/', view: 'full', consistency: 'eventual' }))
    values[name] = variables[0]?.value;
  return values;
}

const untilValues = (client: Client, values: Record<string, string>): Promise<boolean> =>
  eventually(
    'the region has the values',
    async () => {
      expect(await valuesIn(client)).toEqual(values);
      return true;
    },
    waitMs,
  );

async function conflictValue({ regions }: Client): Promise<unknown> {
  return (await regions.conflicts.get({ name: 'shop/a' }, { view: 'full' })).variables[0]?.after?.value;
}

/** Runs a subcommand of the server for a stopped member of `eu`. */
async function runFor(id: number, ...args: readonly string[]): Promise<string> {
  const cluster = federation.cluster('eu');
  const members = cluster.members.map(({ memberId, peerAddress }) => `${memberId}=${peerAddress}`);
  const { dataDir, peerAddress } = cluster.member(id);
  const flags = [`--member-id=${id}`, `--data-dir=${dataDir}`, `--peer-listen=${peerAddress}`, `--members=${members.join()}`];
  return (await execute(process.execPath, [bundledMember, ...args, ...flags])).stdout;
}

// `eu` is the home of `shop/`, and has a conflict from a forced move.
beforeAll(async () => {
  const flags = ['--log-segment-size=4MiB', '--reserve-size=1MiB', '--scrub-interval=1s'];
  federation = await LocalFederation.start({
    regions: ['eu', 'us'],
    cluster: () => ({ flags }),
  });
  [eu, us] = [federation.client('eu'), federation.client('us')];
  for (const name of ['shop/a', 'shop/b']) await set(name, 'old');
  await eu.regions.setPlacement('shop/');
  await federation.settled('shop/', 'eu');
  federation.cut('eu');
  await set('shop/a', lostSecret);
  await us.regions.movePlacement('shop/', 'us', { force: 'eu is lost' });
  federation.heal();
  await federation.settled('shop/', 'us');
  await us.regions.movePlacement('shop/', 'eu');
}, 600_000);
afterAll(() => federation?.close());

test('a conflict stays readable after the secrets are encrypted with a new data key', async () => {
  const { dataKeyId } = await eu.cluster.rotateDataKey();
  await until(async () => (await eu.cluster.keys()).resealedDataKeyId === dataKeyId, waitMs);
  expect(await conflictValue(eu)).toBe(lostSecret);
}, 600_000);

test('a home that is restored from an older backup rejoins with all writes that a copy has', async () => {
  const cluster = federation.cluster('eu');
  const [backup, directory] = [join(federation.directory, 'eu.backup'), join(federation.directory, 'target')];
  await eu.mirrors.create({ name: 'files', scope: '/', target: { provider: 'file', directory, format: 'json' } });
  const atTarget = (): unknown =>
    ['a', 'c'].map((name): unknown => JSON.parse(readFileSync(join(directory, 'shop', `${name}.json`), 'utf8')));
  const mirrored = async (): Promise<unknown> => {
    expect(await eu.mirrors.wait({ timeoutMs: waitMs })).toMatchObject({ behind: [] });
    return atTarget();
  };
  await execute(process.execPath, ['apps/cli/bin/env-cli.js', 'backup', backup, '-e', cluster.addresses, '--timeout', '2m']);
  expect(withDecompressedRows(readFileSync(backup)).includes(lostSecret)).toBe(false);
  const newer = { 'shop/a': 'new', 'shop/c': 'created' };
  for (const [name, value] of Object.entries(newer)) await set(name, value);
  await (await federation.connect('eu')).environments.delete('shop/b');
  await untilValues(us, newer);
  const files = await mirrored();

  await federation.kill('eu');
  for (const { dataDir } of cluster.members) rmSync(dataDir, { recursive: true });
  await expect(runFor(1, 'restore', `--from=${backup}`)).rejects.toThrow(/no region certificate/);
  for (const { id } of cluster.members)
    expect(await runFor(id, 'restore', `--from=${backup}`, ...federation.flagsOf('eu', id))).toContain('env-cli region rejoin');
  await federation.restart('eu');
  eu = await federation.connect('eu');
  await set('local', 'accepted');
  await expect(set('shop/a', 'refused')).rejects.toThrow(/rejoin/);
  await expect(eu.environments.get('shop/a', { consistency: 'strong' })).rejects.toThrow(/rejoin/);
  await until(() => existsSync(join(directory, 'local.json')), waitMs);
  expect(await eu.mirrors.wait({ timeoutMs: 1_000 })).toMatchObject({ behind: ['files'] });
  expect(atTarget()).toEqual(files);

  await eu.regions.rejoin();
  expect(await valuesIn(eu)).toEqual(newer);
  await set('shop/c', 'rejoined');
  await untilValues(us, { ...newer, 'shop/c': 'rejoined' });
  expect(await mirrored()).toEqual([{ KEY: 'new' }, { KEY: 'rejoined' }]);
  expect(await conflictValue(eu)).toBe(lostSecret);
  for await (const { items } of us.regions.conflicts.list().pages()) expect(items).toEqual([]);
}, 600_000);

test('the status of a restored member has the hash of its conflicts, and its scrub accepts them', async () => {
  const { metricsPort } = federation.cluster('eu').member(1);
  const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  await until(async () => /^env_cli_integrity_scrubs_total [1-9]/m.test(await metrics()), waitMs);
  expect(await eu.cluster.status()).toMatchObject({ hashes: { conflicts: expect.stringMatching(/^[0-9a-f]{16}$/) }, alarms: [] });
  expect(federation.faults()).toEqual([]);
}, 600_000);
