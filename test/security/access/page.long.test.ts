import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import type { Client } from '@env-cli/client';
import { shellWord } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { cliCommand } from '../../kit/user.ts';
import { blocksOf, sectionOf } from '../../support/page-blocks.ts';

const switchOn = sectionOf('docs/guide/access.md', 'Switch it on');
const page = switchOn + readFileSync('docs/guide/access.md', 'utf8').replace(switchOn, '');
/** The commands that switch access control on, and then the others in their order. */
const commands = [...page.matchAll(/^ *```sh\n([\s\S]*?)^ *```/gm)].flatMap(([, block]) =>
  block!
    .trim()
    .split('\n')
    .map((line) => line.trim()),
);

const { folder, addresses, as } = await useCluster({ tls: 'required', admin: 'alice' });
writeIn(folder, 'bin/env-cli', `#!/bin/sh\nexec ${cliCommand.map(shellWord).join(' ')} "$@"\n`, 0o755);

/** Runs a command line as a user with a certificate. */
function shell(command: string, user = 'alice'): SpawnSyncReturns<string> {
  const env = { ...process.env, ...as(user).env, PATH: [join(folder, 'bin'), process.env['PATH']].join(delimiter) };
  return spawnSync('sh', ['-c', command], { cwd: folder, env, encoding: 'utf8' });
}

/** Returns the output of a command line that must succeed. */
function output(command: string, user?: string): string {
  const { status, stdout, stderr } = shell(command, user);
  if (status !== 0) throw new Error(`${command}: ${stderr}`);
  return stdout.trim();
}

const clientOf = (token: string): Promise<Client> => as('alice').client({ credentials: async () => token });

test('all commands of docs/guide/access.md work in their order', () => {
  expect(commands.length).toBeGreaterThan(10);
  const failed = commands.flatMap((command) => {
    const { status, stderr } = shell(command);
    return status === 0 ? [] : [`${command}: ${stderr}`];
  });
  expect(failed).toEqual([]);
}, 300_000);

test('the commands of docs/guide/first-cluster.md copy secrets and links from a trial to a cluster with TLS', async () => {
  const trial = await useCluster({ needs: 'keys' });
  const { input } = blocksOf('docs/guide/first-cluster.md', 'Copy the environments of the trial')[0]!;
  const script = `set -e
    unset ENV_CLI_ENDPOINT ENV_CLI_CA ENV_CLI_CERT ENV_CLI_KEY
    export XDG_CONFIG_HOME="$PWD/contexts"
    at='--endpoint ${trial.addresses}'
    env-cli set shop/base --create --secret KEY=from-trial $at
    env-cli link grant shop/base shop/ $at
    env-cli create shop/dev --parents shop/base $at
    env-cli context set prod --endpoint ${addresses} --ca certs/ca.pem --cert certs/user-alice.pem --key certs/user-alice-key.pem
    ${input.replaceAll('npx ', '').replace('127.0.0.1:7371', trial.addresses)}`;
  output(script);
  expect(readFileSync(join(folder, 'shop.yaml'), 'utf8')).not.toContain('from-trial');
  expect(output('env-cli get shop/dev')).toMatch(/KEY +\(secret.*shop\/base/);
  expect(output('env-cli export shop/dev --reveal')).toBe('KEY=from-trial');
}, 300_000);

test('a rollback makes no secret readable', () => {
  const { revision } = JSON.parse(output('env-cli set shop/prod PARTNER=in-use --create -o json')) as {
    readonly revision: number;
  };
  output('env-cli mark shop/prod PARTNER --secret');
  expect(output(`env-cli get shop/prod --revision ${revision}`)).not.toContain('in-use');
  output(`env-cli rollback shop/prod ${revision}`);
  expect(output('env-cli get shop/prod')).not.toContain('in-use');
});

test('a removed person keeps no access through tokens, and the audit log names what happened', async () => {
  output(
    'env-cli certs user gone && env-cli access grant alice admin && env-cli access on --force && env-cli access grant gone maintainer blog/',
  );
  output('env-cli set blog/prod A=1 --create && env-cli access grant service:default/blog/deploy maintainer blog/', 'gone');
  const first = await clientOf(output('env-cli token create blog/deploy --for 300d', 'gone'));
  const { id, token } = await first.identities.createToken('blog/deploy');
  const second = await clientOf(token);
  expect(shell('env-cli access grant gone admin', 'gone').status).toBe(1);
  await first.links.grant('blog/prod', { scope: 'site' });
  await first.environments.set('blog/prod', { KEY: { value: 'k', secret: true } });
  output(
    "env-cli link grant blog/prod other && env-cli set site --create --template 'KEY=${blog/prod:KEY}' && env-cli access grant web consumer site",
  );
  expect(shell('env-cli can-i reveal blog/prod --as web')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('through these dependents: site.'),
  });
  expect(shell('env-cli access grant service:default/blog/deploy consumer hr/prod').stderr).toContain('--extend-tokens');
  const listed = shell('env-cli access revoke gone --and-made');
  const revocation = 'env-cli link revoke blog/prod site -n default';
  expect(listed.stderr.match(/env-cli link revoke[^']*/g)).toEqual([revocation]);
  expect(listed.stdout).toContain(`- token ${id} of service:default/blog/deploy`);
  expect(shell('env-cli access remove gone')).toMatchObject({
    status: 1,
    stdout: expect.stringContaining(`delete  token ${id}`),
  });
  await second.environments.get('blog/prod');

  const { stderr } = shell('env-cli access remove gone --yes');
  expect(stderr).toContain("'env-cli audit search --verb reveal --who gone'");
  expect(stderr).toContain('Review the 1 grant marked with keep');
  expect(stderr).toContain(revocation);
  output(revocation);
  for (const client of [first, second])
    await expect(client.environments.get('blog/prod')).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  expect(shell('env-cli whoami', 'gone').stderr).toContain('blocked');
  expect(output('env-cli access blocked')).toContain('gone');
  const log = output('env-cli audit search --verb grant');
  expect(log).toContain('revoke link grant for site');
  expect(log).toContain(`create token of blog/deploy with the id ${id}`);
  expect(log).toMatch(/gone +grant +give admin gone +refused/);
}, 300_000);
