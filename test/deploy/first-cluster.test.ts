import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { readContexts } from '../../apps/cli/src/settings/contexts.ts';
import { run } from '../../apps/cli/src/testing/run-program.ts';
import { OwnPackage } from '../../apps/cli/src/verbs/cluster/init/own-package.ts';
import { oldestNode } from '../client/oldest-node.ts';
import { pathOf } from '../clients/tools.ts';
import { sh, userEnv } from '../readme/installation.ts';
import { describeWhere } from '../support/capability.ts';
import { isFullRun } from '../support/full-run.ts';
import { OidcIssuer } from '../support/oidc-issuer.ts';
import { namespacesMissing, startMachine } from './machines/machines.ts';

jest.setTimeout(600_000);

function commandsIn(text: string): readonly string[] {
  const blocks = [...text.matchAll(/```\w*\n(.*?)```/gs)].map(([, block]) => block!.replaceAll('\\\n', ''));
  return blocks.flatMap((block) => block.trim().split(/\n|&&|;/));
}

const page = readFileSync('docs/first-cluster.md', 'utf8');
const [steps = [], [joinCommand = '', ...ciCommands] = []] = page.split('## Use the cluster').map(commandsIn);
const [upgradeScript = '', rollCommand = ''] = readFileSync('docs/upgrading.md', 'utf8').match(/(?<=```sh\n)[^`]+/g) ?? [];
const secret = 'sk_planted_4711';
/** The ports are fixed, so each run has its own loopback addresses. */
const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.`;
const hosts = [1, 2, 3].map((id) => `${network}${id}`);

const stops: (() => unknown)[] = [];
let folder: string;
let env: NodeJS.ProcessEnv;
let issuer: OidcIssuer;
let token: string;

const path = (name: string): string => join(folder, name);
const homeOf = (user: string) => ({ XDG_CONFIG_HOME: path(user) });
const logOf = (host: string): string => readFileSync(path(`${host}.log`), 'utf8');
const onMachine = (host: string, line: string): Promise<string> => as('alice', `ssh root@${host} '${line}'`);
const backups = (): Promise<string[]> => Promise.all(hosts.map((host) => onMachine(host, 'ls /var/lib/env-cli-backups/')));

/** Runs a command line of a user, who types `reply` at a question and follows a link to the login. Resolves to the standard output. */
async function as(user: string, line: string, reply = 'y'): Promise<string> {
  const own = { ...env, ...homeOf(user), ...(user === 'ci' && { ENV_CLI_TOKEN: token }) };
  // npx would double the time of each command.
  const local = line.replaceAll('10.0.0.', network).replace('npx ', isFullRun ? 'npx ' : 'node_modules/.bin/');
  const child = spawn('sh', ['-c', local], { cwd: folder, env: own });
  const output = { stdout: '', stderr: '' };
  let visit: Promise<void> | undefined;
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text;
      if (output[name].endsWith('[y/N] ')) child.stdin.write(`${reply}\n`);
      const link = /browser:\s(\S+)\s/.exec(output[name])?.[1];
      if (link !== undefined) visit ??= issuer.browse(link);
    });
  }
  const [exitCode] = await once(child, 'close');
  await visit;
  if (exitCode !== 0) throw new Error(`${line}: ${output.stderr}${output.stdout}`);
  return output.stdout;
}

test('the administrator needs as many commands as the page says, and at most 12', () => {
  expect(page).toContain(`in ${steps.length} commands`);
  expect(steps.length).toBeLessThanOrEqual(12);
});

describeWhere('the cluster of docs/first-cluster.md', namespacesMissing, () => {
  const trustIssuer = 'NODE_EXTRA_CA_CERTS=issuer/ca.pem BROWSER=true';

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-first-cluster-'));
    // This Node.js is too old for a member.
    const base = userEnv(pathOf(oldestNode()) ?? process.execPath);
    env = {
      ...base,
      PATH: `${resolve('test/deploy/machines')}:${base['PATH']}`,
      MACHINES: folder,
      no_proxy: [base['no_proxy'] ?? 'localhost', '127.0.0.1', ...hosts].join(','),
    };
    for (const host of hosts) stops.push(await startMachine(folder, host));
    await run(['certs', 'create', path('issuer'), '--members=1']);
    // The provider warns about each default that is meant for development.
    for (const method of ['info', 'warn'] as const) jest.spyOn(console, method).mockReturnValue();
    issuer = await OidcIssuer.start({
      caFile: path('issuer/ca.pem'),
      certFile: path('issuer/member-1.pem'),
      keyFile: path('issuer/member-1-key.pem'),
    });
    stops.push(() => issuer.close());
    mkdirSync(path('safe'));
    writeFileSync(path('package.json'), '{}');
    writeFileSync(path('.env'), `STRIPE_KEY=${secret}\n`);
    writeFileSync(path('deploy.sh'), '#!/bin/sh\necho "$STRIPE_KEY"\n', { mode: 0o700 });
    // The same files as from a Git URL or `npm run pack`, which would write to `dist` while test/readme/package.test.ts does.
    new OwnPackage().copyTo(path('package'));
    sh('tar -c package | gzip -1 > env-cli.tgz', folder, env);

    for (const step of steps) {
      const line = step
        .replace(/git\+\S+/, '--no-audit ./env-cli.tgz')
        .replace('https://login.example.com', `${issuer.url} --issuer-ca issuer/ca.pem`)
        .replace('/media/', '');
      const output = await as('alice', `umask 077; ${line}`);
      if (step.includes('token create')) token = output.trim();
    }
    copyFileSync(path('safe/prod/certs/ca.pem'), path('ca.pem'));
  });
  afterAll(async () => {
    for (const stop of stops) await stop();
    rmSync(folder, { recursive: true, force: true });
  });

  test('the administrator works without the folder, and access control is on', async () => {
    const { stdout } = await run(['access', 'status', '-o', 'json'], { env: homeOf('alice') });
    expect(JSON.parse(stdout)).toMatchObject({ mode: 'on' });
  });

  test('a person joins with one command, after a confirmation on the terminal', async () => {
    const line = `${trustIssuer} script -qec '${joinCommand}' /dev/null`;
    await expect(as('bob', line, '')).rejects.toThrow('cancelled');
    expect(existsSync(path('bob'))).toBe(false);
    expect(await as('bob', line)).toContain('You are logged in as corp:bob@example.com');
    expect((await run(['export', 'payments/prod', '--reveal'], { env: homeOf('bob') })).stdout).toContain(secret);
  });

  test('a join uses no credential of the default context, which stays the default', async () => {
    const before = readContexts(homeOf('alice'));
    await run(['context', 'set', 'other', '--cert=missing', '--key=missing', '--token-file=missing'], { env: homeOf('alice') });
    await run(['context', 'use', 'other'], { env: homeOf('alice') });
    await as('alice', `${trustIssuer} npx env-cli join team invitation.json --yes`);
    expect(readContexts(homeOf('alice'))).toMatchObject({ current: 'other', contexts: { ...before.contexts, team: {} } });
  });

  test('a join stores nothing if the cluster has another issuer than the invitation', async () => {
    const stdin = readFileSync(path('invitation.json'), 'utf8').replace(issuer.url, `${issuer.url}/other`);
    const { stderr } = await run(['join', 'prod', '-', '--yes'], { stdin, env: homeOf('carol') });
    expect([stderr, existsSync(path('carol'))]).toEqual([expect.stringContaining('does not have the issuer'), false]);
  });

  test('CI reads only its environment, and a client without a token reads nothing', async () => {
    for (const line of ciCommands) expect(await as('ci', line)).toContain(secret);
    const curl = ciCommands[1]!;
    await expect(as('ci', curl.replace('payments/prod', 'payments/dev'))).rejects.toThrow('error: 403');
    await expect(as('nobody', curl.replace(/".*"/, 'X-Env-Cli: true'))).rejects.toThrow('error: 401');
  });

  test('the leader writes a backup, only root reads the keys, and no file or log shows the secret', async () => {
    await until(async () => (await backups()).join('').includes('.backup'), 120_000);
    for (const host of hosts) {
      expect(await onMachine(host, 'cd /etc/env-cli; stat -c "%n %u %a" *key*')).toBe('master.key 0 600\nmember-key.pem 0 600\n');
      expect(await onMachine(host, `grep -rl ${secret} /var/lib/env-cli*/; echo $?`)).toBe('1\n');
      expect(await onMachine(host, 'ls /var/lib/env-cli/')).not.toContain('new-cluster');
      expect(logOf(host)).not.toContain(secret);
    }
  });

  test('a second installation changes nothing, and the folder of another machine is refused', async () => {
    const state = () => onMachine(hosts[0]!, 'stat -c "%n %z" /etc/env-cli/* /opt/env-cli/* $MACHINES/$MACHINE/member.pid');
    const before = await state();
    expect(await as('alice', 'safe/prod/install-all')).toContain('already installed');
    await expect(onMachine(hosts[0]!, path('safe/prod/member-2/install'))).rejects.toThrow('belongs to another member');
    expect(await state()).toBe(before);
  });

  test('the check of docs/upgrading.md accepts the installed configuration', async () => {
    const [check] = /^cd .*(?=^systemctl start)/ms.exec(upgradeScript)!;
    expect(await onMachine(hosts[0]!, check)).toBe('The configuration is accepted.\n');
  });

  if (!isFullRun) return;

  test('the commands of docs/upgrading.md install the package on each member, and the cluster keeps its data', async () => {
    writeFileSync(path('upgrade'), upgradeScript.replace('/root', folder).replace('x64', process.arch));
    const output = await as(
      'alice',
      `npx ${rollCommand.replace('/root', folder).replace(' -- ', ' --context prod --settle 1s -- ')}`,
    );
    expect(output.match(/The configuration is accepted/g)).toHaveLength(hosts.length);
    expect(await as('ci', ciCommands[0]!)).toContain(secret);
  });

  test('an installation keeps unknown data, and starts no empty member after the loss of a machine', async () => {
    const host = hosts[0]!;
    await onMachine(host, 'systemctl stop env-cli-server && rm -r /etc/env-cli /opt/env-cli');
    await expect(as('alice', 'safe/prod/install-all')).rejects.toThrow('/var/lib/env-cli exists');
    await onMachine(host, 'rm -r /var/lib/env-cli /var/lib/private/env-cli');
    await expect(onMachine(host, path('safe/prod/member-2/install'))).rejects.toThrow(`cannot listen on ${hosts[1]}`);
    await expect(as('alice', 'safe/prod/install-all')).rejects.toThrow('did not start');
    expect(logOf(host)).toContain('it is empty, and server.cluster_id says');
    expect(await as('ci', ciCommands[0]!)).toContain(secret);
  });

  test('the new machine serves a restored backup', async () => {
    await as('alice', 'npx env-cli --context prod backup last.backup');
    for (const host of hosts.slice(1)) await onMachine(host, 'systemctl stop env-cli-server');
    const flags = `--from ${path('last.backup')} --member-id 1 --data-dir /var/lib/env-cli --members 1=10.0.0.1:7381 --access keep`;
    await onMachine(hosts[0]!, `/usr/local/bin/env-cli-server restore ${flags} && ${path('safe/prod/member-1/install')}`);
    expect(await as('ci', `ENV_CLI_TIMEOUT=1m ${ciCommands[0]}`)).toContain(secret);
  });
});
