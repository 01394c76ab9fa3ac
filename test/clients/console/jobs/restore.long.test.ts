import { expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';

const secret = (value: string) => ({ value: `${value}-not-real`, secret: true });

describeWhere('the history of a variable in the console', chromiumMissing, () => {
  const stage = new Stage(1);

  test('three steps restore one value, and leave all other variables as they are', async () => {
    const { environments } = stage.admin;
    const { revision } = await environments.create('one', { variables: { PORT: { value: '80', comment: 'first' } } });
    await environments.set('one', { PORT: { value: '81', type: 'number', comment: 'second' }, LATER: '1' });
    const visitor = await stage.holder('editor', 'one');
    await visitor.select('PORT');
    await visitor.press('h');
    await visitor.button(`Restore this value: PORT, revision ${revision}`).click();
    await visitor.inspect('restore');
    await visitor.button('Save 1 change').click();
    await visitor.sees('Saved one');
    expect((await environments.get('one')).environment.variables).toMatchObject([
      { name: 'LATER', value: '1' },
      { name: 'PORT', value: '80', type: null, comment: 'first', secret: false },
    ]);
  });

  test('a rollback keeps the values of a rotation, and a rotated variable cannot be restored alone', async () => {
    const { environments } = stage.admin;
    const { revision } = await environments.create('db', { variables: { POOL: '1', PASSWORD: secret('old') } });
    const rotation = await environments.set('db', { PASSWORD: secret('new') }, { reason: 'rotation 2: draining' });
    await environments.set('db', { POOL: '2' });
    const visitor = await stage.holder('developer', 'db');
    await visitor.visit('/environments/db?tab=history');
    await visitor.button(`Undo this change: PASSWORD, revision ${rotation.revision}`).click();
    await visitor.sees('To restore it anyway');
    await visitor.press('Escape');
    await visitor.push(`Restore all to here: revision ${revision}`);
    await visitor.sees('The rollback keeps the values of the last rotation');
    await visitor.inspect('rollback-rotated');
    await visitor.push('Roll back');
    await visitor.sees('Rolled back db');
    expect((await environments.get('db', { view: 'full' })).environment.variables).toMatchObject([
      { name: 'PASSWORD', value: 'new-not-real', secret: true, modifyRevision: rotation.revision },
      { name: 'POOL', value: '1' },
    ]);
  });

  test('the newest change is undone for a secret, a template, an override, a deletion and an addition', async () => {
    const { environments } = stage.admin;
    await environments.create('undo/base', { variables: { TTL: '1m' } });
    await environments.create('undo/prod', {
      variables: { KEY: secret('old'), URL: { template: 'db://${KEY}' }, GONE: 'plain', LOST: secret('lost'), MARKED: 'open' },
    });
    await environments.write({
      operations: [
        { kind: 'link-grants', environment: 'undo/base', give: [{ scope: 'undo/' }] },
        { kind: 'set-parents', environment: 'undo/prod', parents: ['undo/base'] },
      ],
    });
    const before = await stage.defined('undo/prod');
    const variables = { KEY: secret('new'), URL: { template: 'pg://${KEY}' }, TTL: '2m', NEW: '1', MARKED: secret('closed') };
    const { revision } = await environments.write({
      operations: [
        { kind: 'set', environment: 'undo/prod', variables },
        { kind: 'unset', environment: 'undo/prod', names: ['GONE', 'LOST'] },
      ],
    });
    const undo = (name: string): string => `Undo this change: ${name}, revision ${revision}`;
    const editor = await stage.holder('editor', 'undo/prod');
    await editor.visit('/environments/undo/prod?tab=history');
    for (const name of [undo('KEY'), undo('URL'), 'Reveal KEY'])
      expect(await editor.button(name).getAttribute('title')).toBe('You need the “reveal” right for undo/prod.');
    expect(await editor.page.getByText('0 bytes').count()).toBe(0);

    const visitor = await stage.holder('developer', 'undo/prod');
    await visitor.visit('/environments/undo/prod?tab=history');
    await visitor.inspect('history');
    for (const name of [...Object.keys(variables), 'GONE', 'LOST']) {
      await visitor.button(undo(name)).click();
      await visitor.page.getByRole('listitem', { name }).waitFor();
    }
    await visitor.sees('MARKED was plain then, and stays a secret');
    await visitor.save();
    expect(await stage.defined('undo/prod')).toEqual({ ...before, MARKED: 'secret:open' });
    expect(await stage.reveals('undo/prod', 3)).toEqual(expect.arrayContaining(['KEY', 'URL', 'LOST']));
  });

  test('a redacted value cannot be restored, and a protected environment needs an approval', async () => {
    const { environments, protections } = stage.admin;
    await environments.create('guarded', { variables: { KEY: secret('leaked'), POOL: '8' } });
    const { revision } = await environments.set('guarded', { KEY: secret('fresh'), POOL: '9' });
    await environments.redact('guarded', 'KEY');
    await protections.put([{ scope: 'guarded', selfApproval: true }]);
    const visitor = await stage.holder('developer', 'guarded');
    await visitor.visit('/environments/guarded?tab=history');
    expect(await visitor.button(`Undo this change: KEY, revision ${revision}`).getAttribute('title')).toContain('is redacted');
    await visitor.push('Reveal KEY');
    await visitor.sees('fresh-not-real');
    await visitor.push('Hide KEY');
    await visitor.push(`Undo this change: POOL, revision ${revision}`);
    await visitor.push('Request approval');
    await visitor.sees(/^Submitted request/);
    expect(await stage.stored('guarded')).toMatchObject({ POOL: '9' });
    await stage.approve('guarded');
    expect(await stage.stored('guarded')).toMatchObject({ POOL: '8' });
  });

  test('a value of a deleted environment can be restored alone', async () => {
    await stage.admin.environments.create('gone', { variables: { A: '1', KEY: secret('kept') } });
    const { revision } = await stage.admin.environments.delete('gone');
    const visitor = await stage.holder('developer', 'gone');
    await visitor.visit('/environments/gone?tab=history');
    await visitor.push(`Undo this change: KEY, revision ${revision}`);
    await visitor.save();
    expect(await stage.stored('gone')).toEqual({ KEY: 'secret:kept-not-real' });
  });

  test('the history, a comparison, a rollback and a conflict reveal one secret at a time, which is audited', async () => {
    const { environments } = stage.admin;
    const first = await environments.create('past', { variables: { KEY: secret('first'), OTHER: secret('other') } });
    const second = await environments.set('past', { KEY: secret('second'), OTHER: secret('another') });
    const visitor = await stage.holder('developer', 'past');
    const { page } = visitor;
    const reveal = async (place: string, ...values: string[]): Promise<void> => {
      await page.locator(place).getByRole('button', { name: 'Reveal KEY' }).first().click();
      for (const value of values) await page.locator(place).getByText(`${value}-not-real`).waitFor();
      expect(await page.getByText('other-not-real').count()).toBe(0);
    };
    await page.clock.install();
    await visitor.visit('/environments/past?tab=history');
    await reveal('.timeline', 'first', 'second');
    await page.clock.fastForward(30_000);
    await page.getByText('first-not-real').waitFor({ state: 'detached', timeout: 20_000 });
    for (const { revision } of [first, second]) await visitor.tick(`Revision ${revision}`);
    await visitor.push('Compare two revisions');
    await reveal('dialog', 'first', 'second');
    await visitor.press('Escape');
    await visitor.push(`Restore all to here: revision ${first.revision}`);
    await page.locator('[type=submit][aria-disabled=false]').waitFor();
    await reveal('dialog', 'first', 'second');
    await visitor.inspect('rollback-revealed');
    await visitor.press('Escape');

    await visitor.visit('/environments/past');
    await visitor.edit('KEY', 'mine-not-real');
    await environments.set('past', { KEY: secret('theirs') });
    await reveal('.conflict', 'theirs', 'mine');
    await visitor.inspect('conflict-revealed');
    await visitor.push('Use mine');
    await visitor.save();
    expect(await stage.stored('past')).toMatchObject({ KEY: 'secret:mine-not-real' });
    expect(await visitor.revealingCalls()).toEqual(Array(7).fill('Get'));
    // Equal events share a record.
    expect(new Set(await stage.reveals('past', 1))).toEqual(new Set(['KEY']));
  });
});
