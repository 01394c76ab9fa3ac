import { beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import { field, refusedAt } from './form.ts';

describeWhere('schemas in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  const cli = async (line: string): Promise<unknown> => JSON.parse((await stage.site.admin.run(`${line} -o json`)).stdout);
  const stored = async (name: string) => {
    for await (const schema of stage.admin.schemas.list({ name })) return schema;
    return undefined;
  };

  beforeAll(async () => {
    const { environments } = stage.admin;
    const password = { value: 'pw-not-real', secret: true };
    await environments.create('shop/base', { variables: { TIMEOUT: '30s', LOG_LEVEL: 'info' } });
    await environments.create('shop/dev', { variables: { PORT: 'auto', DEBUG: 'true' } });
    await environments.create('shop/prod', {
      variables: { PORT: '8080', DB_PASSWORD: password, API_URL: 'https://api.example.com' },
    });
    await environments.write({
      operations: [
        { kind: 'link-grants', environment: 'shop/base', give: [{ scope: 'shop/' }] },
        ...['shop/dev', 'shop/prod'].map(
          (environment) => ({ kind: 'set-parents', environment, parents: ['shop/base'] }) as const,
        ),
      ],
    });
    await environments.set('shop/prod', { DSN: { template: 'postgres://app:${DB_PASSWORD}@db' } });
    await environments.create('team/dev', { variables: { PORT: '80' } });
    await environments.create('team/prod', { variables: { PORT: '443', DB_PASSWORD: password } });
  });

  test('the console proposes the schema of the command line, shows its violations, and changes and deletes it', async () => {
    const visitor = await stage.person('/');
    await visitor.visit('/environments/shop/prod?tab=checks');
    await visitor.push('New schema');
    await field(visitor, 'Applies to').waitFor();
    await visitor.inspect('schema-form');
    await visitor.push('Review');
    await visitor.page.getByRole('row', { name: /shop\/dev PORT violation/ }).waitFor();
    await visitor.inspect('schema-review');
    expect(await stored('shop')).toBeUndefined();
    await visitor.push('Save schema');
    await visitor.sees('Schema shop');
    expect(await cli('schema show shop')).toEqual(await cli('schema init shop/prod'));
    expect(await stored('shop')).toMatchObject({ partial: ['shop/base'], variables: { DSN: { secret: true } } });
    await visitor.inspect('schema-tab');

    await visitor.push('New schema');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Name'), 'A schema with this name exists.');
    await visitor.press('Escape');

    await visitor.push('Change shop');
    const rule = (name: string, label: string) =>
      visitor.page.getByRole('group', { name: `Rule ${name}`, exact: true }).getByLabel(label, { exact: true });
    await rule('DSN', 'Remove the rule').click();
    await rule('PORT', 'More rules').click();
    await rule('PORT', 'At least').fill('low');
    await rule('PORT', 'More rules').click();
    await visitor.push('Review');
    await refusedAt(rule('PORT', 'At least'), 'Min and max');
    await visitor.inspect('schema-error');
    await rule('PORT', 'At least').fill('1024');
    await rule('PORT', 'Pattern').fill('(');
    await visitor.push('Review');
    await refusedAt(rule('PORT', 'Pattern'), /./);
    await rule('PORT', 'Pattern').fill('');
    await visitor.push('Add rule');
    await visitor.page.keyboard.insertText('PORT');
    await visitor.push('Review');
    await refusedAt(rule('PORT', 'Variable').last(), 'has a rule already');
    await rule('PORT', 'Variable').last().fill('REGION');
    await rule('REGION', 'More rules').click();
    await rule('REGION', 'Allowed values').fill('eu\nus\n');
    await rule('REGION', 'Maximum age').fill('90d');
    await visitor.push('Review');
    await visitor.push('Save schema');
    await visitor.sees('one of eu, us');
    const { variables } = (await stored('shop'))!;
    expect(variables).toMatchObject({
      PORT: { min: '1024' },
      REGION: { required: true, enum: ['eu', 'us'], maxAgeMs: 90 * 86_400_000 },
    });
    expect(variables['DSN']).toBeUndefined();

    await visitor.push('Change shop');
    await visitor.push('Review');
    await visitor.button('Save schema').waitFor();
    await stage.admin.schemas.put({ name: 'shop', scope: 'shop/', variables: { OTHER: {} } });
    await visitor.push('Save schema');
    await visitor.sees('The schema was changed or deleted meanwhile.');
    await visitor.press('Escape');
    await visitor.push('Delete shop');
    await visitor.push('Delete schema');
    await visitor.sees('No schema applies');
    expect(await stored('shop')).toBeUndefined();
    expect(await visitor.revealingCalls()).toEqual([]);
  });

  test('only a maintainer writes a schema, within its scope, and the protection of that scope stays', async () => {
    const developer = await stage.holder('developer', 'team/');
    await developer.visit('/environments/team/prod?tab=checks');
    expect(await developer.button('New schema').getAttribute('title')).toBe('You need the “grant” right for team/prod.');
    await stage.admin.protections.put([{ scope: 'team/', selfApproval: true }]);
    const protections = await cli('protect');
    const visitor = await stage.holder('maintainer', 'team/');
    await visitor.visit('/environments/team/?tab=checks');
    await visitor.push('New schema');
    await field(visitor, 'Start from the environment').fill('team/none');
    await visitor.push('Propose rules');
    await refusedAt(field(visitor, 'Start from the environment'), 'does not exist');
    await field(visitor, 'Start from the environment').fill('team/prod');
    await visitor.push('Propose rules');
    await field(visitor, 'Applies to').fill('');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Applies to'), 'You need the “grant” right');
    await field(visitor, 'Applies to').fill('team/');
    await visitor.push('Review');
    await visitor.sees('1 finding in 2 environments');
    await visitor.push('Save schema');
    await visitor.sees('Schema team');
    expect(await stored('team')).toMatchObject({ scope: 'team/', variables: { PORT: { type: 'number' } } });
    await visitor.push('Delete team');
    await visitor.push('Delete schema');
    await visitor.sees('No schema applies');
    expect(JSON.stringify(protections)).toContain('team/');
    expect(await cli('protect')).toEqual(protections);
  });
});
