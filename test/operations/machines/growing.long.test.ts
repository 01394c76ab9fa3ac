import { cpSync, existsSync, readFileSync } from 'node:fs';

import { type Client, connect, type Live } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { exitCodes } from '../../../apps/cli/src/errors/cli-error.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { Page } from '../../api/http/page.ts';
import { HttpUser } from '../../api/http/requests.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { Program, type Result, runProgram } from '../../kit/program.ts';
import { FakeAuthenticator } from '../../security/people/authenticator.ts';
import { newMachine, secretOf } from '../../security/people/team.ts';
import { type RealProxy, useRealProxy } from '../../api/proxy/real-proxies.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { bundledMember } from '../../support/cluster.ts';
import { blocksOf } from '../../support/page-blocks.ts';

jest.setTimeout(900_000);

const changeMsMax = 90_000;
const blockOf = (heading: string, at = 0): string => blocksOf('docs/install/growing.md', heading)[at]!.input;
const commandsOf = (heading: string): string[] => blockOf(heading).replaceAll('\\\n', '').trim().split('\n');
const [backup = '', init = '', dryRun = ''] = commandsOf('1. Prepare, while the server runs');
const [grant = ''] = commandsOf('2. Stop the server');
const restore = `${commandsOf('3. Start the cluster')[0]} --settle 1ms`;

async function readToEnd(events: AsyncIterator<unknown>): Promise<void> {
  while ((await events.next()).done !== true);
}

describeWhere('the growth of a standalone server behind Caddy', labMissing() ?? missingOf('micromamba'), () => {
  let lab: Lab;
  let proxy: RealProxy;
  let server: Program;
  let [url, connection, httpPort] = ['', '', 0];
  let service: Client;
  let live: Live<Readonly<Record<string, string>>>;
  let watchEnd: Promise<unknown>;
  let agent: Program;
  let passkey: FakeAuthenticator;
  let browser: Page;

  /** The server and its proxy run on the machine of the test. */
  const local = (line: string): string => line.replace('https://env.example.com', url).replace('10.0.0.9', '10.0.0.254');
  const run = (line: string): Promise<Result> => lab.run(local(line));
  const sh = (line: string): Promise<string> => lab.sh(local(line));
  const serverCommand = (...words: string[]) => [process.execPath, bundledMember, ...words, '--data-dir', lab.path('data')];
  const newPage = (): Page => new Page(new HttpUser(url, { ca: readFileSync(proxy.caFile, 'utf8') }));
  const copyBackups = (): void => cpSync(lab.path('data-backups'), lab.path('last-backups'), { recursive: true });
  const agentValues = (): string => readFileSync(lab.path('values.env'), 'utf8');
  const startProgram = (): Promise<Result> =>
    newMachine({ ENV_CLI_CONNECTION: connection, ENV_CLI_TIMEOUT: '10s' }).attempt('get shop/prod KEY --reveal');

  async function startServer(): Promise<void> {
    const flags = ['--standalone', `--http-public-url=${url}`, `--http-listen=127.0.0.1:${httpPort}`];
    server = new Program(serverCommand(...flags), { env: { PATH: process.env['PATH'] }, outlivesTest: true });
    await server.waitFor('the member listens');
  }

  beforeAll(async () => {
    lab = await Lab.start(3);
    [httpPort = 0] = await freePorts(1);
    proxy = await useRealProxy('Caddy', [httpPort]);
    url = `https://localhost:${proxy.port}`;
    lab.env['NODE_EXTRA_CA_CERTS'] = proxy.caFile;
    await startServer();
    const link = (await runProgram(serverCommand('invite', 'alice', '--admin'))).stdout.trim();
    await lab.sh('umask 077; cat >env-cli-master.key', { stdin: (await runProgram(serverCommand('key'))).stdout });
    await lab.sh(`env-cli login - --yes --ca ${proxy.caFile}`, { stdin: link });
    await sh('env-cli set shop/prod LEVEL=first --create && env-cli set shop/prod KEY=hush --secret');
    connection = (await sh('env-cli token create shop/web --read shop/prod -o connection')).trim();

    [browser, passkey] = [newPage(), new FakeAuthenticator(url)];
    const secret = secretOf((await sh('env-cli invite bob --grant viewer:shop/prod')).trim());
    await browser.call('/login/link', { secret, label: 'Firefox' });
    const response = passkey.create((await browser.call('People/NewPasskey')).json['options'] as string);
    await browser.call('People/AddPasskey', { response });

    service = closedAtEnd(await connect(connection));
    live = service.live('shop/prod');
    await live.ready;
    watchEnd = readToEnd(service.environments.watch({ prefix: 'shop/prod' })).catch((error: unknown) => error);
    const [agentPort] = await freePorts(1);
    agent = newMachine({ ENV_CLI_CONNECTION: connection }).spawn(
      `agent shop/prod --file ${lab.path('values.env')} --listen 127.0.0.1:${agentPort} --no-password`,
    );
    await until(() => existsSync(lab.path('values.env')));
  });
  afterAll(async () => {
    // Both write into the folder of the lab.
    await Promise.all([agent?.kill(), server?.kill()]);
    await lab.close();
  });

  test('init refuses a wrong key and the name of a person, and its folder cannot start an empty cluster', async () => {
    await sh(`${backup} && umask 077 && head -c 32 /dev/urandom >other.key`);
    await expect(sh(init.replace('env-cli-master.key', 'other.key'))).rejects.toThrow('lacks the master key');
    await expect(sh(init.replace('--admin machines', '--admin alice'))).rejects.toThrow('alice is a person');
    expect(existsSync(lab.path('prod'))).toBe(false);
    await sh(init);
    await expect(sh('env-cli cluster apply prod')).rejects.toThrow('cluster restore prod --from');
    expect(await sh('find prod -name new-cluster')).toBe('');
    expect(await sh('env-cli who-am-i')).toContain('alice');
  });

  test('the restore refuses a backup from before the grant, and a server that still runs', async () => {
    expect(await sh(dryRun)).toMatch(/Before the restore: machines is no administrator.*the server still responds/s);
    await sh(`${grant} && env-cli backup granted.backup`);
    await expect(sh('env-cli cluster restore prod --from first.backup --yes')).rejects.toThrow('is no administrator');
    await expect(sh('env-cli cluster restore prod --from granted.backup --yes')).rejects.toThrow('still responds');
    const untrusting = 'NODE_EXTRA_CA_CERTS= env-cli cluster restore prod --from granted.backup';
    await expect(sh(untrusting)).rejects.toThrow('does not show that the server is stopped');
    expect(await lab.machine(1).sh('ls /etc /opt')).not.toContain('env-cli');
  });

  test('an interrupted restore does not continue while the server runs again', async () => {
    await server.stop();
    copyBackups();
    // Two members then have data, whether or not the signal arrives before this step has begun.
    expect(await lab.runUntil(restore, (line) => line.includes('==> Restoring member 3'))).toMatchObject({ isKilled: true });
    await startServer();
    await expect(sh(restore)).rejects.toThrow('still responds');
  });

  test('while the server is stopped, running programs keep their values, and a new one cannot start', async () => {
    await sh('env-cli set shop/prod LEVEL=last');
    await until(() => live.get('LEVEL') === 'last' && agentValues().includes('last'), changeMsMax);
    expect(await server.stop()).toBe(0);
    await until(() => live.status.state === 'away', changeMsMax);
    expect([live.get('KEY'), agentValues(), (await startProgram()).exitCode]).toEqual([
      'hush',
      expect.stringContaining('hush'),
      exitCodes.unavailable,
    ]);
  });

  test('the cluster has the last write of the server, and its logins, passkeys and connections work', async () => {
    copyBackups();
    const refusal = (await run(restore)).expecting(1, restore).stderr;
    const proposed = /most members still have their data.* run '(.+ --yes)'/.exec(refusal)![1]!;
    const { stderr } = (await lab.run(`${proposed} --settle 1ms`)).expecting(0, proposed);
    expect(stderr).toContain(lab.local('point your proxy at 10.0.0.1:7391 10.0.0.2:7391 10.0.0.3:7391'));
    await proxy.reconfigure(lab.local(blockOf('3. Start the cluster', 1)));
    expect(await sh('env-cli get shop/prod LEVEL --timeout 1m')).toBe('last\n');
    expect(await sh('env-cli who-am-i')).toContain('alice');
    expect((await startProgram()).stdout).toBe('hush\n');
    const page = newPage();
    const response = passkey.get((await page.call('People/PasskeyChallenge')).json['options'] as string);
    await page.call('/login/passkey', { response, label: '' });
    expect([await browser.principal(), await page.principal()]).toEqual(['bob', 'bob']);
    expect((await sh('env-cli cluster apply prod --dry-run')).match(/: no change/g)).toHaveLength(3);
    expect(await watchEnd).toMatchObject({ reason: 'EPOCH_CHANGED' });
  });

  test('after the loss of the leader, a write reaches the programs that have run all the time', async () => {
    const { members } = JSON.parse(await sh('env-cli member list -o json')) as { members: { memberId: number; role: string }[] };
    await lab.machine(members.find(({ role }) => role === 'leader')!.memberId).powerOff();
    await sh('env-cli set shop/prod LEVEL=grown --timeout 1m');
    await until(() => live.get('LEVEL') === 'grown' && agentValues().includes('grown'), changeMsMax);
    expect([live.status.state, agent.isRunning]).toEqual(['following', true]);
  });
});
