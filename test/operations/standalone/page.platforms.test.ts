import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { HttpClient } from '@env-cli/http';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { Program, type Result } from '../../kit/program.ts';
import { cliCommand } from '../../kit/user.ts';
import { type RealProxy, useRealProxy } from '../../api/proxy/real-proxies.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { blocksOf } from '../../support/page-blocks.ts';

jest.setTimeout(300_000);

const page = 'docs/guide/one-server.md';
const commandsOf = (heading: string): string[] => blocksOf(page, heading)[0]!.input.trim().split('\n');
const [[start = ''], onServer, onLaptop] = [
  '1. Start the server',
  '2. Invite yourself, and save the key',
  '3. Log in, and add the team',
].map(commandsOf) as [string[], string[], string[]];

test('the page "One server" has at most 1,200 words, and its steps at most eight commands', () => {
  expect(readFileSync(page, 'utf8').match(/\S*\w\S*/g)!.length).toBeLessThanOrEqual(1_200);
  expect([start, ...onServer, ...onLaptop]).toHaveLength(8);
});

describeWhere('the page "One server" behind Caddy', missingOf('micromamba'), () => {
  const folder = useFolder();
  let proxy: RealProxy;
  let port: number;
  let connection: string;

  /** Starts a line of the page in a shell, with the paths and ports of this test. */
  function spawn(user: string, line: string, env: Record<string, string> = {}): Program {
    const script = line.replaceAll('/var/lib/', `${folder}/`).replaceAll('env.example.com', `localhost:${proxy.port}`);
    const home = join(folder, user);
    const own = { PATH: `${folder}/bin:${process.env['PATH']}`, HOME: home, XDG_CONFIG_HOME: home, ENV_CLI_TIMEOUT: '60s' };
    const more = { NODE_EXTRA_CA_CERTS: proxy.caFile, ENV_CLI_HTTP_LISTEN: `127.0.0.1:${port}` };
    return new Program(['sh', '-c', `exec ${script}`], { cwd: folder, env: { ...own, ...more, ...env } });
  }
  const run = async (...args: Parameters<typeof spawn>): Promise<Result> => (await spawn(...args).result()).expecting(0, args[1]);
  const readByCi = async (): Promise<string> =>
    (await run('ci', 'env-cli run shop/prod -- printenv STRIPE_KEY', { ENV_CLI_CONNECTION: connection })).stdout;

  beforeAll(async () => {
    [port = 0] = await freePorts(1);
    proxy = await useRealProxy('Caddy', [port]);
    mkdirSync(join(folder, 'bin'));
    for (const [name, file] of [
      ['env-cli', cliCommand[1]],
      ['env-cli-server', resolve('apps/server/bin/env-cli-server.js')],
    ])
      writeIn(folder, `bin/${name}`, `#!/bin/sh\nexec '${process.execPath}' '${file}' "$@"\n`, 0o700);
    writeIn(folder, '.env', 'LOG_LEVEL=debug\n');
    writeIn(folder, '.env.production', 'STRIPE_KEY=sk_live_4711abcdefghijklmnop\n');
  });

  test('the commands of the page give a team a server, and bring it back after the loss of its disk', async () => {
    const server = spawn('root', start);
    await server.waitFor('the member listens');
    const link = (await run('root', onServer[0]!)).stdout.trim();
    writeIn(folder, 'env-cli-master.key', (await run('root', onServer[1]!)).stdout);
    const outputs: string[] = [];
    for (const line of onLaptop) outputs.push((await run('alice', line.replace('LINK', `'${link}' --yes`))).stdout.trim());
    connection = outputs.at(-1)!;
    await run('bob', `env-cli login '${outputs.at(-2)}' --yes`);
    expect(await readByCi()).toContain('sk_live_4711');
    expect((await run('bob', 'env-cli get shop/prod')).stdout).not.toContain('sk_live_4711');

    const trial = await useCluster();
    await trial.admin.runAll(
      'set shop/test TOKEN=of-the-trial --secret --create',
      'link grant shop/test shop/child',
      'create shop/child --parents shop/test',
    );
    for (const line of commandsOf("Bring the trial's environments along"))
      await run('alice', line.replace('TRIAL', trial.admin.env['ENV_CLI_ENDPOINT']!));
    expect((await run('alice', 'env-cli get shop/child TOKEN --reveal')).stdout).toContain('of-the-trial');

    // The requests of Coolify and Dokploy.
    const { stdout: token } = await run('alice', blocksOf('docs/install/hosting-platforms.md', 'Read from it')[0]!.input);
    const http = new HttpClient({ env: {} });
    for (const [path, text] of [
      ['auth/token/lookup-self', 'shop/deploy'],
      ['auth/token/lookup-self', '"ttl":315'],
      ['secret/data/shop/prod', 'sk_live_4711'],
      ['dokploy/data/shop/prod', "'sk_live_4711"],
      ['secret/metadata?list=true', 'shop/'],
    ]) {
      const { status, body } = await http.send({
        url: `https://localhost:${proxy.port}/v1/${path}`,
        headers: { 'x-vault-token': token.trim() },
        tls: { ca: readFileSync(proxy.caFile, 'utf8') },
      });
      expect([path, status, Buffer.from(body).toString()]).toEqual([path, 200, expect.stringContaining(text!)]);
    }
    http.close();

    await server.stop();
    rmSync(join(folder, 'env-cli'), { recursive: true });
    const [, printed = '', backup = ''] = /^ {2}(env-cli-server restore .* --from (\S+) .*)$/m.exec(
      (await spawn('root', start).result()).stderr,
    )!;
    expect(printed.replace(backup, 'BACKUP').replace(folder, '/var/lib')).toBe(commandsOf('If the disk is lost')[0]);
    await run('root', printed);
    await spawn('root', `${start} --backups-copied`).waitFor('backup is complete');
    expect(await readByCi()).toContain('sk_live_4711');
    await run('bob', 'env-cli get shop/dev');
    await run('alice', 'env-cli doctor');
    await run('alice', 'env-cli access remove bob --yes');
    expect((await spawn('bob', 'env-cli get shop/dev').result()).exitCode).not.toBe(0);
  });
});
