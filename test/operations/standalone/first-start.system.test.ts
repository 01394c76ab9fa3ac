import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { userAt } from '../../kit/user.ts';
import { secretOf } from '../../security/people/team.ts';
import { describeWhere } from '../../support/capability.ts';
import { Server, useServer } from './server.ts';

jest.setTimeout(300_000);

/** The TCP ports on which a process listens. */
function portsOf(pid: number): number[] {
  // The process may close a file after the listing.
  const files = readdirSync(`/proc/${pid}/fd`).map((file) => statSync(`/proc/${pid}/fd/${file}`, { throwIfNoEntry: false }));
  const inodes = files.flatMap((file) => (file?.isSocket() === true ? file.ino : []));
  return ['tcp', 'tcp6']
    .flatMap((table) => (existsSync(`/proc/net/${table}`) ? readFileSync(`/proc/net/${table}`, 'utf8').split('\n') : []))
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[3] === '0A' && inodes.includes(Number(fields[9])))
    .map((fields) => Number.parseInt(fields[1]!.split(':')[1]!, 16));
}

describeWhere('a standalone member', process.platform === 'linux' ? null : 'it needs /proc', () => {
  test('a new standalone member has only its HTTP port, and gives no right before the first invitation', async () => {
    const server = await useServer();
    expect(portsOf(server.program.pid)).toEqual([server.proxy.upstreamPort]);
    expect(server.program.output).toContain(`env-cli-server invite NAME --admin --data-dir ${server.dataDir}`);
    const stranger = userAt(server.proxy.url, { ENV_CLI_CA: server.proxy.caFile });
    for (const line of ['list', 'set shop/dev A=1 --create', 'access grant me admin', 'cluster status'])
      expect((await stranger.attempt(line)).output).toMatch(/token/);
    expect((await server.attempt(['invite', 'bob'])).stderr).toContain('--admin');

    const { stdout, stderr } = await server.run('invite', 'alice', '--admin');
    expect(stderr).toContain(`env-cli-server key --data-dir ${server.dataDir}`);
    const alice = server.machine();
    await alice.run(['login', stdout.trim(), '--yes']);
    expect((await alice.run('access status -o json')).stdout).toContain('"on"');
    expect((await alice.attempt('access remove alice --yes')).exitCode).not.toBe(0);
    expect((await alice.attempt('member add 2 127.0.0.1:1')).output).toContain('docs/install/growing.md');
    const key = (await server.run('key')).stdout.trim();
    for (const secret of [key, secretOf(stdout.trim())]) expect(server.program.output).not.toContain(secret);
  });

  test('a token that was used just before a restart is not listed as unused', async () => {
    const server = await useServer();
    const alice = await server.firstAdmin();
    await (await server.service(alice)).run('who-am-i');
    await server.program.stop();
    await server.start();
    expect((await alice.run('token list')).stdout).toMatch(/shop\/web .*Z +\d{4}-\d\d-\d\d +alice/);
  });

  const steps = ['lock', 'master.key', 'identity', 'founding', 'log', 'CURRENT', 'audit', 'access.sock'];
  test('a kill after each file of the first start keeps the key, and the next start completes it', async () => {
    const server = await Server.prepare();
    for (const step of steps) {
      for (const folder of [server.dataDir, server.backupDir]) rmSync(folder, { recursive: true, force: true });
      mkdirSync(server.dataDir, { mode: 0o700 });
      const watcher = watch(server.dataDir, (_event, name) => name === step && server.program.process.kill('SIGKILL'));
      expect([step, await server.spawn().exited.finally(() => watcher.close())]).toEqual([step, 137]);
      const keyFile = join(server.dataDir, 'master.key');
      const key = existsSync(keyFile) ? readFileSync(keyFile, 'utf8') : null;

      await server.start();
      const alice = await server.firstAdmin();
      await alice.run('set shop/dev TOKEN=sesame --secret --create');
      expect((await alice.run('access status -o json')).stdout).toContain('"on"');
      expect([null, readFileSync(keyFile, 'utf8')]).toContain(key);
      await server.program.kill();
    }
  });

  test('doctor exits with 0 for one member only after the key is saved and the backups leave the machine', async () => {
    const server = await useServer();
    const alice = await server.firstAdmin();
    await alice.runAll('set shop/dev A=1 --create', 'backup --now');
    const { stdout } = await alice.run('doctor -o json', { exitCode: 1 });
    expect(stdout).toContain('master-key-not-saved');
    expect(stdout).toContain('backups-local');

    await server.run('key');
    expect((await alice.run('doctor -o json', { exitCode: 1 })).stdout).not.toContain('master-key-not-saved');
    await server.program.stop();
    await server.start('--backups-copied');
    await alice.runAll('backup --now', 'doctor');
    expect(await alice.output('audit search')).toContain('a copy of the master key');
  });

  test('a standalone member creates no key beside a state', async () => {
    const server = await useServer();
    await server.program.stop();
    rmSync(join(server.dataDir, 'master.key'));
    expect(await server.spawn().result()).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('Copy the saved key') });
    expect(readdirSync(server.dataDir)).not.toContain('master.key');
  });

  test('a master key in a variable reaches no file, and the member refuses another one', async () => {
    const server = await Server.prepare();
    server.env = { ENV_CLI_MASTER_KEY: randomBytes(32).toString('base64') };
    const alice = await (await server.start()).firstAdmin();
    await alice.run('set shop/dev TOKEN=sesame --secret --create');
    expect((await alice.attempt('doctor -o json')).stdout).not.toContain('master-key-');
    expect((await server.attempt(['key'])).stderr).toContain('has created no key');
    await server.program.stop();
    expect(readdirSync(server.dataDir)).not.toContain('master.key');

    server.env = { ENV_CLI_MASTER_KEY: randomBytes(32).toString('base64') };
    expect(await server.spawn().result()).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('ENV_CLI_MASTER_KEY') });
  });
});

async function tlsFlagsFor(server: Server): Promise<string[]> {
  const certs = join(server.folder, 'certs');
  await server.machine().run(['certs', 'create', certs, '--members', '1']);
  return [`--tls-ca=${certs}/ca.pem`, `--tls-cert=${certs}/member-1.pem`, `--tls-key=${certs}/member-1-key.pem`];
}

describe('a standalone member with certificates', () => {
  test('a standalone member with certificates has three ports, and still serves its proxy', async () => {
    const server = await Server.prepare();
    const [api, peers] = await freePorts(2);
    await server.start(...(await tlsFlagsFor(server)), `--listen=127.0.0.1:${api}`, `--peer-listen=127.0.0.1:${peers}`);
    const alice = await server.firstAdmin();
    await alice.run('set shop/prod LEVEL=info --create');
    expect((await (await server.service(alice)).run('get shop/prod LEVEL')).stdout).toBe('info\n');
    expect(server.program.output).toContain(`127.0.0.1:${api}`);
  });

  test('a standalone member with certificates asks whether an HTTP port that is open to other machines has TLS', async () => {
    const server = await Server.prepare();
    const flags = [...(await tlsFlagsFor(server)), '--http-listen=0.0.0.0:7391', '--print-config'];
    const resultWith = (...more: string[]) => server.spawn(...flags, ...more).result();
    expect(await resultWith()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('Add --http-plain-from-proxy if') });
    expect((await resultWith('--http-plain-from-proxy')).stdout).toMatch(/trusted_proxies = \["127.*plain_from_proxy = true/s);
    expect((await resultWith('--http-plain-from-proxy=false')).stdout).toMatch(
      /trusted_proxies = \[\].*plain_from_proxy = false/s,
    );
  });
});

describe('options that would break a promise of --standalone', () => {
  test.each([
    ['--http-public-url=', '--http-public-url https://HOST'],
    ['--listen=127.0.0.1:1', 'Use --http-listen'],
    ['--http-plain-from-proxy=false', 'Remove this option, or set --tls-ca'],
    ['--plain-secrets', 'excludes security.plain_secrets'],
    ['--backup-dir=', 'excludes an empty backup.directory'],
    ['--backup-dir=DATA/backups', 'both would be lost together'],
  ])('a standalone member refuses %s, and creates nothing', async (flag, message) => {
    const server = await Server.prepare();
    const result = await server.spawn(flag.replace('DATA', server.dataDir)).result();
    expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
    expect(readdirSync(server.folder)).toEqual([]);
  });
});
