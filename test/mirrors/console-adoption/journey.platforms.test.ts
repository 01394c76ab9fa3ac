import { join } from 'node:path';

import type { CloudAdoption } from '@env-cli/client';
import { adoptionNoteOf } from '@env-cli/adoption';
import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { chromiumMissing } from '../../clients/console/browser.ts';
import { field } from '../../clients/console/jobs/form.ts';
import { secretMark, type Visitor } from '../../clients/console/visitor.ts';
import { person } from '../../api/http/login-cluster.ts';
import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { describeWhere } from '../../support/capability.ts';
import { AdoptionStage, rowsOf } from './adoption-stage.ts';

const moto = emulatorOrSkip('moto');

(moto === null ? describe.skip : describe)('with Parameter Store (moto)', () =>
  describeWhere('the console of a follower', chromiumMissing, () => {
    const scene = new AdoptionStage(moto!, 2, 'all');
    const { stage } = scene;

    /** Compares the tables of the console with a dry run of the command, which it returns. */
    async function expectPlanOfCommand(visitor: Visitor, flags: string, exitCode: number): Promise<CloudAdoption> {
      const place = '--aws-ssm --high-throughput --target-prefix /team1/ --into team1/ --exclude /team1/shop/OLD';
      const plan = JSON.parse(await scene.cli(`cloud adopt team1 ${place} --dry-run -o json${flags}`, exitCode)) as CloudAdoption;
      expect(await rowsOf(visitor, 'Environments')).toEqual(
        plan.environments.map((each) => [
          each.environment,
          each.storedName,
          `${each.adoptedCount + each.ownedCount}`,
          adoptionNoteOf(each),
        ]),
      );
      expect(await rowsOf(visitor, 'Left alone')).toEqual(plan.skipped.map(({ key, reason }) => [key, reason]));
      return plan;
    }

    test('the console shows the plan of the command line, adopts a store and further objects, and leaves it as it was', async () => {
      await stage.admin.cluster.transferLeader(2);
      await scene.seed(
        'shop/PORT',
        'shop/KEY',
        'shop/OLD',
        'shop/2fa',
        'shop/QUEUE',
        'Billing/ApiKey',
        'Mail/A',
        'mail/B',
        'region',
      );
      await scene.store.tagParameter('/team1/shop/QUEUE', 'aws:cloudformation:stack-name', 'queues');
      await scene.cli('create team1/shop PORT=81 OWN=1');
      await scene.cli(`mirror create files --prefix team1/shop --yes --file ${join(stage.site.folder, 'files')}`);
      const before = await scene.objects();

      const visitor = await scene.begin();
      await field(visitor, 'Leave out').fill('/team1/shop/OLD');
      await visitor.inspect('adopt-form');
      await visitor.push('Show the plan');
      await visitor.sees('Solve these problems');
      await visitor.inspect('adopt-problems');
      const refused = await expectPlanOfCommand(visitor, '', 1);
      const problems = await visitor.page.getByRole('dialog').getByRole('alert').locator('p').allTextContents();
      expect(problems.map((each) => each.split('. ')[0])).toEqual(refused.problems.map((each) => each.split('. ')[0]));
      expect(problems).toEqual([
        'team1/shop: the cluster has other values for PORT. To take those of the store, add the option “Overwrite in the cluster”.',
        'team1/shop: only the cluster has OWN. To write them to the store, add the option “Add variables to the store”. To keep them apart, use another “Folder in the cluster”.',
      ]);

      await visitor.tick('Overwrite in the cluster');
      await visitor.tick('Add variables to the store');
      await visitor.push('Show the plan');
      await visitor.sees('will adopt 3 objects in 2 environments, and leave 6 objects alone');
      await visitor.sees(`aws-ssm · ${scene.account.account} · eu-west-1 · /team1/`);
      await visitor.inspect('adopt-plan');
      const plan = await expectPlanOfCommand(visitor, ' --overwrite --merge', 0);
      expect(plan.environments[1]).toMatchObject({ createdCount: 1, replacedVariables: ['PORT'], otherMirrors: ['files'] });
      expect(new Set(plan.skipped.map(({ reason }) => reason.split(' ', 2).join(' ')))).toEqual(
        new Set(['collides: Mail', 'collides: mail', 'has no', 'is excluded', 'is managed']),
      );
      expect([scene.account.proxy.writes(), await scene.mirror()]).toEqual([[], undefined]);

      await visitor.push('Adopt');
      await visitor.sees('has adopted 3 objects in 2 environments, and left 6 objects alone');
      await visitor.inspect('adopt-result');
      const { prefix, selector, target, drift, adoption } = plan.mirror;
      expect(await scene.mirror()).toMatchObject({ prefix, selector, target, drift, adoption, owner: person });
      expect(await stage.stored('team1/shop')).toEqual({
        KEY: `secret:${secretMark}`,
        OWN: expect.stringMatching(/1$/),
        PORT: expect.stringContaining(secretMark),
      });
      expect(JSON.stringify((await scene.objects())['/team1/Billing/ApiKey'])).toContain('env-cli');
      await until(async () => /Clouds\/Adopt/.test(await scene.cli(`audit search --who ${person} -o json`)), 60_000);

      await scene.seed('New/KEY');
      const added = await scene.objects();
      await visitor.page.getByRole('dialog').getByRole('link', { name: 'team1' }).click();
      await visitor.push('Adopt');
      await field(visitor, 'Leave out').fill('/team1/shop/OLD');
      await visitor.tick('Adopt managed');
      await visitor.inspect('adopt-again');
      await visitor.push('Show the plan');
      await visitor.sees('3 already adopted');
      await visitor.push('Adopt');
      await visitor.sees('has adopted 6 objects in 3 environments');
      expect(await scene.mirror()).toMatchObject({ adoption: { managed: true, spellings: ['Billing', 'New'] } });
      await visitor.press('Escape');
      await visitor.push('Adopt');
      await field(visitor, 'Leave out').fill('/team1/shop/OLD');
      await visitor.push('Show the plan');
      await visitor.sees('No new object can be adopted');
      await visitor.press('Escape');

      await visitor.push('Delete');
      await visitor.sees('6 to release');
      await visitor.sees('0 to delete');
      await visitor.push('Delete mirror');
      await until(async () => (await scene.mirror()) === undefined, 60_000);
      expect(await scene.objects()).toEqual({
        ...before,
        '/team1/New/KEY': added['/team1/New/KEY'],
        '/team1/shop/OWN': expect.objectContaining({ Value: '1', TagList: [] }),
      });
      expect(await visitor.revealingCalls()).toEqual([]);
    });
  }),
);
