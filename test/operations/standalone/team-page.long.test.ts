import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { parse } from 'yaml';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { type RealProxy, useRealProxy } from '../../api/proxy/real-proxies.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { Program, type Result, runProgram } from '../../kit/program.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { replaced } from '../../support/examples.ts';
import { MemberClock } from '../../support/member-clock.ts';
import { packedFile } from '../../support/packed.ts';
import { blocksOf, sectionOf } from '../../support/page-blocks.ts';

jest.setTimeout(600_000);

interface Job {
  readonly strategy: { readonly matrix: { readonly service: readonly string[] } };
  readonly env: Readonly<Record<string, string>>;
  readonly steps: readonly { readonly run?: string }[];
}

const page = 'docs/guide/team.md';
const inputsOf = (heading: string, path = page): string[] => blocksOf(path, heading).map(({ input }) => input.trim());
const countCommands = (script: string): number => script.match(/\benv-cli /g)?.length ?? 0;

const [layout, projectFile] = inputsOf('Four services, three stages') as [string, string];
const [rights] = inputsOf("The team's rights") as [string];
const [invitation, firstDay] = inputsOf('A new colleague') as [string, string];
const [personalValue] = inputsOf('Personal values') as [string];
const [newService] = inputsOf('A new service') as [string];
const [trust, workflow] = inputsOf('Pull requests') as [string, string];
const [removal] = inputsOf('A colleague leaves') as [string];
const { on: events, jobs } = parse(workflow) as { on: string; jobs: Record<string, Job> };
const job = jobs['preview']!;
const [jobInstallation = '', ...jobCommands] = job.steps.flatMap(({ run }) => run ?? []);
const services = job.strategy.matrix.service;

const linkIn = (output: string): string => `'${/^https:\S+/m.exec(output)![0]}' --yes`;

/** A command that the page has in a sentence. */
function mentioned(command: string): string {
  expect(readFileSync(page, 'utf8')).toContain(`\`${command}\``);
  return command;
}

test('the page "A team and a monorepo" has at most 900 words, and its table counts its commands', () => {
  expect(readFileSync(page, 'utf8').match(/\S*\w\S*/g)!.length).toBeLessThanOrEqual(900);
  const figures = sectionOf(page, 'A team and a monorepo').match(/(?<=\| )\d+/g)!;
  const atPush = jobCommands.filter((step) => !step.startsWith('env-cli run ')).join('\n');
  // Without `types`, GitHub starts no job when a pull request is closed.
  expect([events, Object.keys(jobs)]).toEqual(['pull_request', ['preview']]);
  expect([invitation, newService, personalValue, atPush].map(countCommands)).toEqual([1, 1, 1, 1]);
  expect(figures).toEqual(['1', '1', '1', '1', '0']);
  expect(invitation.match(/--\w+/g)).toEqual(['--group']);
});

describeWhere('the page "A team and a monorepo", from the installed package behind Caddy', missingOf('micromamba'), () => {
  const folder = useFolder();
  const repository = join(folder, 'repository');
  const clock = new MemberClock(folder);
  const github = new TestIssuer('https://token.actions.githubusercontent.com');
  let proxy: RealProxy;
  let port: number;
  let token = '';
  /** A contract fake of the service from which a job gets its token. */
  const tokenService = createServer(({ headers, url }, response) => {
    const isValid = headers.authorization === 'Bearer of-the-job' && url === '/?api-version=2.0&audience=env-cli';
    response.writeHead(isValid ? 200 : 401).end(JSON.stringify({ value: token }));
  });

  /** Starts a script in the repository, with the paths and ports of this test. A user's own installation hides that of the server. */
  function spawn(user: string, script: string, env: Record<string, string> = {}): Program {
    const home = join(folder, user);
    const own = {
      PATH: `${home}/bin:${folder}/root/bin:${process.env['PATH']}`,
      HOME: home,
      XDG_CONFIG_HOME: home,
      ENV_CLI_TIMEOUT: '60s',
      ENV_CLI_HTTP_LISTEN: `127.0.0.1:${port}`,
      NODE_EXTRA_CA_CERTS: proxy.caFile,
      npm_config_prefix: home,
      npm_config_cafile: proxy.caFile,
      npm_config_noproxy: 'localhost',
      npm_config_audit: 'false',
      npm_config_update_notifier: 'false',
    };
    const local = script.replaceAll('/var/lib/', `${folder}/`).replaceAll('env.example.com', `localhost:${proxy.port}`);
    return new Program(['sh', '-ec', local], { cwd: repository, env: { ...own, ...env } });
  }
  const run = async (...args: Parameters<typeof spawn>): Promise<Result> => (await spawn(...args).result()).expecting(0, args[1]);
  const read = async (...args: Parameters<typeof spawn>): Promise<string> => (await run(...args)).stdout.trim();
  const refused = async (...args: Parameters<typeof spawn>): Promise<string> => {
    const { exitCode, stderr } = await spawn(...args).result();
    expect(exitCode).not.toBe(0);
    return stderr;
  };
  const previews = async (): Promise<string[]> => (await read('bob', 'env-cli list pr/')).match(/^pr\/\S+/gm) ?? [];

  async function startServer(): Promise<Program> {
    const [start] = inputsOf('1. Start the server', 'docs/guide/one-server.md');
    const server = spawn('root', `exec ${start}`, { NODE_OPTIONS: clock.nodeFlags().join(' ') });
    await server.waitFor('the member listens');
    return server;
  }

  /** The variables of the workflow's job for a pull request, and those that GitHub adds. */
  async function jobVariables(connection: string, number: number, service: string): Promise<Record<string, string>> {
    const ref = `refs/pull/${number}/merge`;
    token = await github.sign({ event_name: events, ref, repository_owner_id: '1234', repository_id: '5678' });
    const variables = replaced(JSON.stringify(job.env), {
      '${{ vars.ENV_CLI_CONNECTION }}': connection,
      '${{ github.event.number }}': String(number),
      '${{ matrix.service }}': service,
    });
    return {
      ...(JSON.parse(variables) as Record<string, string>),
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'of-the-job',
      ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${(tokenService.address() as AddressInfo).port}/?api-version=2.0`,
    };
  }

  async function push(connection: string, number: number, matrix = services): Promise<void> {
    for (const service of matrix)
      expect(await read('job', jobCommands.join('\n'), await jobVariables(connection, number, service))).toContain(
        'preview with postgres://db.dev.internal/shop',
      );
  }

  beforeAll(async () => {
    [port = 0] = await freePorts(1);
    proxy = await useRealProxy('Caddy', [port]);
    const flags = ['--global', '--no-audit', '--prefer-offline', `--prefix=${folder}/root`];
    await runProgram(['npm', 'install', ...flags, await packedFile('full')]);
    await github.replaceKeys('first', 'RS256');
    writeIn(folder, 'keys.json', JSON.stringify(github.keySet));
    await once(closedAtEnd(tokenService).listen(0, '127.0.0.1'), 'listening');
    for (const service of services) mkdirSync(join(repository, 'apps', service), { recursive: true });
    writeIn(repository, '.env', 'LOG_LEVEL=debug\n');
    for (const file of ['.env.production', 'apps/api/.env.production'])
      writeIn(repository, file, 'STRIPE_KEY=sk_live_4711abcdefghijklmnop\n');
    writeIn(repository, '.env-cli.toml', projectFile);
    writeIn(repository, 'apps/api/package.json', JSON.stringify({ scripts: { start: 'printenv DB_URL' } }));
    writeIn(repository, 'preview', '#!/bin/sh\necho "preview with $DB_URL"\n', 0o700);
  });

  test('the workflow for pull requests passes actionlint', async () => {
    const found = condaPrograms('actionlint=1.7.12');
    if ('missing' in found) throw new Error(found.missing);
    expect((await runProgram([join(found.bin, 'actionlint'), '-'], { stdin: workflow })).output).toBe('');
  });

  test('the commands of the page serve a team, and the server deletes the environments of a pull request', async () => {
    let server = await startServer();
    const [onServer] = inputsOf('2. Invite yourself, and save the key', 'docs/guide/one-server.md') as [string];
    const [onLaptop] = inputsOf('3. Log in, and add the team', 'docs/guide/one-server.md') as [string];
    const forBob = await read('alice', replaced(onLaptop, { LINK: linkIn(await read('root', onServer)) }));
    await run('bob', `env-cli login ${linkIn(forBob)}`);

    await run('alice', layout);
    expect((await read('alice', 'env-cli list')).match(/^(dev|staging|prod)\/(api|web|worker|mail)\b/gm)).toHaveLength(12);
    await run('alice', rights);

    // A script cannot answer questions.
    const answers = { LINK: linkIn(await read('alice', invitation)), 'env-cli setup': 'env-cli setup --yes' };
    expect(await read('erin', replaced(firstDay, answers))).toContain('postgres://db.dev.internal/shop');
    await run('erin', 'env-cli set staging/web THEME=dark');
    expect(await read('erin', 'env-cli get prod/api')).toMatch(/STRIPE_KEY +\(secret/);
    expect(await refused('erin', 'env-cli get prod/api --reveal')).toContain('reveal');
    expect(await refused('erin', 'env-cli set prod/api THEME=dark')).toContain('write');

    const start = `cd apps/api\n${firstDay.split('\n').at(-1)}`;
    await run('erin', `cd apps/api\n${personalValue}`);
    expect(await run('erin', start)).toMatchObject({
      stdout: expect.stringContaining('postgres://localhost/shop'),
      stderr: expect.stringContaining('personal values for DB_HOST'),
    });
    expect(await read('bob', `env-cli setup --yes\n${start}`)).toContain('postgres://db.dev.internal/shop');
    const undo = mentioned('env-cli unset . DB_HOST --mine');
    expect(await read('erin', `(cd apps/api; ${undo})\n${start}\n${personalValue}`)).toContain('postgres://db.dev.internal/shop');

    await run('erin', newService);
    expect(await read('bob', 'env-cli set dev/search PORT=80\nenv-cli run dev/search -- printenv LOG_LEVEL')).toMatch(/debug$/);

    // With its own keys, the server does not call GitHub.
    const trusted = await read('alice', replaced(trust, { '--preset github': `--preset github --keys ${folder}/keys.json` }));
    const connection = trusted.split('\n').at(-1)!;
    await run('job', jobInstallation);
    await push(connection, 412);
    await push(connection, 412);
    await run('alice', mentioned('env-cli link grant dev/search pr/'));
    await push(connection, 413, ['search']);
    expect(await previews()).toEqual([...services.toSorted().map((name) => `pr/412/${name}`), 'pr/413/search']);
    const variables = await jobVariables(connection, 412, 'api');
    for (const command of ['get prod/api', 'set dev/api PORT=1', 'create pr/412/leak --parents prod/api'])
      expect(await refused('job', `env-cli ${command}`, variables)).toMatch(/right|link grant/);
    await run('alice', mentioned('env-cli delete pr/412/ --yes'));
    expect(await previews()).toEqual(['pr/413/search']);
    await push(connection, 412);

    const restartAfter = async (days: number): Promise<void> => {
      await server.kill();
      clock.setDaysAhead(days);
      server = await startServer();
    };
    await restartAfter(6.9);
    expect(await previews()).toHaveLength(5);
    await restartAfter(7.1);
    await eventually('the deletion', async () => (await previews()).length === 0, 120_000);
    const history = await read('alice', 'env-cli history pr/412/api -o json');
    for (const text of ['github:pull_request/5678/', 'expired at']) expect(history).toContain(text);

    await run('alice', removal);
    await refused('erin', start);
    expect(await read('alice', 'env-cli group list')).not.toContain('erin');
    await run('bob', 'env-cli get dev/search');
    await run('alice', mentioned('env-cli group remove devs NAME').replace('NAME', 'bob'));
    expect(await refused('bob', 'env-cli get dev/search')).toContain('does not have the right');
  });
});
