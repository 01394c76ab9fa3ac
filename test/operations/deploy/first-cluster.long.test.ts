import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { readContexts } from '../../../apps/cli/src/settings/contexts.ts';
import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { TestAuthority } from '../../../apps/server/src/testing/certificates.ts';
import { oldestNode } from '../../clients/client/oldest-node.ts';
import { pathOf } from '../../clients/grpc/tools.ts';
import { userEnv } from '../../manual/readme/installation.ts';
import { describeWhere } from '../../support/capability.ts';
import { Seaweed } from '../../support/object-stores.ts';
import { OidcIssuer } from '../../support/oidc-issuer.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { Lab, labMissing } from './machines/lab.ts';
import { withOwnPackage } from './manual-commands.ts';

jest.setTimeout(600_000);

const pagePath = 'docs/guide/first-cluster.md';
const page = readFileSync(pagePath, 'utf8');
const commandsOf = (heading: string): string[] =>
  blocksOf(pagePath, heading)
    .filter(({ language }) => language === 'sh')
    .flatMap(({ input }) =>
      input
        .replaceAll('\\\n', '')
        .trim()
        .split(/\n|&&|;/),
    );
const steps = page.match(/(?<=^## )\d\. .+/gm)!.flatMap(commandsOf);
const [joinCommand = '', ...ciCommands] = commandsOf('Use the cluster');
const secret = 'sk_planted_4711';

const stops: (() => unknown)[] = [];
let lab: Lab;
let store: Seaweed;
let env: NodeJS.ProcessEnv;
let issuer: OidcIssuer;
let connection: string;

const path = (name: string): string => lab.path(name);
const homeOf = (user: string) => ({ XDG_CONFIG_HOME: path(user) });
const processIds = (): Promise<string[]> =>
  Promise.all(lab.machines.map((machine) => machine.sh('systemctl show -P MainPID env-cli-server')));
const installOnFirst = (member: string): Promise<string> =>
  lab.sh(`tar -cC safe/prod ${member} | ssh root@10.0.0.1 'tar -x && ${member}/install'`);

/** Runs a command line of a user, who types `reply` at a question and follows a link to the login. Resolves to the standard output. */
async function as(user: string, line: string, reply = 'y'): Promise<string> {
  const own = {
    ...env,
    ...homeOf(user),
    ...(user === 'ci' &&
      (line.includes('curl') ? { ENV_CLI_TOKEN: connection.split('.')[4] } : { ENV_CLI_CONNECTION: connection })),
  };
  const child = spawn('sh', ['-c', lab.local(line)], { cwd: lab.folder, env: own });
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

const installedState = () => Promise.all([processIds(), lab.machine(1).sh('stat -c "%n %z" /etc/env-cli/* /opt/env-cli/*')]);

describeWhere('the cluster of docs/guide/first-cluster.md', labMissing() ?? Seaweed.missing(), () => {
  const trustIssuer = 'NODE_EXTRA_CA_CERTS=issuer/ca.pem BROWSER=true';

  beforeAll(async () => {
    lab = await Lab.start(3);
    stops.push(() => lab.close());
    store = await Seaweed.start(lab.ownHost);
    stops.push(() => store.stop());
    // This Node.js is too old for a member.
    env = { ...lab.env, PATH: `${path('bin')}:${userEnv(pathOf(oldestNode()) ?? process.execPath)['PATH']}` };
    mkdirSync(path('issuer'));
    const issuerFiles = new TestAuthority(path('issuer'), 'corp').issue('server', `IP:${lab.ownHost}`);
    copyFileSync(issuerFiles.caFile, path('issuer/ca.pem'));
    // The provider warns about each default that is meant for development.
    for (const method of ['info', 'warn'] as const) jest.spyOn(console, method).mockReturnValue();
    issuer = await OidcIssuer.start(issuerFiles, undefined, lab.ownHost);
    stops.push(() => issuer.close());
    issuer.groups = ['shop'];
    mkdirSync(path('safe'));
    writeFileSync(path('.env.production'), `STRIPE_KEY=${secret}\n`);
    writeFileSync(path('deploy.sh'), '#!/bin/sh\necho "$STRIPE_KEY"\n', { mode: 0o700 });
    const credentials = Object.entries(store.env).map(
      ([name, value]) => `${name.includes('_KEY') ? 'ENV_CLI_BUCKET_' : ''}${name}=${value}\n`,
    );

    for (const step of await withOwnPackage(lab, steps)) {
      const line = step
        .replace(/s3:\S+/, `'${store.url('prod')}'`)
        .replace('https://login.example.com', `${issuer.url} --issuer-ca issuer/ca.pem`)
        .replace('/media/', '');
      const output = await as('alice', `umask 077; ${line}`);
      if (step.includes('cluster init'))
        for (const id of [1, 2, 3]) writeFileSync(path(`prod/member-${id}/member.env`), credentials.join(''));
      if (step.includes('token create')) connection = output;
    }
    copyFileSync(path('safe/prod/certs/ca.pem'), path('ca.pem'));
  });
  afterAll(async () => {
    for (const stop of stops.toReversed()) await stop();
  });

  test('the administrator works without the folder, and access control is on', async () => {
    const { stdout } = await run(['access', 'status', '-o', 'json'], { env: homeOf('alice') });
    expect(JSON.parse(stdout)).toMatchObject({ mode: 'on' });
  });

  test('a person joins with one command, after a confirmation on the terminal', async () => {
    // A job gets no questions.
    const line = `${trustIssuer} env -u CI script -qec '${joinCommand}' /dev/null`;
    await expect(as('bob', line, '')).rejects.toThrow('cancelled');
    expect(existsSync(path('bob'))).toBe(false);
    expect(await as('bob', line)).toContain('You are logged in as corp:bob@example.com');
    expect((await run(['export', 'shop/prod', '--reveal'], { env: homeOf('bob') })).stdout).toContain(secret);
  });

  test('a join uses no credential of the default context, which stays the default', async () => {
    const before = readContexts(homeOf('alice'));
    await run(['context', 'set', 'other', '--cert=./missing', '--key=./missing', '--token-file=./missing'], {
      env: homeOf('alice'),
    });
    await run(['context', 'use', 'other'], { env: homeOf('alice') });
    await as('alice', `${trustIssuer} npx env-cli join team invitation.json --yes`);
    expect(readContexts(homeOf('alice'))).toMatchObject({ current: 'other', contexts: { ...before.contexts, team: {} } });
  });

  test('a person can join with the line of a connection', async () => {
    await as('alice', 'npx env-cli invite --context prod -o connection >line');
    await as('dana', `${trustIssuer} npx env-cli join prod line --yes`);
    expect((await run(['export', 'shop/prod', '--reveal'], { env: homeOf('dana') })).stdout).toContain(secret);
  });

  test('a join stores nothing if the cluster has another issuer than the invitation', async () => {
    const stdin = readFileSync(path('invitation.json'), 'utf8').replace(issuer.url, `${issuer.url}/other`);
    const { stderr } = await run(['join', 'prod', '-', '--yes'], { stdin, env: homeOf('carol') });
    expect([stderr, existsSync(path('carol'))]).toEqual([expect.stringContaining('does not have the issuer'), false]);
  });

  test('CI reads only its environment, and a client without a token reads nothing', async () => {
    for (const line of ciCommands) expect(await as('ci', line)).toContain(secret);
    const curl = ciCommands[1]!;
    await expect(as('ci', curl.replace('shop/prod', 'shop/dev'))).rejects.toThrow('error: 403');
    await expect(as('nobody', curl.replace(/".*"/, 'X-Env-Cli: true'))).rejects.toThrow('error: 401');
  });

  test('a backup reaches the bucket, only root reads the keys, and no file or log shows the secret', async () => {
    expect(await lab.sh('env-cli backup drill safe/prod')).toContain('1 present');
    expect(await lab.sh('env-cli backup verify safe/prod')).toMatch(/^s3:.* is valid/);
    for (const machine of lab.machines) {
      expect(await machine.sh('cd /etc/env-cli; stat -c "%n %u %a" *key* *.env')).toBe(
        'master.key 0 600\nmember-key.pem 0 600\nmember.env 0 600\n',
      );
      expect(await machine.sh(`grep -rl ${secret} /var/lib/env-cli*/; echo $?`)).toBe('1\n');
      expect(await machine.sh('ls /var/lib/env-cli/')).not.toContain('new-cluster');
      const log = await machine.log();
      expect(log).toContain(machine.host);
      expect(log).not.toContain(secret);
    }
  });

  test('cluster apply after an edit restarts only the edited member, with the new option', async () => {
    const before = await processIds();
    writeFileSync(path('safe/prod/member-2/member.toml'), '[location]\nregion = "cellar"\n', { flag: 'a' });
    await as('alice', 'npx env-cli cluster apply safe/prod --settle 0s');
    expect((await processIds()).map((id, at) => id === before[at])).toEqual([true, false, true]);
    expect((await run(['--context=prod', 'member', 'list'], { env: homeOf('alice') })).stdout).toContain('cellar');
  });

  test('the scripts change no installed member, and refuse the folder of another machine', async () => {
    const before = await installedState();
    expect(await as('alice', 'safe/prod/install-all')).toContain('already installed');
    await expect(installOnFirst('member-2')).rejects.toThrow('belongs to another member');
    expect(await installedState()).toEqual(before);
  });

  test('the scripts keep unknown data, and start no empty member after the loss of a machine', async () => {
    const machine = lab.machine(1);
    await machine.sh('systemctl stop env-cli-server && rm -r /etc/env-cli /opt/env-cli');
    await expect(as('alice', 'safe/prod/install-all')).rejects.toThrow(/\/var\/lib\/\S+ exists/);
    await machine.sh('rm -r /var/lib/env-cli /var/lib/private/env-cli');
    await expect(installOnFirst('member-2')).rejects.toThrow(`cannot listen on ${lab.machine(2).host}`);
    await expect(as('alice', 'safe/prod/install-all')).rejects.toThrow('did not start');
    expect(await machine.log()).toContain('it is empty, and server.cluster_id says');
    expect(await as('ci', ciCommands[0]!)).toContain(secret);
  });
});
