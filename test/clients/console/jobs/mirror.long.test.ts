import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import { field, refusedAt } from './form.ts';

describeWhere('mirrors in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  const folder = (...names: string[]): string => join(stage.site.folder, ...names);
  const stored = async (name: string) => (await stage.admin.mirrors.list()).mirrors.find((mirror) => mirror.name === name);
  const delivered = (name: string) => stage.admin.mirrors.wait({ names: [name], timeoutMs: 60_000 });

  beforeAll(async () => {
    const { environments } = stage.admin;
    for (const name of ['shop/dev', 'shop/prod', 'team/prod'])
      await environments.create(name, { variables: { PORT: '8080', DB_PASSWORD: { value: 'pw-not-real', secret: true } } });
  });

  test('a user creates a mirror after a review, tests it, narrows it, and deletes it', async () => {
    const visitor = await stage.person('/mirrors');
    await visitor.push('New mirror');
    await field(visitor, 'Name').fill('files');
    await field(visitor, 'Environments').fill('shop/');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Directory'), 'This option is required.');
    await field(visitor, 'Directory').fill('relative');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Directory'), 'is not absolute');
    await visitor.inspect('mirror-form');
    await field(visitor, 'Directory').fill(folder('files'));
    await field(visitor, 'Format').selectOption('json');
    await visitor.push('Review');
    await visitor.page.getByRole('row', { name: 'shop/prod will be written 2 variables, 1 secret' }).waitFor();
    await visitor.sees('2 to create');
    await visitor.inspect('mirror-review');
    expect([await stored('files'), existsSync(folder('files'))]).toEqual([undefined, false]);
    await visitor.push('Create and test');
    await visitor.sees('The test passed.');
    await visitor.page.getByRole('row', { name: 'Remove ok' }).waitFor();
    await visitor.inspect('mirror-test');
    await delivered('files');
    expect(JSON.parse(readFileSync(folder('files/shop/prod.json'), 'utf8'))).toMatchObject({ PORT: '8080' });
    await visitor.press('Escape');

    await visitor.visit('/mirrors/files');
    await visitor.push('Change');
    await field(visitor, 'Environments').fill('shop/prod');
    await field(visitor, 'Delete brake').fill('100');
    await visitor.tick('Adopt managed');
    await visitor.inspect('mirror-options');
    await visitor.push('Review');
    await visitor.page.getByRole('row', { name: 'shop/dev will be withdrawn' }).waitFor();
    await visitor.sees('1 to delete');
    await visitor.inspect('mirror-change');
    await visitor.push('Save');
    await visitor.sees('The mirror files was changed.');
    expect(await stored('files')).toMatchObject({
      prefix: 'shop/prod',
      deleteBrakePercent: 100,
      target: { format: 'json' },
      adoption: { managed: true, encrypt: false },
    });
    await delivered('files');
    const file = folder('files/shop/prod.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace('8080', '1'));
    await visitor.push('Repair');
    await visitor.push('Compare and repair');
    await visitor.sees('1 object was repaired.');
    await visitor.inspect('mirror-repair');
    expect(readFileSync(file, 'utf8')).toContain('8080');
    await visitor.press('Escape');
    await visitor.sees('PORT was changed at the target, and repaired');
    await visitor.inspect('mirror-page');

    await visitor.push('Delete');
    await visitor.sees('1 to delete');
    await field(visitor, 'Its objects').selectOption('release');
    await visitor.sees('1 to release');
    await visitor.inspect('mirror-delete');
    await visitor.push('Delete mirror');
    await visitor.sees('The mirror files was deleted.');
    await visitor.sees('No mirrors');
    expect([await stored('files'), existsSync(folder('files/shop/prod.json'))]).toEqual([undefined, true]);
    expect(await visitor.revealingCalls()).toEqual([]);
  });

  test('a second mirror of an environment needs its own name and target, and a failed test shows its step', async () => {
    const target = { provider: 'file', format: 'dotenv', directory: folder('first') } as const;
    await stage.admin.mirrors.create({ name: 'first', prefix: 'shop/', target });
    await delivered('first');
    const visitor = await stage.person('/');
    await visitor.visit('/environments/shop/prod?tab=mirrors');
    await visitor.sees('Delivered');
    await visitor.inspect('mirror-tab');
    await visitor.push('New mirror');
    expect(await field(visitor, 'Environments').inputValue()).toBe('shop/prod');
    await field(visitor, 'Name').fill('first');
    await field(visitor, 'Directory').fill(folder('first'));
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Name'), 'A mirror with this name exists.');
    await field(visitor, 'Name').fill('second');
    await field(visitor, 'With labels').fill('tier in (');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'With labels'), /./);
    await field(visitor, 'With labels').fill('');
    await visitor.push('Review');
    await visitor.push('Create and test');
    await refusedAt(field(visitor, 'Target'), 'would overlap with mirror first');
    await visitor.press('Escape');

    rmSync(folder('first'), { recursive: true });
    writeFileSync(folder('first'), '');
    await visitor.visit('/mirrors');
    await visitor.push('Actions for first');
    await visitor.page.getByRole('menuitem', { name: 'Test' }).press('Enter');
    await visitor.sees('The test failed.');
    await visitor.page
      .getByRole('row', { name: /failed \S/ })
      .first()
      .waitFor();
    await visitor.inspect('mirror-test-failed');
    rmSync(folder('first'));
    mkdirSync(folder('first'), { mode: 0o700 });
    await visitor.push('Test again');
    await visitor.sees('The test passed.');
  });

  test('a maintainer learns the missing right, and then mirrors a protected environment', async () => {
    const developer = await stage.holder('developer', 'team/');
    await developer.visit('/environments/team/prod?tab=mirrors');
    expect(await developer.button('New mirror').getAttribute('title')).toContain('You need the “mirror” right');
    await stage.admin.protections.put([{ scope: 'team/prod', selfApproval: true }]);
    const visitor = await stage.holder('maintainer', 'team/');
    await visitor.visit('/mirrors');
    await visitor.push('New mirror');
    await field(visitor, 'Name').fill('team');
    await field(visitor, 'Directory').fill(folder('team'));
    await field(visitor, 'Environments').fill('/');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Environments'), 'You need the “mirror” right');
    await field(visitor, 'Environments').fill('team/');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Target'), `with the target file${folder('team')}`);
    const grant = {
      subject: 'service:default/team/maintainer',
      role: 'maintainer',
      namespace: 'default',
      environments: 'team/',
    } as const;
    await stage.admin.access.change([{ give: { ...grant, targets: [`file${folder('team')}`] } }]);
    await visitor.push('Review');
    await visitor.push('Create and test');
    await visitor.sees('The test passed.');
    await delivered('team');
    expect(readFileSync(folder('team/team/prod.env'), 'utf8')).toContain('PORT=8080');
    await visitor.press('Escape');

    const refusal = 'the mirror team, which delivers the protected environment team/prod. Ask an administrator';
    await visitor.visit('/mirrors/team');
    await visitor.push('Pause');
    await visitor.sees(`a pause of ${refusal}`);
    await visitor.press('Escape');
    await visitor.push('Delete');
    await visitor.sees(`the deletion of ${refusal}`);
    await visitor.inspect('mirror-protected-deletion');
    await visitor.press('Escape');
    await visitor.push('Change');
    await field(visitor, 'Delete brake').fill('100');
    await visitor.push('Review');
    await visitor.sees(`this change of ${refusal}`);
    await visitor.inspect('mirror-protected-change');
    expect(await stored('team')).toMatchObject({ paused: false, deleting: false, deleteBrakePercent: 50 });
  });

  // A review calls no target if no environment matches. This test must never create one of these mirrors.
  test('each provider has its form, and a wrong option is refused at its field', async () => {
    const visitor = await stage.person('/mirrors');
    await visitor.push('New mirror');
    await field(visitor, 'Name').fill('cloud');
    await field(visitor, 'Environments').fill('none/');
    for (const { name, options } of (await stage.admin.mirrors.kinds()).kinds) {
      await field(visitor, 'Target').selectOption(name);
      expect(await visitor.page.locator('[name^=option_]').count()).toBe(options.length);
    }
    await field(visitor, 'Target').selectOption('aws-secrets-manager');
    await field(visitor, 'Account ID').fill('123456789012');
    await field(visitor, 'Region').fill('europe');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Region'), 'Must be the name of a region');
    await field(visitor, 'Region').fill('eu-west-1');
    const more = visitor.page.getByText('More options');
    await more.click();
    await field(visitor, 'Write interval').fill('48h');
    await more.click();
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Write interval'), '24 hours');
    await visitor.inspect('mirror-cloud');
    await field(visitor, 'Write interval').fill('90s');
    await visitor.push('Review');
    await visitor.sees('Write interval90s');
    await visitor.inspect('mirror-cloud-review');
    expect(await stored('cloud')).toBeUndefined();
  });
});
