import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { serverOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { filesContaining, useFolder, writeIn } from '../../kit/folder.ts';
import { Server } from '../../operations/standalone/server.ts';
import { cacheFlags } from './cache-flags.ts';

jest.setTimeout(300_000);

const secret = 'zq7-personal-password';
const echo = ['--', 'sh', '-c', 'echo "$DB_URL $DB_PASSWORD"'];
const team = [
  'create shop/dev DB_HOST=shared DB_PASSWORD=team-password-1',
  "set shop/dev --template 'DB_URL=postgres://${DB_HOST}/shop'",
];

test('her verbs have her values, and no write, mirror, agent, record or file has them', async () => {
  const cluster = await useCluster({ members: 3, access: true, users: { ann: ['developer shop/'] } });
  const { admin, folder } = cluster;
  const ann = cluster.as('ann');
  const [mirrored, source] = [join(folder, 'mirrored'), useFolder()];
  mkdirSync(mirrored);
  await admin.runAll(...team, 'create shop/base LEVEL=info');
  const waiting = ann.spawn(['run', 'shop/dev', '--watch', '--', 'sh', '-c', 'echo "host $DB_HOST"; sleep 600']);
  await waiting.waitFor('host shared');
  await ann.run(`set shop/dev DB_HOST=localhost DB_PASSWORD=${secret} --mine`);
  await waiting.waitFor('host localhost');
  await waiting.stop();

  const run = (...words: string[]) => ann.spawn(['run', ...words, ...echo]).result();
  const [mine, shared] = [`postgres://localhost/shop ${secret}\n`, 'postgres://shared/shop team-password-1\n'];
  const notice =
    'env-cli: using your personal values for DB_HOST, DB_PASSWORD, and in DB_URL. To use those of the team, add --no-mine\n';
  for (const words of [['shop/dev'], ['shop/base,shop/dev'], ['shop/base,shop/dev', ...cacheFlags()]])
    expect(await run(...words)).toMatchObject({ stdout: mine, stderr: notice });
  expect(await run('shop/dev', '--no-mine')).toMatchObject({ stdout: shared, stderr: '' });
  expect((await run('shop/dev', '--mask')).stdout).toBe('postgres://localhost/shop ***\n');
  expect(await ann.output('get shop/dev --mine', { hides: secret })).toMatch(/DB_HOST +localhost +personal\n/);
  expect(await ann.output('export shop/dev --mine --reveal')).toContain(secret);
  expect(await ann.output('list --mine')).toMatch(/default +shop\/dev +DB_HOST, DB_PASSWORD/);
  writeIn(source, 'leak.txt', `password = ${secret}`);
  expect(await ann.output(['scan', 'shop/', source], { exitCode: 7, hides: secret })).toMatch(
    /leak\.txt.*DB_PASSWORD \(your personal value\)/,
  );
  await admin.run(['scan', 'shop/', source]);

  for (const line of ['copy shop/dev shop/x', 'promote shop/dev shop/base', 'edit shop/dev', 'agent shop/dev', 'watch shop/dev'])
    await ann.run(`${line} --mine`, { exitCode: 2 });
  for (const line of [
    'export shop/dev --manifest',
    'set shop/dev A=1 --dry-run',
    'set shop/dev A=1 --create',
    'unset shop/dev A --request',
  ])
    expect(await ann.output(`${line} --mine`, { exitCode: 2 })).toContain('--mine');
  await ann.runAll('copy shop/dev shop/copy', ['agent', 'shop/dev', '--once', '--file', join(folder, 'agent.env')]);
  await admin.run(['mirror', 'create', 'files', '--file', mirrored, '--scope', 'shop/']);
  await admin.runAll('set shop/dev A=1 --wait mirrored', ['backup', join(folder, 'all.backup')]);
  expect(filesContaining(mirrored, 'team-password-1')).toHaveLength(2);
  expect(await admin.output('audit search --verb personal', { hides: 'DB_HOST' })).toMatch(/ann .*set personal values/);
  expect(filesContaining(folder, secret)).toEqual([]);

  await cluster.restore(join(folder, 'all.backup'), '--access=keep');
  await ann.waitFor('get shop/dev DB_HOST --mine', 'localhost');
  await admin.run('protect shop/dev --self-approval');
  expect(await ann.output('get shop/dev DB_HOST --mine')).toMatch(/^shared\n.*ignored, because the environment is protected/);
  for (const flags of [[], cacheFlags()])
    expect((await ann.spawn(['run', 'shop/dev', ...flags, '--', 'true']).result()).stderr).toContain(
      'personal values in shop/dev are ignored',
    );
});

test('run works at a server of 0.8.0, at level 8, after kill -9, and from its cache in an outage', async () => {
  const server = await Server.prepare();
  const present = server.main;
  server.main = serverOf('level-8-0442d89');
  const alice = await (await server.start()).firstAdmin();
  await alice.runAll(...team, 'set shop/base --create --secret BASE_KEY=a-key-for-scans');
  const cached = ['shop/dev', ...cacheFlags()];
  const run = (...words: string[]) => alice.spawn(['run', ...words, ...echo]).result();
  const expectShared = async (): Promise<void> => {
    for (const words of [['shop/dev'], ['shop/base,shop/dev'], ['shop/dev', '--watch'], cached])
      expect(await run(...words)).toMatchObject({ stdout: expect.stringContaining('//shared/'), stderr: '' });
    await alice.run(['scan', 'shop/', useFolder()]);
    expect((await alice.attempt('set shop/dev DB_HOST=localhost --mine')).output).toMatch(
      /is older than this client|needs feature level 9/,
    );
  };
  await expectShared();
  await server.program.stop();
  server.main = present;
  await server.start();
  await expectShared();

  await alice.runAll('cluster level --raise', 'set shop/dev DB_HOST=localhost --mine');
  await server.program.kill();
  await server.start();
  expect((await run(...cached)).stdout).toContain('//localhost/');
  await server.program.kill();
  expect(await run(...cached)).toMatchObject({
    stdout: expect.stringContaining('//shared/'),
    stderr: expect.stringContaining('your personal values cannot be read now'),
  });
});
