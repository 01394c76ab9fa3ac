import { join } from 'node:path';

import type { CloudOverview } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { chromiumMissing } from '../clients/console/browser.ts';
import { Stage } from '../clients/console/stage.ts';
import type { Visitor } from '../clients/console/visitor.ts';
import { DemoClouds } from '../manual/demo/clouds.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { azureError } from '../support/azure/fake-http.ts';
import { describeWhere } from '../support/capability.ts';

const waitMsMax = 120_000;

const rowOf = (visitor: Visitor, name: string) =>
  visitor.page.getByRole('row').filter({ has: visitor.page.getByRole('link', { name, exact: true }) });

// The tests share one cluster, and each continues with the state of the one before.
(emulatorOrSkip('moto') === null ? describe.skip : describe)('with three imitated clouds', () =>
  describeWhere('the overview of all mirrors', chromiumMissing, () => {
    let clouds: DemoClouds;
    const stage = new Stage(2, 'all', async () => {
      clouds = await DemoClouds.start(() => undefined);
      return { env: clouds.env, flags: clouds.flags };
    });
    afterAll(() => clouds.close());

    const cli = (line: string, user = stage.site.admin) => user.attempt(line);
    const overview = async (user = stage.site.admin) =>
      JSON.parse((await cli('cloud list -o json', user)).stdout) as CloudOverview;
    const drifts = async () => (await overview()).mirrors.map(({ lastDrift }) => lastDrift.kind);
    const succeeds = (line: string) => stage.site.admin.run(line);
    const userWith = (role: 'viewer' | 'maintainer', scope: string) =>
      stage.site.addService(`${scope}${role}`, `${role} ${scope}`);

    beforeAll(async () => {
      const secret = { value: 'not-real', secret: true };
      const plain = { LOG_LEVEL: 'info', PORT: '8080', REGION: 'eu' };
      const variables = {
        API_KEY: secret,
        DB_PASSWORD: secret,
        ...Object.fromEntries(Object.entries(plain).map(([name, value]) => [name, { value, secret: false }])),
      };
      for (const name of ['shop/dev', 'shop/staging', 'shop/prod', 'search/prod'])
        await stage.admin.environments.create(name, { variables });
      await succeeds('mirror create aws --prefix shop/ --aws-secrets-manager');
      await succeeds('mirror create azure --prefix shop/ --azure-key-vault --vault shop-eu');
      await succeeds('mirror create google --prefix shop/ --gcp-secret-manager');
      await succeeds('mirror create params --prefix search/ --aws-ssm --region us-east-1 --tier advanced');
      await succeeds('mirror wait');
    });

    test('the last drift is unknown before the first scan, and then none or the time of the repair', async () => {
      expect(await drifts()).toEqual(['unknown', 'unknown', 'unknown', 'unknown']);
      await clouds.change('google', 'env-cli-shop-prod--PORT', '1');
      await succeeds('cloud sync push');
      expect(await drifts()).toEqual(['none', 'none', 'found', 'none']);
    });

    test('the command line and the console show the same places, objects, costs and total, with the lines and the advice', async () => {
      await succeeds('cloud cost');
      const { mirrors, totalUsd, complete } = await overview();
      const account = clouds.aws!.account;
      expect(mirrors.map((each) => [each.vendor, each.account, each.region, each.objectCount, each.state])).toEqual([
        ['AWS', account, 'eu-west-1', 15, 'delivered'],
        ['Azure', 'shop-eu', null, 15, 'delivered'],
        ['Google', 'test-project', 'global', 15, 'delivered'],
        ['AWS', account, 'us-east-1', 5, 'delivered'],
      ]);
      expect(complete).toBe(true);
      expect(totalUsd).toBeCloseTo(mirrors.reduce((sum, { monthlyCostUsd }) => sum + monthlyCostUsd!, 0));
      const { stdout, stderr } = await cli('cloud list');
      expect(stdout.split('\n').filter(({ length }) => length > 100)).toEqual([]);
      expect(stderr).toContain('local imitations');

      const visitor = await stage.person('/mirrors');
      await visitor.sees('These stores are local imitations.');
      await visitor.sees('4 of 4 delivered');
      await visitor.sees(`Total monthly cost$${totalUsd!.toFixed(2)}`);
      for (const each of mirrors) {
        expect(await rowOf(visitor, each.name).getByRole('cell').allTextContents()).toEqual([
          expect.stringContaining(each.name),
          `${each.vendor} ${each.service}`,
          each.account,
          each.region ?? '–',
          `${each.objectCount}`,
          'Delivered',
          expect.stringMatching(each.lastDrift.kind === 'none' ? /^None since / : /just now|ago$/),
          `$${each.monthlyCostUsd!.toFixed(2)}`,
          '',
        ]);
      }
      await visitor.inspect('clouds');

      await rowOf(visitor, 'aws').getByRole('link', { name: '$' }).click();
      await visitor.page.getByRole('row', { name: /secret 15 \w+ \$0\.40 each \d{4}-\d\d-\d\d \$6\.00/ }).waitFor();
      const [advice] = (await stage.admin.clouds.costs()).stores[0]!.advice;
      expect(advice).toMatchObject({ programsMustChange: true });
      const piece = visitor.page.locator('details').first();
      await visitor.reach(piece.locator('summary'));
      await visitor.press('Enter');
      expect(await piece.locator('summary').textContent()).toMatch(
        new RegExp(`^Save \\$${advice!.savingUsd.toFixed(2)} .*Programs must change$`),
      );
      const copied: string[] = [];
      for (const command of await piece.locator('.command').all()) {
        await command.getByRole('button').click();
        await command.getByRole('button', { name: 'Copied' }).waitFor();
        copied.push(await visitor.page.evaluate<string>('navigator.clipboard.readText()'));
      }
      const { commands, commandsBeforeChange } = advice!;
      expect(copied.map((text) => text.split(' &&\n'))).toEqual([
        commands.slice(0, commandsBeforeChange),
        commands.slice(commandsBeforeChange),
      ]);
      await piece.locator('summary').focus();
      await visitor.inspect('clouds-cost');
    });

    test('the costs of a new leader are provisional, until the proposed command has listed the stores', async () => {
      const { totalUsd } = await overview();
      // The leader does not list the store of a paused mirror by itself.
      await succeeds('mirror pause google');
      await stage.admin.cluster.transferLeader();
      await until(async () => (await overview()).complete, waitMsMax);
      const { stdout, stderr } = await cli('cloud list');
      expect(stdout).toMatch(/^google .* ~\d\.\d\d$[^]*^total +~\d\.\d\d$/m);
      const visitor = await stage.person('/mirrors');
      await visitor.sees(/Total monthly costAbout \$\d\.\d\duntil the leader has listed all stores/);
      await visitor.sees(/Possible savingAt least \$\d/);
      await visitor.inspect('clouds-provisional');
      await rowOf(visitor, 'google').getByRole('link', { name: 'About $' }).click();
      await visitor.sees('The cost and the advice are provisional');
      await visitor.inspect('clouds-cost-provisional');

      await succeeds(/provisional .* run 'env-cli (.*)'/.exec(stderr)![1]!);
      expect((await overview()).mirrors.map(({ costState }) => costState)).toEqual(Array(4).fill('known'));
      await succeeds('mirror resume google');
      await succeeds('mirror wait');
      expect((await overview()).totalUsd).toBeCloseTo(totalUsd!);
    });

    test('a new leader does not claim that there was no drift', async () => {
      await stage.admin.cluster.transferLeader();
      expect(await drifts()).toEqual(['unknown', 'unknown', 'unknown', 'unknown']);
      const visitor = await stage.person('/mirrors');
      await visitor.sees('4 of 4 delivered');
      expect(await visitor.page.locator('[data-title="Last drift"]').allTextContents()).toEqual(Array(4).fill('Unknown'));
    });

    test('a failing store shows its error, and hides no other mirror', async () => {
      clouds.azure.fate = () => azureError(403, 'Forbidden', 'Caller is not authorized', 'ForbiddenByRbac');
      // The new leader compares all three environments at some later time. They all change here, so that comparison adds no failure.
      for (const name of ['shop/dev', 'shop/staging', 'shop/prod'])
        await stage.admin.environments.set(name, { PORT: { value: '443', secret: false } });
      await stage.admin.mirrors.wait({ names: ['aws', 'google'], timeoutMs: waitMsMax });
      await until(async () => (await overview()).mirrors[1]!.failedCount === 3, waitMsMax);
      const { exitCode, stdout, stderr } = await cli('cloud list');
      expect(exitCode).toBe(0);
      expect(stdout).toMatch(/^aws .* delivered .*\nazure .* 3 failed .*\ngoogle .* delivered /m);
      expect((await cli('mirror list')).stdout).toMatch(/^azure .* 3 failed$/m);
      expect(stderr).toMatch(/^Mirror azure: shop\/prod: .*ForbiddenByRbac/m);
      await succeeds(/run 'env-cli (mirror status .*)'/.exec(stderr)![1]!);

      const visitor = await stage.person('/mirrors');
      await visitor.sees('1 mirror needs attention');
      await visitor.sees('3 of 4 delivered');
      await visitor.page.getByRole('row').nth(2).getByText('ForbiddenByRbac').first().waitFor();
      await visitor.inspect('clouds-failing');
    });

    test('a user with few rights sees vendors, regions and states, and unknown instead of a cost', async () => {
      const shopViewer = await userWith('viewer', 'shop/');
      const viewed = await cli('cloud list', shopViewer);
      expect(viewed.exitCode).toBe(0);
      expect(viewed.stdout).toMatch(
        /^aws +AWS +hidden +eu-west-1 +unknown +delivered .* unknown\nazure .* 3 failed [^]*^total +unknown$/m,
      );
      expect(viewed.stdout).not.toContain('params');
      expect(viewed.stderr).toContain('objects and cost of a mirror, you need the right "mirror"');
      expect(viewed.stderr).not.toContain('ForbiddenByRbac');

      await stage.admin.access.change([
        { give: { subject: 'service:default/search/maintainer', role: 'viewer', namespace: 'default', environments: 'shop/' } },
      ]);
      const searchMaintainer = await userWith('maintainer', 'search/');
      const partly = await overview(searchMaintainer);
      expect(partly.mirrors.map(({ monthlyCostUsd }) => monthlyCostUsd)).toEqual([null, null, null, partly.totalUsd]);
      expect([partly.complete, partly.mirrors[0]!.problems]).toEqual([false, []]);
      expect((await cli('cloud list', searchMaintainer)).stdout).toMatch(/^total +>= 0\.\d\d$/m);

      const visitor = await stage.holder('viewer', 'shop/');
      await visitor.visit('/mirrors');
      await visitor.sees('Total monthly costUnknownCosts need the “mirror” right.');
      await visitor.page.getByRole('row', { name: /^aws .* Hidden eu-west-1 Unknown Delivered/ }).waitFor();
      await visitor.inspect('clouds-viewer');

      const maintainer = await stage.holder('maintainer', 'search/');
      await maintainer.visit('/mirrors');
      await maintainer.sees(/At least \$0\.\d\dIncomplete: 3 costs are unknown/);
      await maintainer.page.locator('tr.notes').first().waitFor();
      expect(await maintainer.page.locator('tr.notes').count()).toBe(1);
    });

    test('a user who can read only a part of a mirror does not learn the time of its drift', async () => {
      await clouds.change('google', 'env-cli-shop-dev--PORT', '1');
      await succeeds('cloud sync push --mirrors google');
      expect((await drifts())[2]).toBe('found');
      expect((await overview(await userWith('viewer', 'shop/eu/'))).mirrors[2]).toMatchObject({
        name: 'google',
        lastDrift: { kind: 'unknown' },
      });
    });

    test('among 50 mirrors, the failing one comes first, a filter finds another, and its menu pauses it', async () => {
      for (let at = 10; at < 56; at++) {
        const target = {
          provider: 'file',
          format: 'json',
          directory: join(stage.site.folder, `files-${at}`),
        } as const;
        await stage.admin.mirrors.create({ name: `files-${at}`, prefix: 'search/', target });
      }
      expect((await overview()).mirrors.filter(({ state }) => state !== 'unknown')).toHaveLength(50);
      const visitor = await stage.person('/mirrors');
      await visitor.sees('49 of 50 delivered');
      expect(await visitor.page.getByRole('row').nth(1).textContent()).toMatch(/^azure /);
      await visitor.inspect('clouds-many');
      await visitor.fill('Filter mirrors', 'aws us-east');
      await visitor.page.getByRole('row').nth(2).waitFor({ state: 'detached' });
      await visitor.push('Actions for params');
      await visitor.page.getByRole('menuitem', { name: 'Pause' }).press('Enter');
      await rowOf(visitor, 'params').getByText('Paused').waitFor();
    });
  }),
);
