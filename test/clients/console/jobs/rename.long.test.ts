import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import type { Visitor } from '../visitor.ts';

const secret = (value: string) => ({ value: `${value}-not-real`, secret: true });

async function review(visitor: Visitor, from: string, to: string): Promise<void> {
  await visitor.select(from);
  await visitor.press('F2');
  await visitor.page.keyboard.type(`${to}\n`);
}

describeWhere('the rename of a variable in the console', chromiumMissing, () => {
  const stage = new Stage(1);

  test('a rename changes the chosen columns in one revision, and keeps the secrets and properties', async () => {
    const { environments } = stage.admin;
    for (const name of ['dev', 'staging', 'prod'])
      await environments.create(`shop/${name}`, {
        variables: { DB: { ...secret(name), comment: 'main', type: 'string' }, PORT: '1' },
      });
    const editor = await stage.holder('editor', 'shop/prod');
    await editor.select('DB');
    await editor.press('F2');
    await editor.sees('You need the “reveal” right for shop/prod.');

    const visitor = await stage.holder('developer', 'shop/');
    await review(visitor, 'DB', 'PORT');
    await visitor.page.locator('.field').getByText('shop/dev already has PORT').waitFor();
    await visitor.page.getByLabel('New name').fill('DB_URL');
    await visitor.tick('shop/staging');
    await visitor.push('Review');
    await visitor.page.getByRole('heading', { name: 'shop/prod' }).waitFor();
    await visitor.inspect('rename');
    await environments.set('shop/prod', { DB: secret('late') });
    await visitor.push('Rename');
    await visitor.sees('nothing was renamed');
    await visitor.push('Review');
    await visitor.push('Rename');
    await visitor.sees('Renamed DB to DB_URL.');
    expect(await Promise.all(['dev', 'staging', 'prod'].map((name) => stage.stored(`shop/${name}`)))).toEqual([
      { DB_URL: 'secret:dev-not-real', PORT: '1' },
      { DB: 'secret:staging-not-real', PORT: '1' },
      { DB_URL: 'secret:late-not-real', PORT: '1' },
    ]);
    const { environment } = await environments.get('shop/dev');
    expect(environment.variables[0]).toMatchObject({ comment: 'main', type: 'string' });
    expect(environment.modifyRevision).toBe((await environments.get('shop/prod')).environment.modifyRevision);
  });

  test('overrides, references, link grants and mirrors follow, after an approval if a dependent is protected', async () => {
    const { environments, mirrors, protections } = stage.admin;
    const directory = join(stage.site.folder, 'renamed');
    await mirrors.create({ name: 'files', prefix: 'app/', target: { provider: 'file', format: 'dotenv', directory } });
    await environments.create('app/base', { variables: { HOST: 'base', URL: { template: 'db://${HOST}' } } });
    await environments.create('app/prod', { variables: { HOST: 'prod' } });
    await environments.write({
      operations: [
        { kind: 'link-grants', environment: 'app/base', give: [{ scope: 'app/' }, { scope: 'jobs', variables: ['HOST'] }] },
        { kind: 'set-parents', environment: 'app/prod', parents: ['app/base'] },
        { kind: 'create', environment: 'jobs', variables: { DB: { template: '${app/base:HOST|url}' } } },
      ],
    });
    const developer = await stage.holder('developer', 'app/');
    await review(developer, 'HOST', 'DB_HOST');
    await developer.sees('app/base has 1 dependent that you cannot see');
    await developer.visit('/environments/app/prod');
    await developer.press('Escape');
    await review(developer, 'HOST', 'DB_HOST');
    await developer.sees('app/prod also has HOST from its parent app/base');

    await stage.admin.schemas.put({ name: 'app', scope: 'app/', variables: { HOST: { local: true } } });
    await protections.put([{ scope: 'jobs', selfApproval: true }]);
    const visitor = await stage.person('/environments/app/base');
    await review(visitor, 'HOST', 'DB_HOST');
    await visitor.sees('These replace HOST by DB_HOST at their targets: the mirror files');
    await visitor.sees('The schema app has a rule for HOST, which will not apply to DB_HOST');
    await visitor.push('Request approval');
    await visitor.sees(/^Submitted request/);
    expect(await stage.defined('app/prod')).toEqual({ HOST: 'prod' });
    const [schema] = (await stage.admin.schemas.list({ name: 'app' }).pages().next()).value!.items;
    expect(schema!.variables).toEqual({ HOST: { local: true } });
    await stage.approve('jobs');
    expect(await Promise.all(['app/base', 'app/prod', 'jobs'].map((name) => stage.defined(name)))).toEqual([
      { DB_HOST: 'base', URL: 'template:db://${DB_HOST}' },
      { DB_HOST: 'prod' },
      { DB: 'template:${app/base:DB_HOST|url}' },
    ]);
    await until(() => readFileSync(join(directory, 'app/prod.env'), 'utf8').includes('DB_HOST=prod'), 30_000);
  });

  test('the review of a rename shows a masked template that keeps its result, and names whom to ask if a schema refuses', async () => {
    const variables = { HOST: 'db', KEY: secret('key'), PORT: '1', URL: { template: '${KEY}@${HOST}' } };
    await stage.admin.environments.create('masked', { variables });
    await stage.admin.schemas.put({ name: 'masked', scope: 'masked', variables: { PORT: { required: true } } });
    const visitor = await stage.holder('developer', 'masked');
    await review(visitor, 'HOST', 'DB_HOST');
    await visitor.sees('same value');
    await visitor.press('Escape');
    await review(visitor, 'PORT', 'HTTP_PORT');
    await visitor.sees('has a rule for PORT, and refuses the rename. To rename the rule too, ask a maintainer of masked');
    expect(await visitor.button('Rename').getAttribute('aria-disabled')).toBe('true');
    expect(await visitor.page.getByRole('checkbox', { name: 'Rename the rule too' }).count()).toBe(0);
  });

  test('the rule of a required variable follows its rename, and returns if the write is refused', async () => {
    const { environments, schemas } = stage.admin;
    for (const name of ['dev', 'prod']) await environments.create(`ruled/${name}`, { variables: { DB_USER: name } });
    await schemas.put({
      name: 'ruled',
      scope: 'ruled/',
      closed: true,
      variables: { DB_USER: { required: true, pattern: '[a-z]+' } },
    });
    const rules = async () => (await schemas.list({ name: 'ruled' }).pages().next()).value!.items[0]!.variables;
    const before = await rules();
    const visitor = await stage.holder('maintainer', 'ruled/');
    await visitor.visit('/environments/ruled/dev');
    await visitor.sees('Last change');
    await review(visitor, 'DB_USER', 'DB_LOGIN');
    await visitor.sees('DB_USER keeps an optional copy');
    await visitor.inspect('rename-rule');
    await visitor.tick('Rename the rule too');
    await visitor.sees('and refuses the rename');
    await visitor.tick('Rename the rule too');
    await environments.set('ruled/dev', { DB_USER: 'late' });
    await visitor.push('Rename');
    await visitor.sees('nothing was renamed');
    expect(await rules()).toEqual(before);
    await visitor.push('Review');
    await visitor.push('Rename');
    await visitor.sees('Renamed DB_USER to DB_LOGIN.');
    expect(await stage.stored('ruled/dev')).toEqual({ DB_LOGIN: 'late' });
    expect(await rules()).toEqual({ DB_LOGIN: before['DB_USER'], DB_USER: { pattern: '[a-z]+' } });

    await visitor.visit('/environments/ruled/prod');
    await visitor.row('DB_LOGIN').getByText('Required').waitFor();
    await review(visitor, 'DB_USER', 'DB_LOGIN');
    await visitor.push('Rename');
    await visitor.page.getByRole('dialog').waitFor({ state: 'detached' });
    expect([await stage.stored('ruled/prod'), await rules()]).toEqual([{ DB_LOGIN: 'prod' }, { DB_LOGIN: before['DB_USER'] }]);

    // The way back meets the optional copy.
    const variables = { DB_LOGIN: { required: true }, DB_USER: {} };
    await schemas.put({ name: 'ruled', scope: 'ruled/', variables });
    await visitor.row('DB_USER').waitFor({ state: 'detached' });
    await review(visitor, 'DB_LOGIN', 'DB_USER');
    await visitor.push('Rename');
    await visitor.sees('Renamed DB_LOGIN to DB_USER.');
    expect(await rules()).toEqual({ DB_LOGIN: {}, DB_USER: { required: true } });
  });

  test('a temporary value and a pending change prevent a rename', async () => {
    await stage.admin.environments.create('short', { variables: { LEVEL: 'info' } });
    await stage.admin.environments.set('short', { LEVEL: 'debug' }, { temporaryMs: 3_600_000 });
    const visitor = await stage.holder('editor', 'short');
    await review(visitor, 'LEVEL', 'LOG');
    await visitor.sees('LEVEL in short is temporary');
    await visitor.press('Escape');
    await visitor.edit('LEVEL', 'warn');
    await review(visitor, 'LEVEL', 'LOG');
    expect(await visitor.page.getByRole('dialog').getByRole('alert').textContent()).toContain(
      'LEVEL in short has a pending change',
    );
  });
});
