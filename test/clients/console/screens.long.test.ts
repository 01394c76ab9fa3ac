import { expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { failureJourneys } from './failure-journeys.ts';
import { screenJourneys } from './screen-journeys.ts';
import { Stage } from './stage.ts';

// This suite repeats the journeys of console.system.test.ts, to check their screens in the dark theme and on a phone too.
describeWhere('the screens of the console', chromiumMissing, () => {
  const stage = new Stage();
  screenJourneys(stage);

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

  test('an administrator grants the right that a denial lacks, checks it, and revokes it', async () => {
    const viewer = await stage.holder('viewer', 'checkout/');
    await viewer.sees('not compared');
    expect(await viewer.page.locator('.tree a').allTextContents()).toEqual(['checkout', 'base', 'dev', 'staging', 'prod']);
    await viewer.visit('/audit');
    await viewer.sees('You need the “audit” right.');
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

  // These end with a cluster that has no leader.
  failureJourneys(stage);
});
