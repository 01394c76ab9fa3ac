import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';

export function failureJourneys(stage: Stage): void {
  test('pending changes survive the end of a login, a new tab shares the login, and a logout ends it in all tabs', async () => {
    await stage.admin.environments.create('expiry', { variables: { A: '1' } });
    const { issuer } = stage.site;
    const { idTokenS } = issuer;
    issuer.idTokenS = 20;
    const visitor = await stage.stranger('/environments/expiry');
    await visitor.sees('Log in to env-cli');
    await visitor.inspect('login');
    await visitor.push('Log in with corp');
    await visitor.edit('A', '2');
    await issuer.endLogin();
    await visitor.sees('to keep 1 pending change');
    issuer.idTokenS = idTokenS;
    await visitor.inspect('expired');
    await visitor.push('Log in with corp');
    await visitor.page.getByRole('dialog').waitFor({ state: 'detached' });
    await visitor.save();
    expect(await stage.stored('expiry')).toEqual({ A: '2' });
    const tab = await visitor.page.context().newPage();
    await tab.goto(visitor.page.url());
    await tab.getByRole('grid').waitFor();
    await visitor.push('Account and theme');
    await visitor.press('End', 'Enter');
    await Promise.all([tab.getByText('Log in to env-cli').waitFor(), visitor.sees('Log in to env-cli')]);
    expect((await tab.context().cookies()).filter(({ name }) => name.startsWith('__Host-'))).toEqual([]);
  });

  test("'env-cli console' has the rights of its token, and saves after its member is killed", async () => {
    const { admin, site } = stage;
    await admin.environments.create('local', { variables: { A: '1' } });
    const service = await site.addService('local', 'developer local');
    await admin.cluster.transferLeader(1);
    const command = service.spawn('console --timeout 30s');
    try {
      await command.waitFor(/^http\S+\n/);
      const visitor = await stage.open(command.stdout.trim());
      await visitor.visit('/audit');
      await visitor.sees('You need the “audit” right.');
      await visitor.visit('/environments/local');
      await visitor.edit('A', '2');
      await site.processes.end(1);
      await admin.environments.set('local', { AFTER_KILL: '1' });
      await visitor.sees('AFTER_KILL');
      await visitor.push('Save 1 change');
      await visitor.sees('Saved local');
      expect(await stage.stored('local')).toEqual({ A: '2', AFTER_KILL: '1' });
    } finally {
      await site.processes.startStopped();
    }
  });

  test('a save whose response is lost with the leader is applied once', async () => {
    const { admin, site } = stage;
    await admin.environments.create('failover', { variables: { A: '1' } });
    await admin.cluster.transferLeader(3);
    const visitor = await stage.holder('developer', 'failover');
    await visitor.edit('A', '2');
    await visitor.page.route(
      '**/Write',
      async (route) => {
        expect((await route.fetch()).status()).toBe(200);
        await site.processes.end(3);
        await route.abort();
      },
      { times: 1 },
    );
    await visitor.save();
    expect((await admin.environments.get('failover')).environment).toMatchObject({ version: 2, variables: [{ value: '2' }] });
  });

  test('without a connection or a leader, data and pending changes stay, and a save waits', async () => {
    const { processes } = stage.site;
    const visitor = await stage.person('/environments/checkout/prod');
    await visitor.edit('LOG_LEVEL', 'debug');
    await visitor.page.context().setOffline(true);
    await visitor.sees('Disconnected.');
    await visitor.inspect('disconnected');
    await Promise.all([processes.end(2), processes.end(3)]);
    await visitor.page.context().setOffline(false);
    await visitor.button('The cluster has no leader').waitFor();
    await visitor.visit('/environments/checkout/dev');
    await visitor.sees('Eventual read');
    await visitor.push('More actions');
    await visitor.page.getByRole('menuitem', { name: 'Clone environment' }).click();
    await visitor.page.keyboard.type('copy\n');
    await visitor.sees('The leader or the home region of checkout/dev does not respond.');
    await visitor.press('Escape');
    await visitor.visit('/cluster');
    await visitor.sees('Unreachable');
    await visitor.inspect('no-leader');
    processes.startMember(2);
    await visitor.save();
    expect(await stage.stored('checkout/prod')).toMatchObject({ LOG_LEVEL: 'debug' });
  });
}
