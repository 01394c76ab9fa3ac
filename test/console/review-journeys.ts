import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';

export function reviewJourneys(stage: Stage): void {
  test('each row that a request changes links to its review, which shows all variables and breaks no name', async () => {
    const { environments, protections } = stage.admin;
    const long = 'NEXT_PUBLIC_SUPABASE_SERVICE_ROLE_ID';
    const names = [...Array.from({ length: 24 }, (_, at) => `FLAG_${at + 10}`), long];
    const valued = (value: string) => Object.fromEntries(names.map((name) => [name, value]));
    await environments.create('many/prod', { variables: { ALONE: '1', BESIDE: '1', ...valued('off') } });
    await environments.create('many/dev', { variables: { ALONE: '1' } });
    await protections.put([{ scope: 'many/prod', selfApproval: true }]);
    const small = (await environments.set('many/prod', { ALONE: '2' }, { request: true })).request!;
    const large = (await environments.set('many/prod', valued('on'), { request: true })).request!;
    const visitor = await stage.person('/environments/many/');
    await visitor
      .row('ALONE')
      .getByRole('gridcell')
      .last()
      .getByRole('link', { name: `request ${small.number}` })
      .waitFor();
    // The list of requests names only the first 10 variables.
    const link = visitor.row('FLAG_20').getByRole('link', { name: `request ${large.number}` });
    await link.waitFor();
    expect([await visitor.row('ALONE').getByRole('link').count(), await visitor.row('BESIDE').getByRole('link').count()]).toEqual(
      [1, 0],
    );
    await visitor.inspect('requested-rows');
    await link.click();
    await visitor.button('Approve').waitFor();
    const shown = visitor.page.locator('.differences .name');
    expect(await shown.allTextContents()).toEqual(names);
    expect((await shown.last().boundingBox())!.height).toBeLessThan(30);
  });

  test('a save says so if it could not read the temporary values, before or after the write', async () => {
    const { environments } = stage.admin;
    await environments.create('unread/dev', { variables: { LEVEL: 'info', POOL: '8' } });
    await environments.set('unread/dev', { LEVEL: 'debug' }, { temporaryMs: 3_600_000 });
    const visitor = await stage.person('/environments/unread/dev');
    const { page } = visitor;
    const lists = '**/envcli.v1.ChangeRequests/List';
    const failLists = () => page.route(lists, (route) => route.abort());
    for (const moment of ['before', 'after']) {
      await visitor.edit('POOL', moment);
      if (moment === 'before') await failLists();
      else await page.route('**/Write', (route) => failLists().then(() => route.continue()));
      await visitor.save();
      await visitor.sees('Not checked, because the temporary values of unread/dev could not be read');
      await visitor.sees('Run env-cli request list unread/dev');
      expect(await stage.stored('unread/dev')).toMatchObject({ POOL: moment });
      await page.unroute(lists);
    }
  });

  test('a moved environment leads to its new name, and only a deleted one can be restored from the list', async () => {
    const { environments } = stage.admin;
    for (const name of ['gone/old', 'gone/test']) await environments.create(name, { variables: { POOL: '8' } });
    await environments.delete('gone/test');
    const visitor = await stage.person('/environments/gone/old');
    await visitor.push('More actions');
    await visitor.page.getByRole('menuitem', { name: 'Rename or move' }).click();
    await visitor.fill('New name', 'kept/new');
    await visitor.push('Review');
    await visitor.push('Move');
    await visitor.sees('gone/old is now kept/new.');
    await visitor.visit('/environments/gone/?tab=recently deleted');
    await visitor.sees('Moved to kept/new');
    await visitor.button('Restore gone/test').waitFor();
    expect(await visitor.button('Restore gone/old').count()).toBe(0);
    await visitor.visit('/environments/gone/old');
    await visitor.sees('gone/old does not exist');
    await visitor.sees('Moved to kept/new');
  });
}
