import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useCluster } from '../../kit/cluster.ts';
import { inviteAtMember, newMachine } from '../../security/people/team.ts';
import { plainProxyFlags } from '../../api/proxy/proxied-cluster.ts';
import { useRealProxy } from '../../api/proxy/real-proxies.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { accept, copyLoginLink, logOut, screensOf, useDevices } from './people-visitors.ts';

describeWhere('people in the console behind Caddy', chromiumMissing ?? missingOf('micromamba'), () => {
  const open = useDevices('light');

  test('a person is invited, logs in with a passkey and in a terminal, and is removed, and the proxy logs no secret', async () => {
    const [port = 0] = await freePorts(1);
    const url = `https://localhost:${port}`;
    const cluster = await useCluster({ access: true, http: true, memberFlags: () => plainProxyFlags(url) });
    const accessLog = join(cluster.folder, 'access.log');
    const proxy = await useRealProxy('Caddy', [Number(new URL(cluster.origins[0]!).port)], { port, accessLog });
    await cluster.admin.run('set shop/dev LEVEL=debug --create');

    const alice = await open((await inviteAtMember(cluster, 'alice', '--admin')).expecting(0, 'invite').stdout.trim());
    await accept(alice, 'Not now');
    await alice.visit('/people');
    await alice.push('Invite a person');
    await alice.fill('Name', 'bob');
    await alice.fill('Scope', 'shop/dev');
    await alice.push('Create a login link');
    const loginLink = await copyLoginLink(alice);
    await alice.press('Escape');

    const bob = await open(loginLink);
    await bob.sees('alice created this login link for bob');
    expect(bob.page.url()).toBe(`${url}/ui/invite`);
    await bob.page.reload();
    await bob.sees('Welcome, bob');
    expect(await cluster.admin.output('people show bob')).toMatch(/login-link +valid/);
    await accept(bob, 'Add a passkey');
    expect(await screensOf(bob)).toEqual(['Environments', 'Requests', 'Mirrors', 'People', 'Access']);
    await logOut(bob);
    expect(await cluster.admin.output('people list')).toMatch(/^bob +\S+ +0 +1 /m);
    await bob.push('Log in with a passkey');
    await bob.page.getByRole('navigation', { name: 'Main' }).getByText('bob').waitFor();

    const terminal = newMachine({ ENV_CLI_CA: proxy.caFile });
    const login = terminal.spawn(['login', url]);
    await bob.page.goto((await login.waitFor(/browser: (\S+)\n/))[1]!);
    await bob.push('Log in the command line');
    expect((await login.result()).expecting(0, 'login').stderr).toContain('You are logged in as bob');
    expect(await terminal.output('get shop/dev')).toContain('debug');
    await bob.page.waitForURL(/\/callback/);
    await bob.page.goto(`${url}/ui/people`);
    await bob.sees('command line');

    await alice.visit('/people?name=bob');
    await alice.push('Remove');
    await alice.sees('This ends 2 logins, 1 passkey, 0 login links and 1 grant');
    await alice.push('Remove');
    await alice.sees('bob was removed');
    await bob.sees('Your login has ended');
    await bob.push('Log in with a passkey');
    await bob.sees(/replaced or revoked|does not know/);
    expect((await terminal.attempt('get shop/dev')).exitCode).not.toBe(0);

    // The secrets of login links and logins have the same start.
    await until(() => readFileSync(accessLog, 'utf8').includes('People/Remove'));
    expect(readFileSync(accessLog, 'utf8')).toMatch(/\/ui\/invite[^]*\/login\/link[^]*\/ui\/authorize/);
    expect(readFileSync(accessLog, 'utf8')).not.toContain('envcli_');
  });
});
