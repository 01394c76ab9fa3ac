import { expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';

const secret = (value: string) => ({ value: `${value}-not-real`, secret: true });

describeWhere('jobs in the table of variables', chromiumMissing, () => {
  const stage = new Stage(1);

  test('one audited call reveals a column, and only a user who can reveal an empty secret sees that it is empty', async () => {
    const { environments } = stage.admin;
    for (const name of ['dev', 'prod']) {
      const variables = {
        A: secret(`a-${name}`),
        B: secret(`b-${name}`),
        EMPTY: { value: '', secret: true },
        URL: { template: 'db://${A}' },
      };
      await environments.create(`column/${name}`, { variables });
    }
    const viewer = await stage.holder('viewer', 'column/');
    await viewer.select('A');
    await viewer.press('Shift+R');
    await viewer.sees('You need the “reveal” right for column/dev.');
    expect(await viewer.row('EMPTY').locator('.mask').count()).toBe(2);

    const visitor = await stage.holder('developer', 'column/');
    const { page } = visitor;
    await page.clock.install();
    await visitor.row('EMPTY').getByText('empty', { exact: true }).last().waitFor();
    await visitor.button('Reveal the column column/prod').click();
    await visitor.sees('db://a-prod-not-real');
    await visitor.press('ArrowDown');
    await visitor.sees('b-prod-not-real');
    expect([await page.getByText('dev-not-real').count(), await visitor.revealingCalls()]).toEqual([0, ['Get']]);
    expect(await stage.reveals('column/prod', 1)).toHaveLength(1);
    await visitor.inspect('column');
    await environments.set('column/prod', { B: secret('changed') });
    await page.getByText('b-prod-not-real').waitFor({ state: 'detached', timeout: 20_000 });
    for (const end of [() => visitor.press('Escape'), () => page.clock.fastForward(30_000)]) {
      await visitor.press('Shift+R');
      await visitor.sees('b-dev-not-real');
      await end();
      await page.getByText('not-real').first().waitFor({ state: 'detached', timeout: 20_000 });
    }
  });

  test('each environment gets a generated secret of its own, and an editor replaces a value without reading it', async () => {
    const { environments, protections } = stage.admin;
    for (const name of ['random/dev', 'random/prod'])
      await environments.create(name, {
        variables: { SALT: { value: 'plain', noGuess: true }, URL: { template: 'db://${SALT}' } },
      });
    const visitor = await stage.holder('editor', 'random/');
    await visitor.push('Add variable');
    await visitor.page.keyboard.type('COOKIE_KEY');
    await visitor.tick('Generate');
    await visitor.tick('random/prod');
    await visitor.inspect('generate');
    await visitor.push('Add');
    await visitor.save();
    const [dev, prod] = [await stage.stored('random/dev'), await stage.stored('random/prod')];
    for (const { COOKIE_KEY } of [dev, prod]) expect(COOKIE_KEY).toMatch(/^secret:[A-Za-z0-9]{43}$/);
    expect(dev['COOKIE_KEY']).not.toBe(prod['COOKIE_KEY']);

    await protections.put([{ scope: 'random/dev', selfApproval: true }]);
    await visitor.visit('/environments/random/dev');
    await visitor.sees('Changes need an approval');
    await visitor.select('SALT');
    await visitor.press('g');
    await visitor.page.getByLabel('Format').selectOption('hex');
    await visitor.page.getByLabel('Random bytes').fill('16');
    await visitor.push('Apply');
    await visitor.push('Request approval');
    await visitor.sees(/^Submitted request/);
    await stage.approve('random/dev');
    expect((await stage.stored('random/dev'))['URL']).toMatch(/^secret:db:\/\/[0-9a-f]{32}$/);
  });

  test('selected rows are marked, unmarked and deleted, with the keyboard and with the mouse', async () => {
    const { environments, protections } = stage.admin;
    const variables = { A: '1', B: '2', C: '3', D: { value: '4', secret: true }, E: { value: '5', secret: true } };
    await environments.create('elsewhere', { variables: { F: '6' } });
    for (const name of ['many/dev', 'many/prod']) await environments.create(name, { variables });
    await environments.write({
      operations: [
        { kind: 'link-grants', environment: 'elsewhere', give: [{ scope: 'many/' }] },
        { kind: 'set-parents', environment: 'many/prod', parents: ['elsewhere'] },
      ],
    });
    const editor = await stage.holder('editor', 'many/');
    await editor.select('A');
    await editor.press('Shift+ArrowDown', 'Shift+ArrowDown', 'Shift+ArrowUp', 'ArrowDown', 'ArrowDown', 'Space');
    await editor.sees('3 rows selected');
    expect(await editor.button('Unmark').getAttribute('title')).toBe('You need the “reveal” right for many/dev.');
    await editor.inspect('selection');
    await editor.push('Mark as secret');
    await editor.save();
    const marked = { A: 'secret:1', B: 'secret:2', C: '3', D: 'secret:4', E: 'secret:5' };
    expect(await stage.defined('many/dev')).toEqual(marked);

    const visitor = await stage.holder('developer', 'many/');
    await visitor.row('B').hover();
    await visitor.page.getByRole('checkbox', { name: 'Select B' }).click();
    await visitor
      .row('E')
      .getByRole('rowheader')
      .click({ modifiers: ['Shift'] });
    await visitor.page.getByLabel('In', { exact: true }).selectOption('many/dev');
    await visitor.button('Unmark').click();
    await visitor.save();
    expect(await stage.defined('many/dev')).toEqual({ A: 'secret:1', B: '2', C: '3', D: '4', E: '5' });

    await protections.put([{ scope: 'many/prod', selfApproval: true }]);
    await visitor.visit('/environments/many/prod');
    await visitor.sees('Changes need an approval');
    await visitor.select('C');
    await visitor.press('Control+a', 'Space', 'Delete');
    await visitor.sees('1 inherited variable follows its origin.');
    await visitor.push('Request approval');
    await visitor.sees(/^Submitted request/);
    expect(await stage.defined('many/prod')).toEqual(marked);
    await stage.approve('many/prod');
    expect(await stage.stored('many/prod')).toEqual({ C: '3', F: '6' });
  });

  test('after an import with the defaults, Promote names each difference that stays, and the title names the source', async () => {
    const visitor = await stage.holder('developer', 'own/');
    await visitor.sees('Drop a .env file');
    const common = 'PORT=8080\nTZ=Europe/Berlin\nSENTRY_DSN=\nSMTP_PASSWORD=same-not-real\n';
    await visitor.drop({
      '.env.staging': `${common}LOG_LEVEL=debug\nSTRIPE_KEY=sk_test_not-real\n`,
      '.env.prod': `${common}LOG_LEVEL=warn\nSTRIPE_KEY=sk_live_not-real\nCDN_HOST=cdn.example.com\n`,
    });
    await visitor.push('Review changes');
    await visitor.save();
    await visitor.push('Promote');
    await visitor.sees('No difference is promoted by itself');
    expect(await visitor.page.locator('dialog .facts > div').allTextContents()).toEqual([
      'Own changesLOG_LEVEL',
      'Only in the targetCDN_HOST',
      'SecretsSTRIPE_KEY',
    ]);
    await visitor.inspect('staying');
    await visitor.push('Record the promotion');
    await visitor.sees('Promoted own/staging to own/prod.');
    await visitor.visit('/environments/own/prod');
    await visitor.page.locator('.page-head').getByText('Promoted from staging').waitFor();
    expect(await visitor.page.locator('.page-head').textContent()).not.toContain('promote/');

    const viewer = await stage.holder('viewer', 'own/');
    await viewer.push('Promote');
    await viewer.page.locator('dialog .facts > div', { hasText: /not compared.*STRIPE_KEY/ }).waitFor();
  });

  test('the menu of a secret shows where it is used, and who has read it', async () => {
    await stage.admin.environments.create('asked', { variables: { KEY: secret('key') } });
    const visitor = await stage.holder('maintainer', 'asked');
    // A busy browser handles the next key before it reports that the menu has closed.
    await visitor.page.evaluate("addEventListener('toggle', (event) => event.stopPropagation(), { capture: true })");
    await visitor.select('KEY');
    await visitor.press('m');
    await visitor.inspect('cell-menu');
    await visitor.press('Escape');
    await visitor.choose('Where is this used');
    await visitor.sees('Uses of KEY of asked');
    await visitor.press('Escape');
    await visitor.choose('Who read this');
    expect(await visitor.page.getByRole('dialog').getAttribute('aria-label')).toBe('Who read KEY of asked');
  });

  test('a blank value or a placeholder replaces a secret only after a confirmation', async () => {
    await stage.admin.environments.create('guarded', { variables: { KEY: secret('real') } });
    const visitor = await stage.holder('editor', 'guarded');
    const question = visitor.page.getByRole('dialog', { name: 'Replace KEY?' });
    await visitor.edit('KEY', ' ');
    await question.waitFor();
    await visitor.inspect('placeholder-question');
    await visitor.press('Escape');
    await question.waitFor({ state: 'detached' });
    await visitor.select('KEY');
    await visitor.choose('Details');
    await visitor.fill('Value', '********');
    await visitor.push('Apply');
    await visitor.sees('The new value is empty or a placeholder.');
    await visitor.inspect('placeholder-refused');
    expect(await visitor.page.getByText('1 pending change').count()).toBe(0);
    await visitor.tick('Allow an empty value or a placeholder');
    await visitor.push('Apply');
    await visitor.save();
    expect(await stage.stored('guarded')).toEqual({ KEY: 'secret:********' });
    await visitor.select('KEY');
    await visitor.paste('[SENSITIVE]');
    await visitor.push('Replace');
    await visitor.sees('1 pending change');
  });
});
