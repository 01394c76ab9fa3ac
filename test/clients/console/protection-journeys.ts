import { expect, test } from '@jest/globals';

import { person } from '../../api/http/login-cluster.ts';
import { field, refusedAt } from './jobs/form.ts';
import type { Stage } from './stage.ts';

const [lea, leo] = ['corp:lea@example.com', 'corp:leo@example.com'];

export function protectionJourneys(stage: Stage): void {
  const protectionsOf = async (environment: string) =>
    (await stage.admin.protections.list({ environment }).pages().next()).value!.items;
  /** Returns the kinds of the active alarms, and clears them. */
  const takeAlarms = async (): Promise<string[]> => {
    const { alarms } = await stage.admin.cluster.alarms();
    await stage.admin.cluster.alarms(alarms);
    return alarms.map(({ kind }) => kind);
  };

  test('an administrator creates, changes and removes a protection, and sees each warning before', async () => {
    await stage.admin.environments.create('vault/prod', { variables: { POOL: '8' } });
    await stage.admin.access.change([
      { give: { subject: lea, role: 'developer', namespace: 'default', environments: 'vault/' } },
    ]);
    await takeAlarms();
    const visitor = await stage.person('/environments/vault/prod');
    await visitor.push('More actions');
    await visitor.page.getByRole('menuitem', { name: 'Protect' }).click();
    await visitor.fill('Environments or folders', 'vault/prod, vault/prd');
    await visitor.fill('Approvers', lea);
    await field(visitor, 'Approvals').selectOption('2');
    await visitor.push('Save protection');
    await visitor.sees('The name vault/prd is not in use yet');
    await visitor.sees('Without authors');
    await visitor.inspect('protection');
    await visitor.push('Confirm and save');
    await refusedAt(field(visitor, 'Approvers'), 'at least 2 principals');
    expect(await protectionsOf('vault/prod')).toEqual([]);
    await visitor.fill('Environments or folders', 'vault/');
    await visitor.fill('Approvers', `${lea}, ${leo}`);
    await visitor.fill('Authors', person);
    await visitor.fill('Exempt', 'rotator');
    await visitor.fill('Pipelines', 'service:default/vault/ci');
    await visitor.fill('Emergency', lea);
    await visitor.push('Save protection');
    await visitor.sees('and approve it alone');
    await visitor.push('Confirm and save');
    await visitor.page.getByRole('dialog', { name: 'The protection is saved, with warnings' }).getByText(leo).first().waitFor();
    await visitor.inspect('protection-problems');
    await visitor.press('Escape');
    await visitor.sees('Changes need an approval.');
    const created = {
      scope: 'vault/',
      approvals: 2,
      approvers: [lea, leo],
      authors: [person],
      exempt: ['rotator'],
      pipelines: ['service:default/vault/ci'],
      emergency: [lea],
    };
    expect([await protectionsOf('vault/prod'), await takeAlarms()]).toMatchObject([[created], []]);

    await visitor.visit('/environments/vault/?tab=access');
    await visitor.sees(`2 from ${lea}`);
    await visitor.inspect('protections');
    await visitor.push('Change the protection of vault/');
    await field(visitor, 'Approvals').selectOption('1');
    await visitor.fill('Approvers', lea);
    for (const label of ['Pipelines', 'Emergency']) await field(visitor, label).clear();
    await visitor.push('Save protection');
    await visitor.sees('the cluster raises an alarm');
    await visitor.push('Confirm and save');
    await visitor.sees(`1 from ${lea}`);
    expect([await protectionsOf('vault/prod'), await takeAlarms()]).toMatchObject([
      [{ ...created, approvals: 1, approvers: [lea], pipelines: [], emergency: [] }],
      ['protection-changed'],
    ]);

    await visitor.push('Change the protection of vault/');
    await stage.admin.protections.put([{ scope: 'vault/', approvers: [lea, leo] }]);
    await visitor.push('Save protection');
    await visitor.sees('was changed or removed meanwhile');
    await visitor.press('Escape');
    await visitor.push('Remove the protection of vault/');
    await visitor.push('Remove protection');
    await visitor.sees('No change needs an approval here.');
    expect(await protectionsOf('vault/prod')).toEqual([]);
  });

  test('an emergency write needs a reason, raises the alarm, and is offered only to those who may make it', async () => {
    const { environments, protections } = stage.admin;
    const { revision } = await environments.create('night/prod', { variables: { POOL: '8', TIMEOUT: '5s' } });
    await environments.create('night/stage', { variables: { LATER: '1' } });
    await protections.put([{ scope: 'night/', approvers: [lea], emergency: [leo] }]);
    await stage.admin.access.change([
      { give: { subject: leo, role: 'developer', namespace: 'default', environments: 'night/' } },
    ]);
    await takeAlarms();
    const maintainer = await stage.holder('maintainer', 'night/prod');
    await maintainer.edit('POOL', '9');
    await maintainer.button('Request approval').waitFor();

    const visitor = await stage.person('/environments/night/prod', leo);
    await visitor.edit('POOL', '64');
    await visitor.visit('/environments/night/stage');
    await visitor.edit('LATER', '2');
    await visitor.tick('Emergency write');
    await visitor.button('Enter a reason to save').waitFor();
    await visitor.fill('Reason', 'The pool is exhausted');
    await visitor.inspect('emergency');
    expect(await maintainer.page.getByRole('checkbox', { name: 'Emergency write' }).count()).toBe(0);
    await maintainer.visit('/environments/night/prod?tab=access');
    expect(await maintainer.button('Remove the protection of night/').getAttribute('aria-disabled')).toBe('true');
    await visitor.push('Save only this: night/prod');
    await visitor.sees('has raised an alarm');
    expect([await stage.stored('night/prod'), await takeAlarms()]).toMatchObject([{ POOL: '64' }, ['emergency-write']]);
    // The choice covers one write.
    await visitor.button('Request approval').waitFor();
    await visitor.push('Discard the change of LATER');

    const admin = await stage.person('/environments/night/prod?tab=history');
    await admin.sees('emergency: The pool is exhausted');
    await admin.push(`Restore all to here: revision ${revision}`);
    await admin.tick('Emergency write');
    await admin.push('Write without approval');
    await admin.sees('Rolled back night/prod.');
    expect([await stage.stored('night/prod'), await takeAlarms()]).toMatchObject([{ POOL: '8' }, ['emergency-write']]);
  });
}
