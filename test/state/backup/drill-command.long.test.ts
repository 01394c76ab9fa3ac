import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { LocalFederation } from '../../regions/federation.ts';
import { all } from '../../support/all-items.ts';

const waitMs = 180_000;
let federation: LocalFederation;
let backup: string;

const cli = (...words: readonly string[]) => promisify(execFile)(process.execPath, ['apps/cli/bin/env-cli.js', ...words]);
const drill = (...flags: readonly string[]) =>
  cli('backup', 'drill', '--from', backup, '--master-key-file', federation.cluster('eu').masterKeyFile, '-o', 'json', ...flags);

beforeAll(async () => {
  federation = await LocalFederation.start({ regions: ['eu', 'us'], cluster: () => ({ memberCount: 1 }) });
  const [eu, us] = [federation.client('eu'), federation.client('us')];
  const set = (region: string, name: string) =>
    federation.client(region).environments.set(name, { X: { value: region, secret: true } }, { createIfAbsent: true });
  await eu.regions.setPlacement('shop/');
  await eu.regions.setPlacement('shared/', { shared: true });
  for (const prefix of ['shop/', 'shared/']) await federation.settled(prefix, 'eu');
  federation.cut('eu');
  await Promise.all([set('eu', 'shop/a'), set('eu', 'shared/a'), set('us', 'shared/a')]);
  await us.regions.movePlacement('shop/', 'us', { force: 'eu is lost' });
  federation.heal();
  await federation.settled('shop/', 'us');
  await until(async () => (await all(eu.regions.conflicts.list())).length === 2, waitMs);
  backup = join(federation.directory, 'eu.backup');
  await cli('backup', backup, '-e', federation.cluster('eu').addresses, '--timeout=2m');
}, 600_000);
afterAll(() => federation.close());

test(
  'backup drill decrypts the conflicts of a forced move and of a shared placement',
  async () => {
    const { stdout } = await drill(...federation.flagsOf('eu', 1).filter((flag) => /^--region(-ca|-cert|-key)?=/.test(flag)));
    expect(JSON.parse(stdout)).toMatchObject({ source: backup, region: 'eu', openedValues: { present: 1, conflicts: 2 } });
  },
  waitMs,
);

test(
  'backup drill refuses the backup of a region without its certificate',
  async () => {
    await expect(drill()).rejects.toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('--region-cert') });
  },
  waitMs,
);
