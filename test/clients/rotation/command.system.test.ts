import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { examine } from '../../consensus/cluster/examine.ts';
import { Notifier } from '../notify/notifier.ts';
import { dayMs, generatedPassword } from './rotation.ts';
import { useRotators } from './rotators.ts';

const { admin, client, addUser, addService, create, started, revision } = await useRotators();

const redact = async (...words: string[]): Promise<string> => (await admin.attempt(['redact', ...words, '--yes'])).stderr;

test('two users alternate, and the old one is retired after the drain, when the consumer has the new password', async () => {
  const rotation = await create('cycle');
  rotation.set({ drain: undefined });
  const before = await revision();
  expect((await rotation.run('--dry-run')).stdout).toBe('cycle/db: not rotated yet\nNext step: prepare\n');
  expect(await revision()).toBe(before);
  expect(await rotation.step()).toMatchObject({ phase: 'idle', user: 'a', done: ['prepare', 'install', 'publish'] });
  const first = await rotation.read(client);
  expect((await rotation.step()).done).toEqual([]);
  expect((await rotation.due()).waitsFor.map(({ kind }) => kind)).toEqual(['consumer', 'reader']);
  rotation.aheadMs += 3_600_000;
  expect((await rotation.run('--status')).stdout.split('\n')).toEqual([
    'cycle/db: draining, generation 2, user b',
    'The old login stays enabled, because:',
    '  - the consumer admin has not received the new password',
    '  - admin at 127.0.0.1 (cycle/db) has read only the old password',
    expect.stringMatching(/^Restart the programs with the old password.* until 2/),
    `If they no longer run, end the wait with 'env-cli rotate -f ${rotation.path} --retire'.`,
    '',
  ]);
  const second = await rotation.read(client);
  expect([second.user, second.password === first.password, generatedPassword.test(second.password)]).toEqual(['b', false, true]);
  await client.environments.set('cycle/db', { OTHER: 'a later change that the consumer has not read' });
  expect((await rotation.step()).waitsFor.map(({ kind }) => kind)).toEqual(['drain']);
  rotation.aheadMs += 3_600_000;
  expect([(await rotation.step('--status')).next, rotation.enabled]).toEqual(['retire', 'ab']);
  expect([(await rotation.step()).done, rotation.enabled]).toEqual([['retire'], 'b']);

  await rotation.step('--unretire');
  expect([await rotation.waits(), rotation.enabled]).toEqual([['--unretire keeps the old login enabled until --retire'], 'ab']);
  expect([(await rotation.step('--retire')).phase, rotation.enabled]).toEqual(['idle', 'b']);
  expect((await client.environments.get(rotation.state)).environment.variables.map(({ name }) => name)).toEqual(['STATE']);
});

test('--retire warns of a program that has only the old password, and not of one that has read the new one', async () => {
  const rotation = await started('early');
  await rotation.read(client);
  await rotation.due();
  expect((await rotation.run('--retire')).stderr).toMatch(/Warning: the old login may still be in use: admin at .*--unretire/);
  rotation.set({ drain: '1h' });
  await rotation.due();
  await rotation.read(client);
  await rotation.step();
  expect((await rotation.run('--retire')).stderr).toBe('Disabled the login of b.\n');
});

test('redact of a rotated password proposes the redaction of its copies in the state', async () => {
  const rotation = await started('redacted');
  await rotation.step('--now');
  expect(await redact(rotation.environment, 'DB_PASSWORD')).toContain(`'env-cli redact ${rotation.state} NEXT_PASSWORD'`);
  expect(await redact(rotation.state, 'NEXT_PASSWORD')).toContain('are redacted');
  expect(await redact(rotation.environment, 'DB_USER')).not.toContain('NEXT_PASSWORD');
});

test('--now replaces the password during a drain, ends the connections of both users, and cannot be undone', async () => {
  const rotation = await started('leak');
  await rotation.due();
  expect(await rotation.step('--now')).toMatchObject({ user: 'a', done: ['prepare', 'install', 'publish', 'retire'] });
  expect([rotation.enabled, readFileSync(join(rotation.folder, 'disconnected'), 'utf8')]).toEqual(['a', 'a\nb\n']);
  expect(await rotation.failure('--unretire')).toMatch(/^1 .*counts as leaked/);
});

test('a reader of the old password keeps its login until the next rotation is due, with a warning a week before', async () => {
  const rotation = await started('gone');
  const program = await addService('gone-app', 'consumer gone/');
  await program.run('export gone/db --reveal');
  // An administrator who only looks at the rotation is no reader.
  await (await addUser('lea', 'developer gone/')).run(['rotate', '-f', rotation.path, '--status']);
  await rotation.due();
  await rotation.read(client);
  rotation.aheadMs += 22 * dayMs;
  const waitsFor = [
    { kind: 'reader', message: 'service:default/gone-app at 127.0.0.1 (gone/db) has read only the old password' },
  ];
  expect(await rotation.step()).toMatchObject({ waitsFor, trouble: null });
  rotation.aheadMs += 2 * dayMs;
  expect(await rotation.failure()).toMatch(/^0 Warning: programs may still have the old password, whose login ends at 2/);
  expect(rotation.enabled).toBe('ab');
  rotation.aheadMs += 6 * dayMs;
  expect([(await rotation.step()).done, rotation.enabled]).toEqual([['retire'], 'b']);

  // Its password is now two rotations old.
  await rotation.step();
  await rotation.read(client);
  expect((await rotation.step()).done).toEqual(['retire']);
});

test('the restart of the last reader weeks after the publication begins an ordinary drain, which is not stuck', async () => {
  const rotation = await started('weeks');
  rotation.set({ drain: '1h' });
  await rotation.read(client);
  await rotation.due();
  rotation.aheadMs += 24 * dayMs;
  await rotation.read(client);
  expect(await rotation.step()).toMatchObject({ waitsFor: [{ kind: 'drain' }], trouble: null });
});

test('doctor warns after a day without a run, and sees a rollback before the next run', async () => {
  const rotation = await create('seen');
  const viewer = await addService('seen-viewer', 'viewer seen/');
  const found = async (): Promise<string | undefined> => (await examine(viewer.env)).found['rotations'];
  rotation.aheadMs = -2 * dayMs;
  await rotation.step();
  expect(await found()).toBe('rotation-silent no-right');
  rotation.aheadMs = 0;
  await rotation.step();
  const first = await revision();
  await rotation.step();
  expect([await found(), await revision()]).toEqual(['no-right', first]);

  await rotation.step('--now');
  await admin.run(`rollback seen/db ${first} --include-rotated`);
  expect(await examine(viewer.env)).toMatchObject({ exitCode: 1, found: { rotations: 'rotation-unverified no-right' } });
  const working = readFileSync(join(rotation.folder, 'b.password'), 'utf8');
  const effect = 'gives a new password to a, which is disabled, and publishes it. The login of b stays enabled';
  expect((await rotation.run('--repair', '--dry-run')).stdout).toContain(`The repair ${effect}`);
  const stop = await rotation.failure();
  expect(stop).toContain(`It ${effect}`);
  expect((await rotation.follow(stop)).exitCode).toBe(0);
  expect([(await rotation.read(client)).user, rotation.enabled, await found()]).toEqual(['a', 'ab', 'no-right']);
  expect(readFileSync(join(rotation.folder, 'b.password'), 'utf8') === working).toBe(true);
});

test('a rotation does not begin while a dependent or a URL takes the password without the user, and --now names them', async () => {
  const rotation = await started('split');
  await admin.run('link grant split/db split/');
  const [user, password] = [{ template: '${split/db:DB_USER}' }, { template: '${split/db:DB_PASSWORD}' }];
  const { environments } = client;
  await environments.create('split/app', { variables: { DB_USER: 'a', DB_PASSWORD: password } });
  await environments.create('split/child', { parents: ['split/db'], variables: { DB_USER: 'a' } });
  await environments.create('split/good', { variables: { U: user, P: password, URL: { template: 'db://${U}:${P|url}@db' } } });
  await environments.set('split/db', { URL: { template: 'db://a:${DB_PASSWORD|url}@db' } });
  rotation.aheadMs = 30 * dayMs;
  for (const flags of [['--dry-run'], []]) {
    const { exitCode, stdout } = await rotation.run('-o', 'json', ...flags);
    expect([exitCode, rotation.enabled, JSON.parse(stdout).obstacles]).toEqual([
      1,
      'a',
      [
        'URL in split/db takes the password without its user. Take the user from ${DB_USER}',
        'DB_PASSWORD in split/app takes the password without its user. Take the user from ${split/db:DB_USER}',
        expect.stringMatching(/^DB_PASSWORD in split\/child /),
        expect.stringMatching(/^URL in split\/child /),
      ],
    ]);
  }
  expect((await examine((await addService('split-viewer', 'viewer split/')).env)).found['rotations']).toBe(
    'rotation-stuck no-right',
  );
  expect(await rotation.failure('--now')).toMatch(
    /^0 [^]*Warning: DB_PASSWORD in split\/app takes the password without its user/,
  );

  await environments.set('split/db', { URL: { template: 'db://${DB_USER}:${DB_PASSWORD|url}@db' } });
  for (const name of ['split/app', 'split/child']) await environments.set(name, { DB_USER: user });
  expect(await rotation.due()).toMatchObject({ generation: 3, trouble: null });
});

test('a rotation that is a day late is overdue, and a drain that lasts a day is stuck and lists its uses', async () => {
  const [late, slow] = [await create('payments/late'), await create('payments/slow')];
  late.aheadMs = -32 * dayMs;
  slow.aheadMs = -32 * dayMs;
  await late.step();
  await slow.step();
  await slow.due();
  slow.aheadMs = 0;
  expect(await slow.run()).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('the consumer admin'),
    stderr: expect.stringContaining('is stuck'),
  });
  const viewer = await addService('notifier', 'viewer payments/');
  expect((await examine(viewer.env)).found['rotations']).toBe('rotation-stuck rotation-overdue no-right');
  const notifier = await Notifier.create(viewer.env);
  await notifier.start();
  await notifier.event('rotation.overdue', { state: late.state });
  await notifier.event('rotation.stuck', { state: slow.state });
});
