import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { person } from '../../api/http/login-cluster.ts';
import type { Stage } from './stage.ts';

const dev = 'corp:dev@example.com';
const secret = (value: string) => ({ value: `${value}-not-real`, secret: true });

export function reviewJourneys(stage: Stage): void {
  const lastRequest = async (scope: string): Promise<number> =>
    (await stage.admin.requests.list({ scope }).pages().next()).value!.items.at(-1)!.number;

  test('each row that a request changes links to its review, which shows all variables and breaks no name', async () => {
    const { environments, protections } = stage.admin;
    const long = 'NEXT_PUBLIC_SUPABASE_SERVICE_ROLE_ID';
    const names = [...Array.from({ length: 24 }, (_, at) => `FLAG_${at + 10}`), long];
    const valued = (value: string) => Object.fromEntries(names.map((name) => [name, value]));
    await environments.create('many/prod', { variables: { ALONE: '1', BESIDE: '1', ...valued('off') } });
    await environments.create('many/dev', { variables: { ALONE: '1' } });
    await protections.put([{ scope: 'many/prod', selfApproval: true }]);
    const small = (await environments.set('many/prod', { ALONE: '2' }, { request: true })).request!;
    const large = (await environments.set('many/prod', valued('on'), { request: true })).request!;
    const visitor = await stage.person('/environments/many/');
    await visitor
      .row('ALONE')
      .getByRole('gridcell')
      .last()
      .getByRole('link', { name: `request ${small.number}` })
      .waitFor();
    // The list of requests names only the first 10 variables.
    const link = visitor.row('FLAG_20').getByRole('link', { name: `request ${large.number}` });
    await link.waitFor();
    expect([await visitor.row('ALONE').getByRole('link').count(), await visitor.row('BESIDE').getByRole('link').count()]).toEqual(
      [1, 0],
    );
    await visitor.inspect('requested-rows');
    await link.click();
    await visitor.button('Approve').waitFor();
    const shown = visitor.page.locator('.differences .name');
    expect(await shown.allTextContents()).toEqual(names);
    expect((await shown.last().boundingBox())!.height).toBeLessThan(30);
  });

  test('after a move, the old name leads to the new one, and only a deleted one can be restored from the list', async () => {
    const { environments } = stage.admin;
    for (const name of ['gone/old', 'gone/test']) await environments.create(name, { variables: { POOL: '8' } });
    await environments.delete('gone/test');
    const visitor = await stage.person('/environments/gone/old');
    await visitor.push('More actions');
    await visitor.page.getByRole('menuitem', { name: 'Rename or move' }).click();
    await visitor.fill('New name', 'kept/new');
    await visitor.push('Review');
    await visitor.push('Move');
    await visitor.sees('gone/old is now kept/new.');
    await visitor.visit('/environments/gone/?tab=recently deleted');
    await visitor.sees('Moved to kept/new');
    await visitor.button('Restore gone/test').waitFor();
    expect(await visitor.button('Restore gone/old').count()).toBe(0);
    await visitor.visit('/environments/gone/old');
    await visitor.sees('gone/old does not exist');
    await visitor.sees('Moved to kept/new');
  });

  test('the review of a move has one line, names what ends, and shows a value that the move changes', async () => {
    const { access, environments, mirrors, protections } = stage.admin;
    const variables = { ...Object.fromEntries(Array.from({ length: 24 }, (_, at) => [`FLAG_${at}`, 'on'])), KEY: secret('key') };
    await environments.create('app/production', { variables });
    const target = { provider: 'file', format: 'json', directory: `${stage.site.folder}/app` } as const;
    await mirrors.create({ name: 'files', prefix: 'app/production', confirmPrefix: true, target });
    await access.change([
      { give: { subject: dev, role: 'maintainer', namespace: 'default', environments: 'app/' } },
      { give: { subject: 'service:default/app/ci', role: 'viewer', namespace: 'default', environments: 'app/production' } },
    ]);
    const rule = { approvers: [person, 'corp:other@example.com'], authors: [dev] };
    await protections.put([{ scope: 'app/production', ...rule }]);
    const author = await stage.person('/environments/app/production', dev);
    await author.push('More actions');
    await author.page.getByRole('menuitem', { name: 'Rename or move' }).click();
    await author.fill('New name', 'app/live');
    await author.push('Review');
    await author.sees(/an administrator must first protect the new name\.$/);
    await author.inspect('move-refused');
    expect(await author.button('Request approval').getAttribute('aria-disabled')).toBe('true');
    await protections.put([{ scope: 'app/live', ...rule }]);
    await author.push('Retry');
    await author.sees('the mirror files');
    await author.inspect('move-dialog');
    await author.push('Request approval');
    await author.sees(/^Submitted request/);

    const approver = await stage.person(`/requests/${await lastRequest('app/')}`);
    for (const text of [
      'Moves app/production to app/live',
      '25 variables, all unchanged',
      'the mirror files',
      'service:default/app/ci',
    ])
      await approver.sees(text);
    expect(await approver.page.getByText('FLAG_1').count()).toBe(0);
    expect(await approver.button('Reveal secrets').count()).toBe(0);
    await approver.inspect('request-move');

    const operations = [
      { kind: 'create', environment: 'app/live', variables: { ...variables, FLAG_7: 'off' } },
      { kind: 'link-grants', environment: 'app/live', give: [{ scope: 'lab/' }] },
      { kind: 'delete', environment: 'app/production' },
    ] as const;
    const { request } = await environments.write({ operations }, { request: true });
    await approver.visit(`/requests/${request!.number}`);
    for (const text of ['1 variable differs', 'lab/: all variables']) await approver.sees(text);
    expect(await approver.page.locator('.differences .name').allTextContents()).toEqual(['FLAG_7']);
    await approver.inspect('request-move-changed');
  });

  test('an outdated request shows its values, and its author submits them again, which closes it', async () => {
    const { access, environments, protections, requests } = stage.admin;
    await environments.create('redo/prod', {
      variables: { KEY: secret('old'), OLD: '1', POOL: { value: '8', comment: 'per host' }, TTL: '1h' },
    });
    await access.change([{ give: { subject: dev, role: 'developer', namespace: 'default', environments: 'redo/' } }]);
    await protections.put([{ scope: 'redo/', approvers: [person], authors: [dev], exempt: ['alice'] }]);
    const author = await stage.person('/environments/redo/prod', dev);
    for (const [name, value] of Object.entries({ KEY: 'new-not-real', POOL: '40', TTL: '2h' })) await author.edit(name, value);
    await author.select('OLD');
    await author.press('Delete');
    await author.fill('Reason', 'More load');
    await author.push('Request approval');
    await author.sees(/^Submitted request/);
    const number = await lastRequest('redo/');
    await environments.set('redo/prod', { POOL: '16' });
    await author.visit(`/requests/${number}`);
    for (const text of ['It cannot run', /^40$/, /^2h$/, /^removed$/]) await author.sees(text);
    await author.inspect('request-outdated-values');
    expect(await author.revealingCalls()).toEqual([]);

    // Without the right reveal, a writer gets all but the secret, and the request stays open.
    const editor = await stage.holder('editor', 'redo/prod');
    await editor.visit(`/requests/${number}`);
    await editor.push('Edit and submit again');
    await editor.sees('The pending changes lack: KEY in redo/prod.');
    await editor.press('Escape');
    await editor.sees('3 pending changes');
    expect([await editor.revealingCalls(), await editor.page.getByText('Closes request').count()]).toEqual([[], 0]);

    await author.push('Edit and submit again');
    await author.sees('4 pending changes');
    await author.sees(`Closes request ${number}.`);
    await author.row('TTL').waitFor();
    await author.edit('TTL', '3h');
    await author.inspect('request-resumed');
    await author.push('Request approval');
    await author.sees(/^Submitted request/);
    await until(async () => (await requests.show(number)).request.state === 'closed', 30_000);
    expect((await requests.show(await lastRequest('redo/'))).request.reason).toBe('More load');
    await stage.approve('redo/');
    expect(await stage.stored('redo/prod')).toEqual({ KEY: 'secret:new-not-real', POOL: '40', TTL: '3h' });
    expect((await environments.get('redo/prod')).environment.variables[1]).toMatchObject({ comment: 'per host' });
  });

  test('a second submission repeats no stale rename, and names what it cannot repeat', async () => {
    const { environments, protections, requests } = stage.admin;
    await environments.create('again/prod', { variables: { FROM: secret('old'), MARK: secret('mark'), POOL: '8' } });
    await environments.create('again/dev', { variables: { POOL: '9', SKIPPED: '1' } });
    await protections.put([
      { scope: 'again/prod', approvers: [dev, 'corp:other@example.com'], authors: [person], exempt: ['alice'] },
    ]);
    const visitor = await stage.person('/environments/again/');
    await visitor.push('Promote');
    await visitor.push('Chosen variables');
    await visitor.tick('POOL');
    await visitor.push('Request approval');
    await visitor.sees(/^Submitted request/);
    const promotion = await lastRequest('again/');
    const submit = async (operations: Parameters<typeof environments.write>[0]['operations'], reason = '') =>
      (await environments.write({ operations }, { request: true, reason })).request!.number;
    const environment = 'again/prod';
    const rename = await submit(
      [
        { kind: 'unset', environment, names: ['FROM'] },
        { kind: 'set', environment, variables: { TO: secret('old') } },
      ],
      'renamed from FROM',
    );
    const unmark = await submit([{ kind: 'set', environment, variables: { MARK: { value: 'open', secret: false } } }]);
    await environments.set(environment, { FROM: secret('rotated'), MARK: secret('rotated') });
    // A promotion of chosen variables depends only on these.
    expect((await requests.show(promotion)).request).toMatchObject({ state: 'waiting', targets: [{ variables: ['POOL'] }] });

    await visitor.visit(`/requests/${rename}`);
    await visitor.sees('It cannot run');
    expect(await visitor.button('Edit and submit again').getAttribute('aria-disabled')).toBe('true');
    await visitor.visit(`/requests/${unmark}`);
    await visitor.sees('MARK in again/prod has changed');
    await visitor.push('Edit and submit again');
    await visitor.sees('lack: the removal of the secret mark of MARK in again/prod.');
  });

  test('the review names an approval that has become void, and the author can edit a request that still waits', async () => {
    const { access, environments, protections } = stage.admin;
    await environments.create('void/prod', { variables: { HOST: 'a', URL: { template: 'db://${HOST}', secret: true } } });
    const grant = { subject: dev, role: 'developer', namespace: 'default', environments: 'void/' } as const;
    await access.change([{ give: grant }]);
    await protections.put([{ scope: 'void/', approvals: 2, approvers: [dev, 'corp:other@example.com'], authors: [person] }]);
    const author = await stage.person('/environments/void/prod');
    await author.edit('HOST', 'b');
    await author.push('Request approval');
    await author.page
      .getByRole('link', { name: /^request \d+$/ })
      .last()
      .click();
    const approver = await stage.person(`/requests/${await lastRequest('void/')}`, dev);
    await approver.push('Approve');
    await author.sees('It needs 1 more approval');
    await access.change([{ revoke: grant }]);
    await author.sees('Void approvals');
    await author.sees('It needs 2 more approvals');
    await author.push('Edit and submit again');
    // The template follows its part, and is no change of its own.
    await author.sees('1 pending change');
    expect(await author.page.getByLabel('Pending changes').getByRole('listitem').getAttribute('aria-label')).toBe('HOST');
  });
}
