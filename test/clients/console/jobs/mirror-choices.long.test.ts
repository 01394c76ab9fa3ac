import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import { field, refusedAt } from './form.ts';

describeWhere('the choices of a mirror in the console', chromiumMissing, () => {
  const stage = new Stage(1);

  test('a user chooses the variables and the scan interval of a mirror, and resets both', async () => {
    const { environments, mirrors } = stage.admin;
    const stored = async () => (await mirrors.list()).mirrors.map(({ variables, scanIntervalMs }) => [variables, scanIntervalMs]);
    await environments.create('shop', { variables: { PORT: '8080', KEY: { value: 'not-real', secret: true } } });
    await mirrors.create({
      name: 'files',
      scope: '/',
      target: { provider: 'file', format: 'json', directory: join(stage.site.folder, 'files') },
    });
    const visitor = await stage.person('/mirrors/files');
    await visitor.push('Change');
    await field(visitor, 'Variables').selectOption({ label: 'No secrets' });
    await field(visitor, 'Scan interval').fill('8d');
    await visitor.push('Review');
    await refusedAt(field(visitor, 'Scan interval'), /from 1s to 7d/);
    await field(visitor, 'Scan interval').fill('6h');
    await visitor.inspect('mirror-choices');
    await visitor.push('Review');
    await visitor.sees('only 1 plain variable');
    await visitor.push('Save');
    await visitor.sees('The mirror files was changed.');
    expect(await stored()).toEqual([['plain', 21_600_000]]);

    await visitor.visit('/mirrors/files?tab=definition');
    await visitor.sees('6 h');
    await visitor.push('Change');
    expect(await field(visitor, 'Scan interval').inputValue()).toBe('6h');
    await field(visitor, 'Variables').selectOption({ label: 'All' });
    await field(visitor, 'Scan interval').fill('');
    await visitor.push('Review');
    await visitor.push('Save');
    // The notice of the first change can still be visible.
    await visitor.page.getByRole('dialog').waitFor({ state: 'hidden' });
    expect(await stored()).toEqual([[undefined, undefined]]);
  });
});
