import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { describeWhere } from '../../support/capability.ts';
import { revealsOfBob, testAuditCopies, useShop } from './audit-copies.ts';

jest.setTimeout(300_000);

describeWhere('the audit log of a standalone member', process.platform === 'win32' ? 'it needs a socket' : null, () => {
  testAuditCopies(() => undefined);

  test('a backup takes the audit records along without a secret, also the earlier ones to a place that has lost them', async () => {
    const { server, alice, bob, namesAt, restore } = await useShop('1h');
    await bob.run('get shop/prod TOKEN --reveal');
    await server.program.stop();
    await restore();
    await bob.run('get shop/dev PASSWORD --reveal');
    await server.program.stop();
    for (const name of await namesAt('audit-')) rmSync(join(server.backupDir, name));
    await server.start('--backup-change-pause=1h');
    await until(async () => (await namesAt('audit-')).length === 2);
    for (const name of await namesAt('audit-')) rmSync(join(server.backupDir, name));
    await alice.run('backup --now');
    await until(async () => (await namesAt('audit-')).length === 2);
    await server.program.kill();
    for (const name of await namesAt('audit-'))
      expect(gunzipSync(readFileSync(join(server.backupDir, name))).toString()).not.toMatch(/sesame|swordfish/);
    await restore();
    expect(await revealsOfBob(alice)).toEqual(['shop/prod', 'shop/dev']);
  });

  test('a restore names a damaged copy of an audit file, and succeeds', async () => {
    const { server, alice, namesAt, restore } = await useShop('1h');
    await server.program.stop();
    const [name = 'no copy'] = await namesAt('audit-');
    writeIn(server.backupDir, name, 'damaged');
    expect(await restore()).toContain(`${name} was not imported`);
    await alice.waitFor('audit search', 'has no records from before');
  });

  test('access remove asks to replace a revealed secret that a restore has lost and an administrator has set again', async () => {
    const { server, alice, bob, namesAt, restore } = await useShop('1h');
    const backups = await namesAt('env-cli-');
    await alice.run('set shop/prod TOKEN=newer --secret');
    await bob.run('get shop/prod TOKEN --reveal');
    await server.program.stop();
    for (const name of await namesAt('env-cli-')) if (!backups.includes(name)) rmSync(join(server.backupDir, name));
    await restore();
    await alice.run('set shop/prod TOKEN=newer --secret');
    expect(await alice.output('access remove bob --yes')).toContain('replace shop/prod: TOKEN');
  });
});
