import { expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import { field, refusedAt } from './form.ts';

const lines = 'HOST=db\nPASSWORD=not-real\nAPI=https://${HOST}/api\nURL=pg://${HOST}/shop\n';
const files = { '.env': lines, '.env.staging': lines, '.env.prod': lines };

describeWhere('the import of several files in the console', chromiumMissing, () => {
  const stage = new Stage(1);

  test('an import of three files names its references once, and shows the secret marks without scrolling', async () => {
    const visitor = await stage.holder('developer', 'shop/');
    await visitor.button('Import').first().waitFor();
    await visitor.drop(files);
    await visitor.sees('stay text in API, URL.');
    expect(await visitor.page.getByRole('dialog').locator('.callout').count()).toBe(0);
    const marks = (await visitor.page.getByRole('group', { name: 'Secrets' }).boundingBox())!;
    expect(marks.y + marks.height).toBeLessThanOrEqual((await visitor.page.locator('.dialog-foot').boundingBox())!.y);
  });

  test('an import shows a wrong name of an environment at the field of its file', async () => {
    const visitor = await stage.person('/environments/shop/');
    await visitor.drop(files);
    await visitor.sees('Secrets: 1 of 4 names');
    const second = field(visitor, 'Into the environment').nth(1);
    for (const [name, refusal] of [
      ['Shop Staging', 'Must be segments of'],
      ['shop/', 'Add a name after the slash.'],
      ['shop/dev', 'Choose a different environment'],
    ] as const) {
      await second.fill(name);
      await visitor.push('Review changes');
      await refusedAt(second, refusal);
      expect(await visitor.page.getByRole('dialog').getByRole('alert').count()).toBe(1);
    }
  });

  test('an import that cannot link a reference names the choice that can replace it', async () => {
    const visitor = await stage.holder('developer', 'shop/');
    await visitor.sees('Drop a .env file');
    await visitor.drop({ '.env': `${lines}BIND=\${PORT:-80}\n` });
    await field(visitor, 'References').selectOption('templates');
    expect(await visitor.page.getByRole('dialog').getByRole('alert').textContent()).toContain('use “Replace them” under');
  });
});
