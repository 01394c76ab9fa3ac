import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { run, type RunResult } from '../../apps/cli/src/testing/run-program.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';

const world = new GuardedCluster();

function attempt(command: string, user = 'admin'): Promise<RunResult> {
  const pem = (name: string): string => join(world.folder, `${name}.pem`);
  const identity = { ENV_CLI_CA: pem('ca'), ENV_CLI_CERT: pem(`user-${user}`), ENV_CLI_KEY: pem(`user-${user}-key`) };
  const env = { ...identity, HOME: world.folder, ENV_CLI_ENDPOINT: world.cluster.addresses, ENV_CLI_TIMEOUT: '30s' };
  return run(command.split(' '), { env, now: () => new Date() });
}

/** Returns both outputs of the last command. */
async function output(commands: string | readonly string[], user?: string): Promise<string> {
  let text = '';
  for (const command of [commands].flat()) {
    const { exitCode, stdout, stderr } = await attempt(command, user);
    if (exitCode !== 0) throw new Error(`${command}: ${stderr}`);
    text = stdout + stderr;
  }
  return text;
}

beforeAll(async () => {
  await world.start();
  await output([`certs user bob --directory ${world.folder}`, 'access grant bob developer app/']);
});
afterAll(() => world.close());

test('`access remove` lists revealed secrets by their values, and counts all as revealed where the history has ended', async () => {
  await output([
    'create app/old A=1 B=2 --secret',
    'create app/web COMMENTED=1 RENAMED=2 CHANGED=3 --secret',
    'create app/job READ=1 UNREAD=2 --secret',
    'create app/masked A=1 --secret',
    'create infra/db PASSWORD=4 --secret',
    'link grant infra/db app/',
    'create app/api --parents infra/db',
  ]);
  await output(
    [
      'export app/old --reveal',
      'export app/web --reveal',
      'get app/job READ --reveal',
      'get app/masked',
      'export app/api --reveal',
    ],
    'bob',
  );
  const { revision } = await world.admin.environments.set('app/masked', { A: '2' });
  const changes = [
    'mark app/web COMMENTED --comment new',
    'rename app/web RENAMED OTHER',
    'set app/web CHANGED=5 LATER=6 --secret',
  ];
  const lines = async (): Promise<string[]> =>
    (await output('access remove bob --dry-run')).match(/^(replace|earlier) [^;]*/gm) ?? [];
  await output([...changes, 'move app/job app/jab', 'move app/jab app/job2']);
  expect(await lines()).toEqual([
    'replace app/api: PASSWORD',
    'replace app/job2: READ',
    'replace app/old: A, B',
    'replace app/web: COMMENTED, OTHER',
    'earlier app/web: CHANGED, RENAMED',
    'replace infra/db: the secrets that it gives to app/api',
  ]);
  await output(['set app/old A=7', `cluster compact ${revision} --yes`]);
  expect(await lines()).toContain('replace app/old: A, B');
});

test('`redact` checks all names first, names earlier places, and is refused to a user without the right', async () => {
  await output([
    'create app/first OLD=leaked OTHER=1 --secret',
    'move app/first app/second',
    'rename app/second OLD KEY --reason tidy',
    'set app/second KEY=fresh OTHER=2',
  ]);
  const history = (): Promise<string> => output('history app/second --reveal -o json');
  const before = await history();
  expect((await attempt('redact app/second KEY TYPO --yes')).stderr).toContain('has no own variable TYPO');
  expect((await attempt('redact app/second KEY=leaked --yes')).stderr).not.toContain('leaked');
  expect((await attempt('redact app/second KEY --yes', 'bob')).stderr).toContain('"administer"');
  expect(await output('redact app/second KEY --dry-run')).toContain('Nothing was changed.');
  expect(await history()).toBe(before);
  expect(await output('redact app/second KEY --yes')).toContain("run 'env-cli redact app/second OLD");
  expect(await output('redact app/second OLD --yes')).toContain("run 'env-cli redact app/first OLD");
  await output('redact app/first OLD --yes');
  expect((await history()) + (await output('history app/first --reveal -o json'))).not.toContain('leaked');
  expect(await output(`diff app/second@${JSON.parse(before).changes[1].revision}`)).toContain('(redacted)');
});

test('`undelete` restores an environment without its redacted variables, and names them', async () => {
  await output([
    'create app/gone KEEP=1 KEY=leaked --secret --label tier=1',
    'delete app/gone --yes',
    'redact app/gone KEY --yes',
  ]);
  expect(await output('undelete app/gone')).toContain('These variables are redacted, and do not return: KEY.');
  expect((await world.admin.environments.get('app/gone', { view: 'full' })).environment).toMatchObject({
    variables: [{ name: 'KEEP', value: '1', secret: true }],
    labels: { tier: '1' },
  });
});

test('`delete --expired` refuses an empty prefix, takes a word as a folder, and `move` names the time that it keeps', async () => {
  await output(['create pr/1 --delete-after 0s', 'create pr/2 --delete-after 0s']);
  expect(await output('move pr/2 prod/app')).toContain('prod/app expired at 20');
  expect(await attempt('delete --yes --expired ')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('write /') });
  expect(await output('delete --expired pr --dry-run')).toMatch(/^(?![^]*prod\/app)[^]*pr\/1/);
});
