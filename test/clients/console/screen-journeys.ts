import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { loadExample } from '../../../apps/trial/src/example.ts';
import type { Stage } from './stage.ts';

/** The main screens with the example data. */
export function screenJourneys(stage: Stage): void {
  const foreignFile = (): string => join(stage.site.folder, 'reports/ledger/prod.env');
  beforeAll(async () => {
    const directory = stage.site.folder;
    await loadExample(stage.admin, { mirrorDirectory: join(directory, 'prod') });
    mkdirSync(join(foreignFile(), '..'), { recursive: true, mode: 0o700 });
    writeFileSync(foreignFile(), 'OWNER=another program\n');
    for (const [name, prefix] of Object.entries({ reports: 'ledger/', hosts: 'payments/' })) {
      await stage.admin.mirrors.create({
        name,
        prefix,
        target: { provider: 'file', format: 'dotenv', directory: join(directory, name) },
      });
    }
  });

  test('a user finds environments by name and by variable, and compares them', async () => {
    const visitor = await stage.person('/');
    await visitor.sees('Folders');
    await visitor.inspect('environments');
    await visitor.press('Control+k', 'p', 'a');
    await visitor.page.getByRole('option', { name: 'payments/', exact: true, selected: true }).waitFor();
    await visitor.press('Tab');
    await visitor.sees('payments/staging');
    await visitor.inspect('palette');
    await visitor.press('Enter');
    await visitor.row('JWT_SIGNING_KEY').getByText('same as staging').waitFor();
    await visitor.select('DB_PASSWORD');
    await visitor.press('ArrowRight', 'ArrowRight');
    await visitor.inspect('matrix');
    await visitor.push('Missing 2');
    expect(await visitor.page.getByRole('rowheader').allTextContents()).toEqual(['FRAUD_MODEL', 'REFUND_WINDOW']);
    await visitor.press('Control+k');
    await visitor.page.keyboard.type('DB_URL\n');
    await visitor.sees('13 matches');
    await visitor.inspect('search');
    await visitor.fill('With labels', 'team in (');
    await visitor.press('Enter');
    await visitor.sees('INVALID_FIELD');
    expect(await visitor.button('Retry').count()).toBe(0);
    await visitor.inspect('error');
    expect(await visitor.revealingCalls()).toEqual([]);
  });

  test('a change of a base shows its violation and its dependents before the save, and a template explains its parts', async () => {
    const visitor = await stage.holder('developer', 'checkout/');
    await visitor.edit('DB_POOL_SIZE', '500');
    await visitor.page.getByRole('listitem', { name: 'DB_POOL_SIZE' }).getByText('at most 100').waitFor();
    await visitor.edit('DB_POOL_SIZE', '12');
    await visitor.sees('Also changes 2 dependents');
    await visitor.inspect('dependents');
    await visitor.save();
    await visitor.row('DB_POOL_SIZE').getByRole('gridcell', { name: '12 from base' }).nth(1).waitFor();
    await visitor.select('DB_URL');
    await visitor.press('ArrowRight', 'ArrowRight', 'ArrowRight', 'e');
    await visitor.page.getByRole('row', { name: 'DB_HOST checkout/prod overrides checkout/base' }).waitFor();
    await visitor.inspect('explain');
    expect(await visitor.revealingCalls()).toEqual([]);
  });

  test('an operator sees a failed delivery beside the members, and retries it', async () => {
    const visitor = await stage.person('/cluster');
    await visitor.page.getByRole('article', { name: 'reports' }).getByText('ledger/prod').first().waitFor();
    await visitor.sees('Member 3');
    for (const text of [process.versions.node, process.versions.openssl])
      await visitor.page.getByRole('article', { name: 'Member 1' }).getByText(text, { exact: true }).waitFor();
    await visitor.inspect('cluster');
    await visitor.visit('/mirrors');
    await visitor.sees('ledger/prod');
    await visitor.inspect('mirrors');
    await visitor.visit('/mirrors/reports');
    await visitor.sees('ledger/staging');
    await visitor.inspect('mirror');
    await visitor.push('Plan');
    await visitor.sees('Nothing was written');
    await visitor.inspect('plan');
    await visitor.press('Escape');
    await visitor.push('Pause');
    await visitor.push('Resume');
    await visitor.button('Pause').waitFor();
    await visitor.page.route('**/Retry', (route) => {
      rmSync(foreignFile());
      return route.continue();
    });
    await visitor.push('Retry');
    await visitor.page.getByRole('row', { name: 'ledger/prod Delivered' }).waitFor();
    expect((await stage.admin.mirrors.wait()).behind).toEqual([]);
  });
}
