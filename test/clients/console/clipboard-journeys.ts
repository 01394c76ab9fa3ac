import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';
import type { Visitor } from './visitor.ts';

const clipboardOf = ({ page }: Visitor): Promise<string> => page.evaluate('navigator.clipboard.readText()');

/** Values that enter or leave the console through the clipboard, and the import of a user's own lines. */
const right = (selector: string): string => `document.querySelector('${selector}').getBoundingClientRect().right`;

export function clipboardJourneys(stage: Stage): void {
  test('Ctrl C copies the true value: of a cell, of a selected key with line breaks, and of a value that is cut on screen', async () => {
    const [key, long] = ['-----BEGIN KEY-----\r\nnot-real\n-----END KEY-----\n', `${'x'.repeat(320)} end `];
    const variables = { KEY: { value: key, secret: true }, LONG: { value: long, noGuess: true }, PORT: '80' };
    await stage.admin.environments.create('copied', { variables });
    const visitor = await stage.holder('developer', 'copied');
    const copied = async (name: string, start = 'range.selectNodeContents(value)'): Promise<string> => {
      await visitor.row(name).locator('code.value').waitFor();
      await visitor.page.evaluate(`{
        const value = document.querySelector('#active-cell code.value');
        const range = document.createRange();
        ${start};
        getSelection().removeAllRanges();
        getSelection().addRange(range);
      }`);
      await visitor.press('Control+c');
      await visitor.page.evaluate('getSelection().removeAllRanges()');
      return clipboardOf(visitor);
    };
    await visitor.select('PORT');
    await visitor.press('Control+c');
    await visitor.sees('Copied PORT.');
    expect(await clipboardOf(visitor)).toBe('80');
    await visitor.select('LONG');
    expect(await copied('LONG')).toBe(long);
    expect(await copied('LONG', 'range.setStart(value.firstChild, 1); range.setEnd(value.firstChild, 4)')).toBe('xxx');
    await visitor.select('KEY');
    await visitor.press('r');
    expect(await copied('KEY')).toBe(key);
    await visitor.press('Escape');
  });

  test('Ctrl V puts one value into the cell, proposes its column for lines, and a new cell follows its row', async () => {
    await stage.admin.environments.create('pasted/dev', { variables: { KEY: { value: 'a', secret: true }, PORT: '1' } });
    await stage.admin.environments.create('pasted/prod');
    const visitor = await stage.holder('developer', 'pasted/');
    await visitor.select('KEY');
    await visitor.press('ArrowRight');
    await visitor.paste('c2VjcmV0a2V5MTIzNDU2Nzg5MA==');
    await visitor.sees('1 pending change');
    await visitor.press('ArrowDown');
    await visitor.paste('2');
    await visitor.sees('2 pending changes');
    await visitor.paste('STRIPE_KEY=not-real');
    await visitor.page.getByRole('checkbox', { name: 'STRIPE_KEY', checked: true }).waitFor();
    await visitor.push('Review changes');
    await visitor.save();
    expect(await stage.stored('pasted/prod')).toEqual({
      KEY: 'secret:c2VjcmV0a2V5MTIzNDU2Nzg5MA==',
      PORT: '2',
      STRIPE_KEY: 'secret:not-real',
    });
  });

  test('an import proposes a mark for each name, and keeps references as links or as copies that are secret', async () => {
    const lines = 'HOST=db.internal\nPORT=5432\nPASSWORD=not-real\nURL=pg://${HOST}/shop\nLOGIN=user-${PASSWORD}\nTEAM=blue';
    for (const mode of ['templates', 'values']) {
      await stage.admin.environments.create(mode);
      const visitor = await stage.holder('developer', mode);
      await visitor.sees('No variables yet');
      await visitor.paste(lines);
      await visitor.sees('stay text in URL, LOGIN.');
      expect(await visitor.page.getByRole('dialog').textContent()).not.toContain('--');
      await visitor.sees('Secrets: 1 of 6 names');
      await visitor.inspect('import-marks');
      await visitor.tick('TEAM');
      await visitor.page.getByLabel('References').selectOption(mode);
      await visitor.page.getByText('stay text in').waitFor({ state: 'detached' });
      await visitor.push('Review changes');
      await visitor.save();
    }
    const common = { HOST: 'db.internal', PORT: '5432', PASSWORD: 'secret:not-real', TEAM: 'secret:blue' };
    expect(await stage.defined('templates')).toEqual({
      ...common,
      URL: 'template:pg://${HOST}/shop',
      LOGIN: 'template:user-${PASSWORD}',
    });
    expect(await stage.defined('values')).toEqual({ ...common, URL: 'pg://db.internal/shop', LOGIN: 'secret:user-not-real' });
  });

  test('a wrong value is named at its change, a typed reference can become a template, and one action unmarks a row', async () => {
    const variables = { A: '1', HOST: { value: 'db', secret: true }, TTL: { value: '5m', type: 'duration' } } as const;
    for (const name of ['typed/dev', 'typed/prod']) await stage.admin.environments.create(name, { variables });
    const visitor = await stage.holder('developer', 'typed/');
    await visitor.edit('A', '${TTL}');
    await visitor.push('Make this a template');
    await visitor.select('HOST');
    await visitor.press('m');
    await visitor.page.getByText('Unmark the row as a secret').click();
    await visitor.select('TTL');
    await visitor.press('ArrowRight');
    await visitor.edit('TTL', '300');
    await visitor.page
      .getByRole('listitem', { name: 'TTL' })
      .getByText(/^Value: must be/)
      .waitFor();
    expect(await visitor.page.getByLabel('Pending changes').textContent()).not.toContain('operations[');
    await visitor.inspect('wrong-value');
    await visitor.edit('TTL', '300s');
    await visitor.save();
    expect([await stage.defined('typed/dev'), await stage.defined('typed/prod')]).toEqual([
      { A: 'template:${TTL}', HOST: 'db', TTL: '5m' },
      { A: '1', HOST: 'db', TTL: '300s' },
    ]);
  });

  test('the editor starts with a revealed secret, and can remove pasted carriage returns', async () => {
    const variables = { KEY: { value: 'not-real', secret: true }, TOKEN: { value: 'a', noGuess: true } };
    await stage.admin.environments.create('edited', { variables });
    const visitor = await stage.holder('developer', 'edited');
    await visitor.select('KEY');
    await visitor.press('r');
    await visitor.sees('Audited');
    await visitor.press('Enter', 'End', '2', 'Enter');
    await visitor.select('TOKEN');
    await visitor.press('Enter');
    await visitor.paste('token\r\n');
    await visitor.button('Remove carriage returns').click();
    await visitor.press('Control+End', 'Backspace', 'Enter');
    await visitor.save();
    expect(await stage.stored('edited')).toEqual({ KEY: 'secret:not-real2', TOKEN: 'token' });
  });

  test('at 1366×768, the grid of a new page has the focus, and an edited cell stays in view when the review opens', async () => {
    for (const name of ['a', 'b', 'c', 'd', 'e'])
      await stage.admin.environments.create(`wide/${name}`, { variables: { CART_TTL: '25d' } });
    const visitor = await stage.holder('developer', 'wide/');
    await visitor.page.setViewportSize({ width: 1366, height: 768 });
    await visitor.visit('/requests');
    await visitor.visit('/environments/wide/');
    await visitor.page.locator('[role=grid]:focus').waitFor();
    // After an immediate return, the values are still cached, and the grid appears together with its page.
    await visitor.page.evaluate(`
      history.pushState(null, '', '/ui/requests');
      queueMicrotask(() => history.pushState(null, '', '/ui/environments/wide/'));
    `);
    await visitor.page.locator('[role=grid]:focus').waitFor();
    await visitor.press('ArrowRight', 'ArrowRight', 'ArrowRight', 'ArrowRight', 'Enter', '7', 'd', 'Enter');
    await visitor.sees('1 pending change');
    await visitor.page.waitForFunction(`${right('#active-cell')} <= ${right('[role=grid]')} + 1`);
    expect(await visitor.page.locator('#active-cell').textContent()).toContain('7d');
    await visitor.inspect('edited-cell');
  });
}
