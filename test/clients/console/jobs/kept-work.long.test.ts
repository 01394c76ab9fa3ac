import { join } from 'node:path';

import { encodeState, stateLabel, stateVariable } from '@env-cli/rotation';
import { expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import { field } from './form.ts';

describeWhere('the console loses no work and shows no secret by accident', chromiumMissing, () => {
  const stage = new Stage(1);

  test('an import marks the new value of a plain variable, and leaves an unchanged one plain', async () => {
    await stage.admin.environments.create('marks', {
      variables: { API_KEY: { value: 'todo', noGuess: true }, OLD_KEY: { value: 'same', noGuess: true } },
    });
    const visitor = await stage.person('/environments/marks');
    await visitor.select('API_KEY');
    await visitor.paste('API_KEY=not-real\nOLD_KEY=same');
    await visitor.push('Review changes');
    await visitor.save();
    expect(await stage.stored('marks')).toEqual({ API_KEY: 'secret:not-real', OLD_KEY: 'same' });
  });

  test('pasted JSON can become the value of the selected cell', async () => {
    await stage.admin.environments.create('json', { variables: { ACCOUNT: { value: 'old', secret: true } } });
    const visitor = await stage.person('/environments/json');
    await visitor.select('ACCOUNT');
    await visitor.paste('{"key": "not-real"}');
    await visitor.push('Use as the value of ACCOUNT');
    await visitor.save();
    expect(await stage.stored('json')).toEqual({ ACCOUNT: 'secret:{"key": "not-real"}' });
  });

  test('an undo keeps a pending edit, and an untouched editor ends with its reveal', async () => {
    const { environments } = stage.admin;
    await environments.create('edits', { variables: { PORT: '1', KEY: { value: 'not-real', secret: true } } });
    const { revision } = await environments.set('edits', { PORT: '2' });
    const visitor = await stage.person('/environments/edits');
    await visitor.page.clock.install();
    await visitor.select('KEY');
    await visitor.press('r');
    await visitor.sees('not-real');
    await visitor.press('Enter');
    await visitor.page.getByLabel('Value of KEY in edits').waitFor();
    await visitor.page.clock.fastForward(31_000);
    await visitor.page.getByLabel('Value of KEY in edits').waitFor({ state: 'detached' });

    await visitor.edit('PORT', '3');
    await visitor.press('h');
    await visitor.button(`Undo this change: PORT, revision ${revision}`).click();
    await visitor.sees('PORT has a pending change. Save or discard it first.');
    await visitor.press('Escape');
    await visitor.save();
    expect(await stage.stored('edits')).toMatchObject({ PORT: '3' });
  });

  test('a mirror or a schema that changes during the review is not overwritten', async () => {
    const { mirrors, schemas } = stage.admin;
    const target = { provider: 'file', format: 'dotenv', directory: join(stage.site.folder, 'files') } as const;
    await mirrors.create({ name: 'files', prefix: 'none/', target });
    await schemas.put({ name: 'rules', scope: 'none/', variables: { A: {} } });
    const visitor = await stage.person('/mirrors/files');
    await visitor.push('Change');
    await field(visitor, 'Delete brake').fill('100');
    await visitor.push('Review');
    await visitor.button('Save').waitFor();
    await mirrors.update({ name: 'files', prefix: 'other/', target });
    await visitor.push('Save');
    await visitor.sees('The mirror was changed or deleted meanwhile.');
    await visitor.press('Escape');
    expect((await mirrors.list()).mirrors).toMatchObject([{ prefix: 'other/' }]);

    await visitor.visit('/?tab=checks');
    await visitor.push('Change rules');
    await visitor.push('Review');
    await visitor.button('Save schema').waitFor();
    await schemas.delete('rules');
    await visitor.push('Save schema');
    await visitor.sees('The schema was changed or deleted meanwhile.');
  });

  test('a missing reference stands at its change, and the restore of a moved name warns of a second environment', async () => {
    const { environments } = stage.admin;
    await environments.create('notes/app', { variables: { HOST: 'db', URL: { template: 'pg://${HOST}' } } });
    await environments.create('notes/old');
    await environments.delete('notes/old', { reason: 'moved from notes/old' });
    const visitor = await stage.person('/environments/notes/app');
    await visitor.select('URL');
    await visitor.press('Enter');
    await visitor.fill('Template', 'pg://${HOTS}');
    await visitor.press('Control+Enter');
    const card = visitor.page.getByLabel('Pending changes').getByRole('listitem');
    await card.filter({ hasText: 'cannot be resolved without that variable' }).waitFor();
    expect(await card.count()).toBe(1);
    await visitor.visit('/environments/notes/?tab=recently deleted');
    await visitor.push('Restore notes/old');
    await visitor.sees('It was moved to another name.');
  });

  test('a rename names the rotation that writes to the environment', async () => {
    const { environments } = stage.admin;
    await environments.create('db', { variables: { LOGIN: 'a' } });
    const times = { sinceMs: 1, everyMs: 1, drainMs: 1, generation: 1 };
    const state = encodeState({
      ...times,
      environment: 'db',
      phase: 'idle',
      user: 'a',
      mode: 'scheduled',
      isRepair: false,
      digest: '',
      received: [],
      stop: null,
    });
    await environments.create('db-state', {
      variables: { [stateVariable]: { value: state, secret: false } },
      labels: { [stateLabel]: 'true' },
    });
    const visitor = await stage.person('/environments/db');
    await visitor.select('LOGIN');
    await visitor.press('F2');
    await visitor.page.keyboard.type('USER\n');
    await visitor.sees('The rotation with the state db-state writes to db. If it writes LOGIN, name USER');
    expect(await stage.stored('db')).toEqual({ LOGIN: 'a' });
  });
});
