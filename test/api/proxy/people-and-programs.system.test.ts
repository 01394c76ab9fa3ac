import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { allowFailedAttempts, forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import type { Program } from '../../kit/program.ts';
import { User } from '../../kit/user.ts';
import { OidcIssuer } from '../../support/oidc-issuer.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { useProxiedCluster } from './proxied-cluster.ts';

forbidFailedAttempts();

const { cluster, proxy, addService } = await useProxiedCluster();
const { admin, pem } = cluster;
const ops = await addService('ops', 'admin');
await admin.run('set shop/prod LEVEL=info --create');

/** A user of another machine, whose system trusts the CA of the proxy. */
function newUser(): User {
  const home = useFolder();
  return new User({ env: { HOME: home, XDG_CONFIG_HOME: home, BROWSER: 'true', SSL_CERT_FILE: proxy.caFile } });
}

const outputOf = async (program: Program): Promise<string> => (await program.result()).expecting(0, 'the program').stdout;

test('the commands of the manual create a connection that a program can use', async () => {
  const [user, cwd] = [newUser(), useFolder()];
  writeIn(cwd, 'token', ops.env['ENV_CLI_TOKEN']!);
  let line = '';
  for (const command of blocksOf('docs/operate/reverse-proxy.md', 'Use the address')[0]!.input.trim().split('\n'))
    line = await outputOf(user.spawn(command.replace('https://env.example.com', proxy.url), { cwd }));
  const run = ['run', 'shop/prod', '--', process.execPath, '--print', 'process.env.LEVEL'];
  expect(await outputOf(newUser().spawn(run, { env: { ENV_CLI_CONNECTION: line } }))).toBe('info\n');
});

test('a person joins with an invitation that names the URL, and logs in there again', async () => {
  // The provider warns about each default that is meant for development.
  for (const method of ['info', 'warn'] as const) jest.spyOn(console, method).mockReturnValue();
  const issuer = closedAtEnd(
    await OidcIssuer.start({ caFile: pem('ca'), certFile: pem('member-1'), keyFile: pem('member-1-key') }),
  );
  await admin.runAll(
    `issuer create corp --url ${issuer.url} --issuer-ca ${pem('ca')} --subject {email} --scope email --client-id env-cli`,
    'access grant corp:bob@example.com viewer shop/',
  );
  const invitation = await outputOf(ops.spawn('invite', { env: { ENV_CLI_CA: '', SSL_CERT_FILE: proxy.caFile } }));
  expect(JSON.parse(invitation)).toMatchObject({ endpoint: proxy.url, ca: '' });
  const bob = newUser().with({ env: { NODE_EXTRA_CA_CERTS: pem('ca') } });
  for (const command of [`join prod ${writeIn(useFolder(), 'invitation', invitation)} --yes`, 'login']) {
    const program = bob.spawn(command);
    await issuer.browse((await program.waitFor(/browser: (\S+)\n/))[1]!);
    await outputOf(program);
    expect(await outputOf(bob.spawn('get shop/prod LEVEL'))).toContain('info');
    await outputOf(bob.spawn('logout'));
  }

  // The cluster's own people work beside the issuer, and its people can invite them.
  await admin.run('access grant corp:bob@example.com admin');
  const login = bob.spawn('login');
  await issuer.browse((await login.waitFor(/browser: (\S+)\n/))[1]!);
  await outputOf(login);
  const url = (await outputOf(bob.spawn('invite bob@example.com --grant viewer:shop/'))).trim();
  expect((await bob.spawn(['login', url, '--yes']).result()).stderr).toContain('you have another login');
  const own = newUser();
  await outputOf(own.spawn(['login', url, '--yes']));
  expect(await outputOf(own.spawn('who-am-i'))).toMatch(/^bob@example\.com\n/);
  expect((await own.spawn('set shop/prod LEVEL=debug').result()).stderr).toContain('does not have the right');
});

test('the agent keeps a file current across a restart of the proxy and a time with a wrong setting', async () => {
  allowFailedAttempts();
  const file = join(useFolder(), 'values.json');
  const agent = ops.spawn(`agent shop/prod --file ${file}`);
  const comesTo = (level: string): Promise<unknown> => until(() => readFileSync(file, 'utf8').includes(level));
  await agent.waitFor('revision');
  await comesTo('info');
  let refusedCount = 0;
  proxy.gateway = () => (refusedCount++ < 3 ? 'HTTP/1.1 403 -\r\ncontent-length: 0\r\n\r\n' : null);
  proxy.cut();
  await admin.run('set shop/prod LEVEL=debug');
  await comesTo('debug');
  expect(refusedCount).toBeGreaterThan(3);
});
