import { beforeAll, expect, test } from '@jest/globals';
import type { Locator } from 'playwright-core';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';

const key = `-----BEGIN KEY-----\n${`${'not-real'.repeat(8)}\n`.repeat(26)}-----END KEY-----\n`;

/** The pixels of an element that are outside of another one. */
async function overhangOf(inner: Locator, outer: Locator): Promise<number> {
  const [one, other] = [(await inner.boundingBox())!, (await outer.boundingBox())!];
  const ends = [one.x + one.width - other.x - other.width, one.y + one.height - other.y - other.height];
  return Math.floor(Math.max(0, other.x - one.x, other.y - one.y, ...ends));
}

describeWhere('the space for the variables in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  beforeAll(async () => {
    const filler = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`FEATURE_${at + 10}`, 'on']));
    const variables = {
      CART_TTL: '30d',
      DB_HOST: 'db.eu-central-1.internal.example.com',
      ...filler,
      TLS_KEY: { value: key, secret: true },
    };
    for (const name of ['base', 'dev', 'qa', 'staging', 'prod']) {
      const labels = { team: 'checkout', tier: '1' };
      await stage.admin.environments.create(`checkout/${name}`, { variables, labels, description: 'The cart and its payment' });
    }
  });

  test('at 1366×768, an edited value stays whole beside its badges, and the review collapses', async () => {
    const visitor = await stage.holder('developer', 'checkout/');
    const { page } = visitor;
    const [grid, cell] = [page.getByRole('grid'), page.locator('#active-cell')];
    await visitor.select('CART_TTL');
    await visitor.press('ArrowRight', 'ArrowRight', 'ArrowRight', 'ArrowRight');
    await visitor.edit('CART_TTL', '25d');
    await visitor.sees('1 pending change');
    await visitor.inspect('edited');
    expect(await overhangOf(cell, grid)).toBe(0);
    expect(await overhangOf(cell.locator('code.value'), cell.locator('.cell-value'))).toBe(0);
    expect(await overhangOf(cell.getByLabel('More'), cell)).toBe(0);
    const { width } = (await grid.boundingBox())!;
    await visitor.push('Collapse the review');
    await page.locator('[role=grid]:focus').waitFor();
    expect((await grid.boundingBox())!.width).toBeGreaterThan(width + 300);
    await visitor.edit('DB_HOST', 'db.eu-west-1.internal.example.com');
    await visitor.button('Review 2 pending changes').waitFor();
    await visitor.inspect('collapsed');
    await visitor.press('Control+s');
    await visitor.save();
    expect(await stage.stored('checkout/prod')).toMatchObject({ CART_TTL: '25d' });
  });

  test('a key that is revealed in the last row is not cut off by the footer', async () => {
    const visitor = await stage.holder('developer', 'checkout/');
    await visitor.select('CART_TTL');
    await visitor.press('End', 'r');
    await visitor.sees('Audited');
    const [overlay, grid] = [visitor.page.locator('.cell-overlay'), visitor.page.getByRole('grid')];
    expect([await overhangOf(overlay, grid), await overhangOf(overlay.getByText('Audited'), grid)]).toEqual([0, 0]);
    await visitor.inspect('last-row');
    await visitor.press('Escape');
  });

  test('on a phone, all above the table takes at most a quarter of the screen, in a folder and in an environment', async () => {
    const visitor = await stage.holder('maintainer', 'checkout/');
    for (const [name, title] of [
      ['checkout/', 'Compare'],
      ['checkout/staging', 'Variables'],
    ] as const) {
      await visitor.visit(`/environments/${name}`);
      await visitor.page.locator('.tabs').getByText(title).waitFor();
      await visitor.row('CART_TTL').waitFor();
      await visitor.inspect(`header-${title}`);
      await visitor.onPhone(async () => {
        const { y } = (await visitor.page.getByRole('grid').boundingBox())!;
        expect(y).toBeLessThanOrEqual(visitor.page.viewportSize()!.height / 4);
        expect(await overhangOf(visitor.button('Add variable'), visitor.page.locator('main'))).toBe(0);
      });
    }
  });

  test('on a phone, a folder shows the whole name of a variable, and its value in each environment below it', async () => {
    const name = 'NEXT_PUBLIC_SUPABASE_DATABASE_URL';
    for (const each of ['dev', 'staging', 'prod'])
      await stage.admin.environments.create(`site/${each}`, {
        variables: {
          [name]: `https://${each}.example.com`,
          SESSION_KEY: { value: `${each}-not-real`, secret: true },
          WORKERS: '4',
        },
      });
    const visitor = await stage.holder('developer', 'site/');
    const [row, grid] = [visitor.row(name), visitor.page.getByRole('grid')];
    await visitor.onPhone(async () => {
      await row.getByText('https://prod').waitFor();
      await visitor.inspect('folder');
      expect(await row.locator('.name .clipped').evaluate((part) => part.scrollWidth - part.clientWidth)).toBe(0);
      const values = await row.locator('code.value').all();
      expect(await Promise.all(values.map((value) => overhangOf(value, grid)))).toEqual([0, 0, 0]);
      expect(await overhangOf(row.getByRole('gridcell').last(), row)).toBe(0);
      const [box, next] = [(await row.boundingBox())!, (await visitor.row('SESSION_KEY').boundingBox())!];
      expect(next.y).toBe(box.y + box.height);
      await row.getByText('https://prod').dblclick();
      await visitor.page.keyboard.insertText('https://example.com');
      await visitor.inspect('folder-edit');
      await visitor.press('Enter');
    });
    expect((await visitor.page.getByLabel('Pending changes').locator('code.name').last().boundingBox())!.height).toBeLessThan(30);
    await visitor.save();
    expect(await stage.stored('site/prod')).toMatchObject({ [name]: 'https://example.com' });
  });

  test('on a phone, a protection and its requests do not push the table down', async () => {
    await stage.admin.protections.put([{ scope: 'checkout/qa', selfApproval: true }]);
    const visitor = await stage.holder('developer', 'checkout/qa');
    await visitor.sees('Changes need an approval');
    await visitor.edit('CART_TTL', '1d');
    await visitor.push('Request approval');
    const request = visitor.page.getByRole('group', { name: 'Protection and requests' }).getByRole('link');
    await request.waitFor();
    await visitor.onPhone(async () => {
      const { y } = (await visitor.page.getByRole('grid').boundingBox())!;
      expect(y).toBeLessThanOrEqual(visitor.page.viewportSize()!.height / 4);
      expect(await overhangOf(request, visitor.page.locator('main'))).toBe(0);
    });
  });
});
