import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { Browser } from 'playwright-core';

import { loadExample } from '../../../apps/trial/src/example.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { LocalFederation } from '../../regions/federation.ts';
import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing, journeyMsMax, launchChromium } from './browser.ts';
import { Visitor } from './visitor.ts';

jest.setTimeout(journeyMsMax);

describeWhere('the console of a federation', chromiumMissing, () => {
  let federation: LocalFederation;
  let browser: Browser;
  let visitor: Visitor;
  const variablesAt = async (region: string, name: string) =>
    (await federation.client(region).environments.get(name)).environment.variables;

  beforeAll(async () => {
    const [port] = await freePorts(1);
    const env = { ENV_CLI_HTTP_LISTEN: `127.0.0.1:${port}` };
    federation = await LocalFederation.start({
      regions: ['eu', 'us', 'ap'],
      cluster: (region) => (region === 'ap' ? { env } : {}),
    });
    await loadExample(federation.client('eu'), { otherRegions: ['us', 'ap'] });
    browser = await launchChromium();
    visitor = await Visitor.open(browser, `http://127.0.0.1:${port}/`);
  });
  afterAll(() => Promise.all([federation.close(), browser.close()]));

  test.each([
    ['a copy', 'payments/'],
    ['no copy', 'identity/'],
  ])('an edit in a region with %s reaches the home', async (_kind, folder) => {
    await visitor.visit(`/environments/${folder}`);
    await visitor.edit('LOG_LEVEL', 'trace');
    await visitor.save();
    await visitor.sees('trace');
    expect(await variablesAt('eu', `${folder}dev`)).toContainEqual(expect.objectContaining({ value: 'trace' }));
    await visitor.push('Promote');
    await visitor.push(/^(Promote \d|Record)/);
    await visitor.sees(`Promoted ${folder}staging`);
    await visitor.visit(`/environments/${folder}?tab=checks`);
    await visitor.sees('0 findings in 3 environments');
    await visitor.visit(`/environments/${folder}dev?tab=checks`);
    await visitor.sees('No schema applies');
  });

  test('a copy shows the protection of an environment, names the home for requests, and keeps the edit', async () => {
    const home = federation.client('eu');
    // The placements of the example have not made its request outdated.
    expect((await home.requests.show(1)).request.state).toBe('waiting');
    await home.protections.put([{ scope: 'payments/prod', selfApproval: true }]);
    await visitor.visit('/environments/payments/prod');
    await visitor.sees('in the console of its home region eu');
    await visitor.edit('LOG_LEVEL', 'error');
    await visitor.push('Request approval');
    await visitor.sees('Submit the request in the console of the home region eu');
    await visitor.inspect('request-at-copy');
    expect(await visitor.button('Request approval').count()).toBe(1);
    await visitor.push('Discard all');
    await visitor.push('Discard');
    await visitor.visit('/requests/1');
    await visitor.sees('This is the region ap');
    await home.environments.set('payments/staging', { CACHE_TTL: '1s' }, { temporaryMs: 3_600_000 });
    await visitor.visit('/environments/payments/');
    await visitor.push('Promote');
    await visitor.sees('Only the region eu knows whether they are temporary: CACHE_TTL');
    await visitor.press('Escape');
    await home.protections.put([{ scope: 'identity/prod', selfApproval: true }]);
    await visitor.visit('/environments/identity/prod');
    await visitor.edit('LOG_LEVEL', 'error');
    await visitor.submit();
    await visitor.sees(/identity\/prod is protected.* its home region/);
    await visitor.push('Discard all');
    await visitor.push('Discard');
  });

  test('the console shows placements and a lost region, and takes a value of a conflict', async () => {
    await visitor.visit('/?tab=checks');
    await visitor.sees(/The check is incomplete .*payments\//);
    await visitor.visit('/regions?tab=placements');
    await visitor.page.getByRole('row', { name: 'identity/ At eu manual no limit none home copy' }).waitFor();
    await visitor.inspect('placements');
    federation.cut('us');
    await federation
      .client('ap')
      .environments.set('web/prod', { BANNER: 'New Year sale', MAINTENANCE: 'true', LOG_LEVEL: 'info' });
    await visitor.visit('/regions');
    await visitor.page.getByRole('figure').getByText('Lost').waitFor();
    await visitor.inspect('regions');
    await visitor.visit('/cluster');
    await visitor.page.getByRole('article', { name: 'us' }).waitFor();
    await visitor.inspect('cluster-regions');
    await federation.client('us').environments.set('web/prod', { BANNER: 'Winter sale', LOG_LEVEL: 'error' });
    federation.heal();
    await visitor.visit('/regions?tab=conflicts');
    await visitor.sees('BANNER');
    await visitor.inspect('conflicts');
    await visitor.push('Review');
    await visitor.reach(visitor.page.getByLabel('LOG_LEVEL'));
    await visitor.press('Space');
    await visitor.inspect('conflict');
    await visitor.push('Take 1 value');
    await visitor.sees('No conflicts in this region');
    await eventually('us has the value', async () =>
      (await variablesAt('us', 'web/prod')).some(({ value }) => value === 'New Year sale'),
    );
    expect(await variablesAt('us', 'web/prod')).toContainEqual(expect.objectContaining({ value: 'error' }));
    expect([...(await visitor.faults()), ...(await visitor.revealingCalls())]).toEqual([]);
  });
});
