import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Browser } from 'playwright-core';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { chromiumMissing, launchChromium } from '../../clients/console/browser.ts';
import { field, refusedAt } from '../../clients/console/jobs/form.ts';
import { Visitor } from '../../clients/console/visitor.ts';
import { LocalFederation } from '../../regions/federation.ts';
import { emulatorOrSkip, RunningEmulator } from '../../support/aws-emulators.ts';
import { EmulatedStore } from '../../support/aws-store.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(600_000);
const moto = emulatorOrSkip('moto');
const regions = ['eu', 'us'];

(moto === null ? describe.skip : describe)('with Parameter Store (moto)', () =>
  describeWhere('an adoption in the consoles of two regions', chromiumMissing, () => {
    let aws: RunningEmulator;
    let federation: LocalFederation;
    let browser: Browser;
    let ports: readonly number[];
    const addressOf = (region: string): string => `127.0.0.1:${ports[regions.indexOf(region)]}`;

    beforeAll(async () => {
      [aws, browser] = await Promise.all([RunningEmulator.start(moto!), launchChromium()]);
      ports = await freePorts(regions.length);
      federation = await LocalFederation.start({
        regions,
        cluster: (region) => ({
          env: { ...aws.clientEnv, AWS_EC2_METADATA_DISABLED: 'true', ENV_CLI_HTTP_LISTEN: addressOf(region) },
        }),
      });
      await federation.client('eu').regions.setPlacement('team/');
      await federation.settled('team/', 'eu');
    });
    afterAll(async () => {
      await Promise.all([browser.close(), federation.close()]);
      await aws.stop();
    });

    async function begin(region: string): Promise<Visitor> {
      const visitor = await Visitor.open(browser, `http://${addressOf(region)}/ui/mirrors`, { appearances: 'light' });
      await visitor.push('Adopt a store');
      const place = { 'Name of the mirror': 'm', 'Account ID': aws.account, Region: 'eu-west-1', Prefix: '/acme/' };
      for (const [label, value] of Object.entries(place)) await field(visitor, label).fill(value);
      await visitor.page.getByText('Conflicts and other choices').click();
      await visitor.tick('Follow the home');
      return visitor;
    }

    test('only the home imports, and the next home writes the adopted parameter', async () => {
      const store = new EmulatedStore(aws);
      await store.putParameter('/acme/App/KEY', 'first', 'String');
      const home = await begin('eu');
      await home.push('Show the plan');
      await refusedAt(field(home, 'Folder in the cluster'), 'the prefix of a placement');
      await home.inspect('adopt-unplaced');
      const other = await begin('us');
      for (const [visitor, result] of [
        [home, 'has adopted 1 object'],
        [other, 'Nothing was imported, because this region is not their home'],
      ] as const) {
        await field(visitor, 'Folder in the cluster').fill('team/');
        await visitor.push('Show the plan');
        await visitor.push('Adopt');
        await visitor.sees(result);
        await visitor.sees('Repeat the adoption in each region');
        expect(await visitor.faults()).toEqual([]);
      }
      await federation.client('eu').regions.movePlacement('team/', 'us');
      const set = ['set', 'team/app', 'KEY=second', '--wait', 'mirrored', '--timeout', '2m'];
      expect(await run([...set, '-e', federation.cluster('us').addresses])).toMatchObject({ exitCode: 0 });
      expect(await store.inspect('/acme')).toMatchObject({ '/acme/App/KEY': { Value: 'second' } });
    });
  }),
);
