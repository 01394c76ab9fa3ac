import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { choose } from './jobs/environment-steps.ts';
import { Stage } from './stage.ts';

const unchecked = 'The change was not checked for warnings';

describeWhere('warnings in the console', chromiumMissing, () => {
  /** Takes the place of an empty Consul. */
  const consul = createServer((_request, response) => response.writeHead(404).end());
  const stage = new Stage(1, 'all', async () => {
    await once(consul.listen(0, '127.0.0.1'), 'listening');
    return { env: { CONSUL_HTTP_ADDR: `http://127.0.0.1:${(consul.address() as AddressInfo).port}` } };
  });
  afterAll(() => void consul.close());

  test('the console shows the warnings of the member before a save, a rollback and a new mirror', async () => {
    const { environments } = stage.admin;
    const { revision } = await environments.create('shop/prod', {
      variables: { PARTNER: { value: 'x', secret: false }, POOL: '10' },
    });
    await environments.set('shop/prod', { PARTNER: { keepValue: true, secret: true } });
    const temporary = await environments.set('shop/prod', { POOL: '50' }, { temporaryMs: 3_600_000 });
    const editor = await stage.holder('editor', 'shop/');
    await editor.visit('/environments/shop/prod');
    // The first preview gets no response, so the user is faster.
    const held = Promise.withResolvers<unknown>();
    await editor.page.route('**/Preview', held.resolve, { times: 1 });
    await editor.edit('POOL', '20');
    await held.promise;
    await editor.button('Save 1 change').click();
    await editor.sees('Read the warnings, and save again');
    await editor.sees(/would no longer return at .*: POOL/);
    await editor.inspect('warning-save');
    expect(await stage.stored('shop/prod')).toMatchObject({ POOL: '50' });
    await editor.button('Save 1 change').click();
    await editor.sees('Saved shop/prod');

    await editor.visit('/environments/shop/prod?tab=history');
    await editor.push(`Restore all to here: revision ${temporary.revision}`);
    await editor.sees('but without a return');
    const visitor = await stage.person('/environments/shop/prod?tab=history');
    await visitor.push(`Restore all to here: revision ${revision}`);
    await visitor.sees('PARTNER of shop/prod has become a secret');
    await visitor.inspect('warning-rollback');
    await visitor.push('Cancel');

    await visitor.visit('/mirrors');
    await visitor.push('New mirror');
    await visitor.fill('Name', 'consul');
    await visitor.page.getByRole('dialog').getByLabel('Environments', { exact: true }).fill('/');
    await visitor.page.getByLabel('Target', { exact: true }).selectOption('consul-kv');
    await visitor.push('Review');
    await visitor.sees('The mirror consul writes secrets as ordinary values');
    await visitor.inspect('warning-mirror');
  });

  test('the console proposes a grant only for the opened environment, and an import', async () => {
    await stage.admin.environments.create('team/dev', { variables: {} });
    const newcomer = await stage.person('/environments/team/dev', 'corp:new@example.com');
    await newcomer.sees('You have no access yet');
    expect(await newcomer.page.getByText('env-cli access grant').textContent()).toMatch(/ developer team\/dev$/);
    await newcomer.inspect('no-access-environment');
    const give = { subject: 'corp:new@example.com', role: 'developer', namespace: 'default', environments: 'team/dev' } as const;
    await stage.admin.access.change([{ give }]);
    await newcomer.visit('/environments/team/dev');
    await newcomer.sees('env-cli import .env team/dev');
    await newcomer.inspect('no-variables');
    const visitor = await stage.person('/environments/empty/');
    await visitor.sees('env-cli import .env empty/dev --create');
    await visitor.inspect('no-environments');
  });

  test('the warning about a plain secret has a button that marks it in the same save, without rights for other columns', async () => {
    for (const name of ['cache/dev', 'cache/prod'])
      await stage.admin.environments.create(name, {
        variables: { REDIS_URL: 'redis://cache', REDIS_PASSWORD: { value: 'dev', noGuess: true } },
      });
    const give = { subject: 'corp:dev@example.com', namespace: 'default' } as const;
    await stage.admin.access.change([
      { give: { ...give, role: 'developer', environments: 'cache/dev' } },
      { give: { ...give, role: 'viewer', environments: 'cache/' } },
    ]);
    const developer = await stage.person('/environments/cache/', give.subject);
    await developer.edit('REDIS_URL', 'redis://:otter@cache');
    await developer.edit('REDIS_PASSWORD', 'otter');
    await developer.sees('REDIS_PASSWORD looks like a secret');
    expect(await developer.page.getByText('env-cli mark').count()).toBe(0);
    await developer.inspect('warning-unmarked');
    await developer.push('Mark as a secret');
    await developer.button('Unmark REDIS_PASSWORD as a secret').waitFor();
    await developer.inspect('warning-marked');
    await developer.button('Save 2 changes').click();
    await developer.sees('Marked as secret: REDIS_URL.');
    await developer.inspect('guessed-secret');
    expect([await stage.stored('cache/dev'), await stage.stored('cache/prod')]).toEqual([
      { REDIS_PASSWORD: 'secret:otter', REDIS_URL: 'secret:redis://:otter@cache' },
      { REDIS_PASSWORD: 'dev', REDIS_URL: 'redis://cache' },
    ]);
  });

  test('a failed preview stops no save, and is reported', async () => {
    await stage.admin.environments.create('blind/a', { variables: { POOL: '10' } });
    const visitor = await stage.person('/environments/blind/a');
    const held = Promise.withResolvers<unknown>();
    await visitor.page.route('**/Preview', held.resolve);
    await visitor.edit('POOL', '20');
    await held.promise;
    await visitor.page.route('**/Preview', (route) => route.abort());
    await visitor.button('Save 1 change').click();
    await visitor.sees(unchecked);
    expect(await stage.stored('blind/a')).toEqual({ POOL: '20' });
  });

  test('a dialog reports a failed preview only if its write succeeds', async () => {
    await stage.admin.environments.create('blind/b', { variables: { POOL: '10' } });
    const visitor = await stage.person('/environments/blind/b');
    await visitor.page.route('**/Preview', (route) => route.abort());
    const refusal = { status: 400, json: { code: 'failed_precondition', message: 'The write is refused.' } };
    await visitor.page.route('**/Write', (route) => route.fulfill(refusal), { times: 1 });
    await choose(visitor, 'Clone');
    await visitor.fill('Name of the clone', 'blind/c');
    await visitor.push('Clone');
    await visitor.sees('The write is refused');
    expect(await visitor.page.getByText(unchecked).count()).toBe(0);
    await visitor.push('Clone');
    await visitor.sees(unchecked);
    expect(await stage.stored('blind/c')).toEqual({ POOL: '10' });
  });

  test('the console warns about a certificate that ends', async () => {
    const visitor = await stage.person('/cluster');
    await visitor.sees('Healthy');
    const line = `certs member 1 --renew --for 5d --directory ${stage.site.folder}/certs`;
    expect((await stage.site.admin.attempt(line)).exitCode).toBe(0);
    await visitor.sees('env-cli cluster renew FOLDER');
    await visitor.sees('Needs attention');
    await visitor.inspect('cluster-warnings');
  });
});
