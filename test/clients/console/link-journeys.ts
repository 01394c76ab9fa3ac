import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';

const secret = { value: 'first-not-real', secret: true };
const url = 'db://${KEY|url}@${HOST}';

export function linkJourneys(stage: Stage): void {
  /** Creates `base` and its child `prod` in a folder, and returns the revision. */
  async function family(folder: string): Promise<number> {
    const [base, prod] = [`${folder}/base`, `${folder}/prod`];
    const { revision } = await stage.admin.environments.write({
      operations: [
        { kind: 'create', environment: base, variables: { HOST: 'one', KEY: secret, POOL: '8' } },
        { kind: 'link-grants', environment: base, give: [{ scope: `${folder}/` }] },
        {
          kind: 'create',
          environment: prod,
          variables: { POOL: '32', SITE: { template: 'www.${HOST}' }, URL: { template: url } },
        },
        { kind: 'set-parents', environment: prod, parents: [base] },
      ],
    });
    return revision;
  }
  const unchanged = { POOL: '32', SITE: 'template:www.${HOST}', URL: `template:${url}` };

  test('a user overrides a value, removes an override, and edits templates as templates', async () => {
    await family('edit');
    const visitor = await stage.holder('developer', 'edit/');
    await visitor.visit('/environments/edit/prod');
    await visitor.row('POOL').getByText('overrides base').waitFor();
    await visitor.select('KEY');
    await visitor.press('Enter', 'Enter', 'Delete');
    await visitor.sees('KEY is inherited. Delete it in edit/base.');
    await visitor.edit('HOST', 'two');
    await visitor.select('POOL');
    await visitor.press('m');
    await visitor.sees('Remove override');
    await visitor.press('End', 'Enter');
    await visitor.sees('Inherited from edit/base');
    await visitor.select('URL');
    await visitor.press('Enter');
    await visitor.push('Reveal the template');
    await visitor.sees(url);
    await visitor.inspect('template');
    await visitor.fill('Template', `${url}/shop`);
    await visitor.press('Control+Enter');
    for (const [template, result] of [
      ['${HOST', 'INVALID_FIELD'],
      ['${NONE}', 'REFERENCE_MISSING'],
      ['api.${HOST}', 'Result: api.two'],
    ] as const) {
      await visitor.select('SITE');
      await visitor.press('Enter');
      await visitor.fill('Template', template);
      await visitor.press('Control+Enter');
      await visitor.sees(result);
      expect(await visitor.page.getByText('No longer a secret').count()).toBe(0);
    }
    await visitor.inspect('overrides');
    await visitor.save();
    expect(await stage.defined('edit/prod')).toEqual({ HOST: 'two', SITE: 'template:api.${HOST}', URL: `template:${url}/shop` });
  });

  test('the review and the receipt of a source include the mirror of its dependent', async () => {
    const { mirrors } = stage.admin;
    await family('reach');
    const directory = join(stage.site.folder, 'reach');
    await mirrors.create({
      name: 'prod-json',
      prefix: 'reach/prod',
      confirmPrefix: true,
      target: { provider: 'file', format: 'json', directory },
    });
    await mirrors.wait({ names: ['prod-json'] });
    await mirrors.pause('prod-json');
    const visitor = await stage.holder('developer', 'reach/');
    await visitor.visit('/environments/reach/base');
    await visitor.edit('HOST', 'two');
    await visitor.sees('Mirrors: prod-json');
    await visitor.save();
    const line = visitor.page.getByLabel('Last save').locator('p', { hasText: 'prod-json · 1 dependent' });
    await line.getByText('Paused').waitFor();
    expect(await line.getByText('Delivered').count()).toBe(0);
    await mirrors.resume('prod-json');
    await line.getByText('Delivered').waitFor();
  });

  test('an import, a mark, a copy, a conflict and a rollback keep links', async () => {
    const { environments } = stage.admin;
    const revision = await family('keep');
    const visitor = await stage.holder('developer', 'keep/');
    await visitor.select('SITE');
    await visitor.press('m');
    await visitor.page.getByText('Use the template of prod').click();
    await visitor.save();
    expect(await stage.defined('keep/base')).toMatchObject({ SITE: unchanged.SITE });

    await visitor.visit('/environments/keep/prod');
    await visitor.sees('inherits keep/base');
    await visitor.select('SITE');
    await visitor.paste(`HOST=old\nKEY=${secret.value}\nSITE=www.old\nURL=db://${secret.value}@one\nPOOL=1`);
    await visitor.push('Review changes');
    await visitor.reach(visitor.page.getByLabel('HOST in keep/prod'));
    expect(await visitor.page.getByRole('dialog').getByRole('checkbox').count()).toBe(2);
    await visitor.press('Space');
    await visitor.inspect('import-links');
    await visitor.push('Continue');
    await visitor.select('SITE');
    await visitor.press('d');
    await visitor.tick('Secret');
    await visitor.press('Control+Enter');
    await visitor.sees('3 pending changes');
    await environments.set('keep/base', { HOST: 'two' });
    await visitor.sees('Resolve 2 conflicts');
    await visitor.push('Use mine');
    await visitor.push('Use mine');
    await visitor.save();
    expect(await stage.defined('keep/prod')).toEqual({
      ...unchanged,
      HOST: 'old',
      POOL: '1',
      SITE: `secret:${unchanged.SITE}`,
    });

    await visitor.visit('/environments/keep/prod?tab=history');
    await visitor.sees(/Caused by revision \d+ of keep\/base/);
    await visitor.sees('Parents');
    await visitor.inspect('history-links');
    await visitor.push(`Restore all to here: revision ${revision}`);
    await visitor.page.getByRole('dialog').getByText('two', { exact: true }).waitFor();
    await visitor.inspect('rollback-links');
    await visitor.push('Roll back');
    await visitor.sees('Rolled back keep/prod.');
    expect(await stage.defined('keep/prod')).toEqual({ ...unchanged, SITE: `secret:${unchanged.SITE}` });
  });

  test('a dependent that refuses is frozen only on request, and the console shows the cause', async () => {
    await family('cold');
    const visitor = await stage.holder('maintainer', 'cold/');
    await visitor.select('HOST');
    await visitor.press('Delete');
    await visitor.sees('Correct the changes to save');
    await visitor.inspect('refused');
    await visitor.tick('Freeze the dependents');
    await visitor.sees('Freezes 1 dependent: cold/prod');
    await visitor.save();
    await visitor.sees('cold/prod is frozen');
    await visitor.inspect('frozen');
    expect(await stage.stored('cold/prod')).toMatchObject({ SITE: 'www.one' });
    await stage.admin.environments.set('cold/base', { HOST: 'two' });
    await visitor.page.getByText('cold/prod is frozen').waitFor({ state: 'detached' });

    await visitor.visit('/environments/cold/base');
    await visitor.push('More actions');
    await visitor.press('End', 'Enter');
    await visitor.fill('Name of the environment', 'cold/base');
    await visitor.tick('Freeze the dependents');
    await visitor.push('Delete');
    await visitor.sees('Deleted cold/base.');
  });

  test('a maintainer grants a link, sets parents, follows a secret to its mirror, and revokes the grant', async () => {
    const { environments, mirrors } = stage.admin;
    await environments.create('team/base', { variables: { KEY: secret, REGION: 'eu' } });
    await environments.create('team/pasted', { variables: { TOKEN: secret } });
    await environments.create('team/prod');
    const directory = join(stage.site.folder, 'team');
    await mirrors.create({ name: 'files', prefix: 'team/', target: { provider: 'file', format: 'dotenv', directory } });
    const visitor = await stage.holder('maintainer', 'team/');
    await visitor.visit('/environments/team/base?tab=links');
    await visitor.push('Add link grant');
    await visitor.push('Review');
    await visitor.sees('team/: all variables');
    await visitor.push('Save');
    await visitor.sees('Saved the links of team/base.');
    await visitor.visit('/environments/team/prod?tab=links');
    await visitor.push('Change parents');
    for (const [parent, result] of [
      ['team/pasted', 'team/pasted will grant all variables to team/prod'],
      ['team/base', 'Inherited from team/base'],
    ] as const) {
      await visitor.fill('Parents', parent);
      await visitor.sees(result);
    }
    await visitor.inspect('parents');
    await visitor.push('Save');
    await visitor.sees('Saved the links of team/prod.');

    await visitor.visit('/environments/team/');
    await visitor.push('New environment');
    await visitor.fill('Name', 'team/dev');
    await visitor.fill('Parents', 'team/base');
    await visitor.press('Enter');
    await visitor.sees('inherits team/base');
    await visitor.select('KEY');
    await visitor.press('w');
    await visitor.page.getByRole('row', { name: 'team/prod KEY Current files: delivered' }).waitFor();
    await visitor.tick('Also find copies');
    await visitor.page.getByRole('row', { name: 'team/pasted TOKEN Copy' }).waitFor();
    await visitor.inspect('uses');
    await visitor.press('Escape');

    await visitor.visit('/environments/team/base?tab=links');
    await visitor.sees('Current');
    await visitor.inspect('links');
    await visitor.push('Revoke team/');
    await visitor.sees('Freezes 2 dependents: team/dev, team/prod');
    await visitor.push('Revoke');
    await visitor.page.getByRole('row', { name: /team\/prod .*Frozen/ }).waitFor();
    expect(await stage.stored('team/prod')).toEqual({ KEY: `secret:${secret.value}`, REGION: 'eu' });
  });

  test('the console shows existing violations and an expiry, and they block no other change', async () => {
    await family('rules');
    await stage.admin.schemas.put({
      name: 'rules',
      scope: 'rules/',
      partial: ['rules/base'],
      variables: { POOL: { type: 'number', max: '16' }, LEVEL: { required: true, enum: ['info', 'warn'] } },
    });
    const visitor = await stage.holder('developer', 'rules/');
    await visitor.row('LEVEL').getByText('Required').waitFor();
    await visitor.row('POOL').getByText('violation').waitFor();
    await visitor.select('KEY');
    await visitor.press('d');
    await visitor.page.getByLabel('Expires').fill('2020-01-31');
    await visitor.press('Control+Enter');
    await visitor.sees('Expires on 2020-01-31');
    await visitor.save();
    await visitor.sees('expired');
    await visitor.inspect('findings');
    await visitor.push(/^\d findings/);
    await visitor.page.getByRole('row', { name: /rules\/prod POOL violation .*16/ }).waitFor();
    await visitor.sees('one of info, warn');
    await visitor.inspect('checks');
    expect(await stage.stored('rules/base')).toMatchObject({ KEY: `secret:${secret.value}` });
  });

  test('editors of one environment see origins and counts, cannot change links, and cause no denial', async () => {
    await family('few');
    const visitor = await stage.holder('editor', 'few/prod');
    await visitor.select('URL');
    await visitor.press('Enter');
    await visitor.sees('You need the “reveal” right for few/prod.');
    await visitor.press('e');
    await visitor.page.getByRole('row', { name: 'KEY few/base secret' }).waitFor();
    await visitor.press('Escape');
    await visitor.select('URL');
    await visitor.press('d');
    await visitor.fill('Comment', 'The database');
    await visitor.press('Control+Enter');
    await visitor.select('KEY');
    await visitor.press('w');
    await visitor.sees('You need the “read” right for few/base.');
    await visitor.edit('KEY', 'second-not-real');
    await visitor.save();
    expect(await stage.defined('few/prod')).toEqual({ ...unchanged, KEY: 'secret:second-not-real' });
    await visitor.visit('/environments/few/prod?tab=links');
    expect(await visitor.button('Change parents').getAttribute('title')).toContain('“reveal” right');
    expect(await visitor.button('Add link grant').getAttribute('title')).toContain('“grant” right');
    await visitor.inspect('links-few-rights');

    const owner = await stage.holder('editor', 'few/base');
    await owner.edit('HOST', 'two');
    await owner.sees('1 dependent that you cannot read');
    await owner.save();
    await owner.visit('/environments/few/base?tab=links');
    await owner.sees('1 dependent that you cannot list');
    expect((await stage.admin.access.denials()).denials.filter(({ principal }) => principal.includes('few'))).toEqual([]);
  });
}
