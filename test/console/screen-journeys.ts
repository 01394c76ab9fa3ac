import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { loadExample } from '../../apps/server/src/subcommands/trial/example.ts';
import { isFullRun } from '../support/full-run.ts';
import type { Stage } from './stage.ts';

/** Each screen with the example data. */
export function screenJourneys(stage: Stage): void {
  const foreignFile = (): string => join(stage.site.cluster.directory, 'reports/ledger/prod.env');
  beforeAll(async () => {
    const { directory } = stage.site.cluster;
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
    await visitor.page.getByRole('option', { name: 'payments/', selected: true }).waitFor();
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

  if (isFullRun)
    test('pending changes appear with their kind in the dark theme, and stay across screens', async () => {
      const visitor = await stage.person('/environments/payments/prod');
      await visitor.edit('DB_POOL_SIZE', '96');
      await stage.admin.environments.set('payments/prod', { DB_POOL_SIZE: '80' }, { reason: 'Black Friday load' });
      await visitor.edit('STRIPE_KEY', 'demo-next-not-real\n');
      await visitor.select('HTTP_PROXY');
      await visitor.press('Delete');
      await visitor.push('Add variable');
      await visitor.fill('Name', 'FRAUD_MODEL');
      await visitor.fill('Value', 'v4');
      await visitor.press('Tab', 'Space');
      await visitor.inspect('variable');
      await visitor.press('Control+Enter');
      await visitor.sees('Black Friday load');
      await visitor.select('DB_PASSWORD');
      await visitor.press('r');
      await visitor.sees('Audited');
      await visitor.inspect('editor');
      await visitor.page.emulateMedia({ colorScheme: 'dark' });
      await visitor.press('Escape', 'm');
      await visitor.inspect('menu');
      await visitor.press('Escape');
      await visitor.visit('/');
      await visitor.onPhone(async () => {
        await visitor.push('Review 4 pending changes');
        expect(await visitor.page.locator('.change-head .tag').allTextContents()).toEqual([
          'Conflict',
          'Changed',
          'Deleted',
          'Added',
        ]);
        await visitor.inspect('review');
      });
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

  if (isFullRun)
    test('an administrator grants the right that a denial lacks, checks it, and revokes it', async () => {
      const viewer = await stage.holder('viewer', 'checkout/');
      await viewer.sees('not compared');
      expect(await viewer.page.locator('.tree a').allTextContents()).toEqual(['checkout', 'base', 'dev', 'staging', 'prod']);
      await viewer.visit('/audit');
      await viewer.sees('You need the right audit.');
      await viewer.inspect('no-right');
      await viewer.visit('/environments/checkout/?columns=search/dev');
      await viewer.sees('ACCESS_DENIED');
      const admin = await stage.person('/access?tab=denials');
      await admin.sees('search/dev');
      await admin.inspect('denials');
      await admin.push('Grant viewer');
      await admin.inspect('grant');
      await admin.push('Grant');
      await viewer.sees('INDEX_URL');
      await admin.visit('/access?tab=check');
      await admin.push('Check');
      await admin.sees('has the role admin');
      await admin.inspect('check');
      await admin.visit('/access');
      await admin.sees('search/dev');
      await admin.inspect('grants');
      await admin.push(/^Revoke .* search\/dev/);
      await admin.push('Revoke');
      await viewer.sees('ACCESS_DENIED');
    });

  if (isFullRun)
    test('the remaining screens show their data', async () => {
      const visitor = await stage.person('/');
      const screens = {
        history: ['/environments/payments/prod?tab=history', 'Rotate the database password'],
        deliveries: ['/environments/payments/prod?tab=mirrors', 'Delivered'],
        use: ['/environments/payments/prod?tab=use', 'env-cli run payments/prod -- npm start'],
        definition: ['/mirrors/prod-json?tab=definition', /tier=1.*Formatjson/],
        tokens: ['/access?tab=tokens', 'New token'],
        audit: ['/audit', 'Mirrors/Create'],
      } as const;
      for (const [name, [route, content]] of Object.entries(screens)) {
        await visitor.visit(route);
        await visitor.sees(content);
        await visitor.inspect(name);
      }
      await visitor.press('?');
      await visitor.inspect('keys');
      expect(await visitor.revealingCalls()).toEqual([]);
    });
}
