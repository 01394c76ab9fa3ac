import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { firstVisit } from './first-visit.ts';
import type { Stage } from './stage.ts';

const secret = { value: 'first-not-real', secret: true };

export function editingJourneys(stage: Stage): void {
  test('dropped files become environments, and a change reaches the mirror', async () => {
    const directory = join(stage.site.folder, 'first');
    await stage.admin.mirrors.create({
      name: 'files',
      prefix: 'shop/',
      target: { provider: 'file', format: 'dotenv', directory },
    });
    await firstVisit(await stage.holder('developer', 'shop/'), 'shop/');
    expect(readFileSync(join(directory, 'shop/prod.env'), 'utf8')).toContain('PORT=443');
    expect(await stage.stored('shop/staging')).toEqual({ PORT: '80', KEY: 'secret:not-real' });
  });

  test('a user creates an environment, imports into it without losing a variable or a mark, and deletes it', async () => {
    const visitor = await stage.holder('developer', 'new/');
    await visitor.push('New environment');
    await visitor.page.keyboard.type('dev\n');
    await visitor.sees('No variables yet');
    await stage.admin.environments.set('new/dev', { KEPT: '1', KEY: secret, SAME: secret });
    await visitor.select('KEPT');
    await visitor.paste('A=1\nB="open-not-real');
    await visitor.sees('line 2');
    await visitor.press('Escape');
    await visitor.paste(`KEY=second-not-real\nSAME=${secret.value}\nPORT=80`);
    await visitor.push('Review changes');
    await visitor.sees('2 pending changes');
    await visitor.save();
    expect(await stage.stored('new/dev')).toEqual({
      KEPT: '1',
      KEY: 'secret:second-not-real',
      SAME: `secret:${secret.value}`,
      PORT: '80',
    });
    await visitor.push('More actions');
    await visitor.press('End', 'Enter');
    await visitor.sees('Type the name first.');
    await visitor.page.keyboard.type('new/dev');
    // The button ignores Enter until the preview has loaded.
    await visitor.push('Delete');
    await visitor.sees('new/dev does not exist');
    await expect(stage.stored('new/dev')).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
  });

  test('a pasted export keeps its secret marks, and the dialog offers the options that it needs', async () => {
    await stage.admin.environments.create('moved', { variables: { KEY: { value: 'equal', noGuess: true } } });
    const visitor = await stage.holder('developer', 'moved');
    await visitor.select('KEY');
    await visitor.paste('{"lease_duration": 0, "renewable": false, "data": {"KEY": "equal", "DB": {"port": 1}}}');
    await visitor.page.getByLabel('Lists and objects').selectOption('json');
    await visitor.page.getByRole('dialog').getByText('2 variables').waitFor();
    await visitor.push('Review changes');
    await visitor.sees('2 pending changes');
    await visitor.save();
    expect(await stage.stored('moved')).toEqual({ KEY: 'secret:equal', DB: 'secret:{"port":1}' });
    await visitor.select('KEY');
    await visitor.paste('services:\n a: {environment: [A=1]}\n b: {environment: [B=1, C=2, D=3]}');
    await visitor.page.getByLabel('Part of the file').fill('b');
    await visitor.sees('3 variables');
  });

  test('a reveal reads one secret, is audited, and ends after 30 seconds, in a hidden tab and on another screen', async () => {
    await stage.admin.environments.create('reveal', { variables: { KEY: secret, OTHER: secret } });
    const visitor = await stage.person('/environments/reveal');
    const { page } = visitor;
    await page.clock.install();
    await visitor.select('KEY');
    await visitor.press('c');
    await visitor.sees('Copied KEY.');
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe(secret.value);
    const hideTab = `for (const value of [true, false]) {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }`;
    for (const end of [() => page.clock.fastForward(30_000), () => page.evaluate(hideTab), () => visitor.press('h')]) {
      await visitor.press('r');
      await visitor.sees(secret.value);
      await end();
      // A longer wait would also pass by the 30 seconds.
      await page.getByText(secret.value).waitFor({ state: 'detached', timeout: 20_000 });
    }
    expect(await visitor.revealingCalls()).toEqual(['Get', 'Get', 'Get', 'Get']);
    await visitor.visit('/audit');
    await page.getByRole('row', { name: 'reveal KEY Allowed' }).first().waitFor();
  });

  test('a write of another user during an edit is a conflict, and a write to another variable is none', async () => {
    await stage.admin.environments.create('shared', { variables: { POOL: '64', LEVEL: 'info', TTL: '1m' } });
    const [one, other] = [await stage.holder('developer', 'shared'), await stage.holder('editor', 'shared')];
    await one.edit('TTL', '2m');
    await one.type('POOL', '96');
    await other.edit('POOL', '80');
    await other.edit('LEVEL', 'debug');
    await other.save('<b>More</b> load');
    await one.sees('debug');
    await one.press('Enter');
    await one.sees(/shared\/editor changed it .*<b>More<\/b> load/);
    await one.sees('Resolve 1 conflict to save');
    await one.push('Use mine');
    // This write arrives after the last read, so only the condition finds it.
    await one.page.route(
      '**/Write',
      (route) => stage.admin.environments.set('shared', { TTL: '5m' }).then(() => route.continue()),
      { times: 1 },
    );
    await one.submit();
    await one.sees('nothing was saved');
    await one.push('Keep theirs');
    await one.save();
    expect(await stage.stored('shared')).toEqual({ POOL: '96', LEVEL: 'debug', TTL: '5m' });
  });

  test('a running save locks its cells and leaves the focus alone, and a discarded change is not reported as saved', async () => {
    await stage.admin.environments.create('slow', { variables: { A: '1' } });
    const visitor = await stage.holder('developer', 'slow');
    const release = Promise.withResolvers<void>();
    await visitor.page.route('**/Write', (route) => release.promise.then(() => route.continue()));
    await visitor.edit('A', '2');
    await visitor.submit();
    await visitor.select('A');
    await visitor.press('u');
    await visitor.sees('A is being saved.');
    await visitor.press('/');
    release.resolve();
    await visitor.sees('Saved slow');
    expect(await visitor.page.locator(':focus').getAttribute('aria-label')).toBe('Filter variables');
    await visitor.edit('A', '3');
    await visitor.paste('A=2');
    await visitor.push('Review changes');
    await visitor.sees('A in slow has a pending change');
    await visitor.press('Escape');
    await visitor.push('Discard the change of A');
    await visitor.page.locator('[role=grid]:focus').waitFor();
    expect(await visitor.page.getByText('Saved slow').count()).toBe(0);
  });

  test('a missing value that looks like a secret becomes one, and a write elsewhere blocks neither its save nor new labels', async () => {
    const { environments } = stage.admin;
    await environments.create('pair/dev', { variables: { URL: 'localhost' } });
    await environments.create('pair/prod');
    const visitor = await stage.holder('developer', 'pair/');
    await visitor.edit('URL', 'mine');
    await visitor.press('ArrowRight');
    await visitor.edit('URL', 'db://u:not-real@db');
    await environments.set('pair/dev', { URL: 'theirs' });
    await visitor.sees('Resolve 1 conflict');
    await visitor.push('Save only this: pair/prod');
    await visitor.sees('Saved pair/prod');
    expect(await stage.stored('pair/prod')).toEqual({ URL: 'secret:db://u:not-real@db' });
    await visitor.visit('/environments/pair/prod');
    await visitor.push('More actions');
    await visitor.press('Enter');
    await environments.set('pair/prod', { LATE: '1' });
    await visitor.page.keyboard.type('team=a\n');
    await visitor.sees('team=a');
  });

  test('a rollback applies only the differences that it has shown', async () => {
    const { revision } = await stage.admin.environments.create('undo', { variables: { A: 'first', KEY: secret } });
    await stage.admin.environments.set('undo', { A: 'second', KEY: 'second-not-real' });
    const visitor = await stage.holder('developer', 'undo');
    await visitor.visit('/environments/undo?tab=history');
    await visitor.push(`Restore all to here: revision ${revision}`);
    await visitor.inspect('rollback');
    await stage.admin.environments.set('undo', { LATE: '1' });
    await visitor.push('Roll back');
    await visitor.sees('nothing was written');
    await visitor.page.getByRole('dialog').getByText('LATE').waitFor();
    await visitor.push('Roll back');
    await visitor.sees('Rolled back undo.');
    expect(await stage.stored('undo')).toEqual({ A: 'first', KEY: `secret:${secret.value}` });
  });

  test('an editor replaces a secret without reading it, and a comment or an untouched field saves no mask', async () => {
    await stage.admin.environments.create('blind', { variables: { COMMENTED: secret, OPENED: secret, REPLACED: secret } });
    const visitor = await stage.holder('editor', 'blind');
    await visitor.select('OPENED');
    await visitor.press('Enter', 'Enter', 'r');
    await visitor.sees('You need the “reveal” right for blind.');
    await visitor.edit('REPLACED', 'second-not-real');
    await visitor.select('COMMENTED');
    await visitor.press('d');
    await visitor.fill('Comment', '<img src=x>');
    await visitor.press('Control+Enter');
    await visitor.sees('2 pending changes');
    await visitor.save();
    await visitor.sees('<img src=x>');
    expect(await stage.stored('blind')).toEqual({
      COMMENTED: `secret:${secret.value}`,
      OPENED: `secret:${secret.value}`,
      REPLACED: 'secret:second-not-real',
    });
    expect((await stage.admin.access.denials()).denials.filter(({ principal }) => principal.includes('blind'))).toEqual([]);
  });

  test('values stay text, and keep each character through display, editors and a paste', async () => {
    const variables = {
      MARKUP: '<script>alert(1)</script>',
      CRLF: 'a\r\nb',
      SPACES: '  a ',
      EMOJI: '\uFEFF👩‍💻',
      LARGE: 'x'.repeat(256 * 1024),
      ['__proto__']: 'p',
      PASTED: '',
    };
    const LARGE = { value: variables.LARGE, noGuess: true };
    await stage.admin.environments.create('odd', { variables: { ...variables, LARGE } });
    const visitor = await stage.holder('developer', 'odd');
    for (const name of Object.keys(variables)) {
      await visitor.select(name);
      await visitor.press('Enter', ...(name === 'CRLF' ? ['x'] : []), 'Enter');
    }
    await visitor.press('Enter');
    await visitor.paste(' c\r\nd\t');
    await visitor.press('Enter');
    await visitor.edit('__proto__', ' q\n');
    await visitor.sees('2 pending changes');
    await visitor.sees(variables.MARKUP);
    await visitor.inspect('values');
    await visitor.save();
    expect(new Map(Object.entries(await stage.stored('odd')))).toEqual(
      new Map(Object.entries({ ...variables, PASTED: ' c\r\nd\t', ['__proto__']: ' q\n' })),
    );
  });
}
