import { expect, test } from '@jest/globals';

import { person } from '../../api/http/login-cluster.ts';
import type { Stage } from './stage.ts';
import type { Visitor } from './visitor.ts';

const hourMs = 3_600_000;

async function submit(visitor: Visitor): Promise<void> {
  await visitor.push('Request approval');
  await visitor.page.getByRole('dialog').waitFor({ state: 'detached' });
  await visitor.sees(/^Submitted request \d+$/);
  expect(await visitor.page.getByText(/^(Saved|Deleted|Promoted|Rolled back) /).count()).toBe(0);
}

async function choose(visitor: Visitor, title: string): Promise<void> {
  await visitor.push('More actions');
  await visitor.page.getByRole('menuitem', { name: title }).click();
}

export function requestJourneys(stage: Stage): void {
  const protect = (scope: string): Promise<unknown> => stage.admin.protections.put([{ scope, selfApproval: true }]);
  const openRequests = async (scope: string) => (await stage.admin.requests.list({ scope }).pages().next()).value!.items;

  test('each dialog that writes to a protected environment submits a request, except for the revocation of a link grant', async () => {
    const { environments } = stage.admin;
    const { revision } = await environments.create('shop/prod', { variables: { POOL: '8' } });
    await environments.set('shop/prod', { POOL: '16' });
    await environments.write({ operations: [{ kind: 'link-grants', environment: 'shop/prod', give: [{ scope: 'lab/' }] }] });
    await environments.create('shop/staging', { variables: { POOL: '16', NEW: '1' } });
    await protect('shop/');
    const visitor = await stage.person('/environments/shop/');
    await visitor.push('Promote');
    await visitor.fill('Reason', 'Release');
    await submit(visitor);
    await visitor.inspect('request-submitted');
    await visitor.push('New environment');
    await visitor.fill('Name', 'shop/test');
    await submit(visitor);
    await visitor.visit('/environments/shop/prod?tab=history');
    await visitor.push(`Restore all to here: revision ${revision}`);
    await submit(visitor);
    await choose(visitor, 'Labels and description');
    await visitor.push('Request approval');
    await visitor.sees('No request was stored');
    await choose(visitor, 'Labels and description');
    await visitor.fill('Labels', 'tier=1');
    await submit(visitor);
    await choose(visitor, 'Delete environment');
    await visitor.fill('Name of the environment', 'shop/prod');
    await submit(visitor);
    await visitor.visit('/environments/shop/prod?tab=links');
    await visitor.push('Add link grant');
    await visitor.push('Review');
    await submit(visitor);
    await visitor.visit('/environments/shop/prod');
    await visitor.sees('2 more open requests');
    await visitor.inspect('protected');
    const requests = await openRequests('shop/');
    expect(requests.map(({ targets }) => targets[0]!.actions.at(-1))).toEqual([
      'label',
      'create',
      'restore',
      'label',
      'delete',
      'link-grants',
    ]);
    expect(requests[0]!.reason).toMatch(/^promotion of shop\/staging at revision \d+: Release$/);
    await visitor.visit(`/requests/${requests[4]!.number}`);
    await visitor.sees('Deletes the environment');
    await visitor.inspect('request-deletion');
    await visitor.visit('/environments/shop/prod?tab=links');
    await visitor.push(/^Revoke/);
    await visitor.push('Revoke');
    await visitor.sees('Saved the links of shop/prod.');
    await visitor.visit('/requests');
    await visitor.sees('shop/test');
    await visitor.inspect('requests');
    await visitor.visit(`/requests/${requests[4]!.number}`);
    await visitor.sees('It cannot run');
    await visitor.inspect('request-outdated');
    await stage.admin.requests.close(requests[4]!.number);
    await visitor.sees('Closed by alice');
    await visitor.visit('/requests?tab=closed');
    await visitor.sees(`Request ${requests[4]!.number}`);
  });

  test('a review shows the end of a long value on demand, and names a freeze of dependents', async () => {
    await stage.admin.environments.create('long/prod', { variables: { POOL: '8' } });
    await protect('long/');
    const variables = { TEXT: { value: `${'x'.repeat(10_000)}the end`, noGuess: true } };
    const { request } = await stage.admin.environments.set('long/prod', variables, { request: true, freezeDependents: true });
    const visitor = await stage.person(`/requests/${request!.number}`);
    await visitor.sees('Each dependent that cannot be resolved');
    await visitor.push('Show all');
    expect(await visitor.page.locator('.value').last().textContent()).toMatch(/xthe end$/);
  });

  test('a save that meets a new protection keeps the edit, and a repeated submission stores one request', async () => {
    await stage.admin.environments.create('late/prod', { variables: { POOL: '8' } });
    const visitor = await stage.person('/environments/late/prod');
    await visitor.edit('POOL', '9');
    await visitor.page.route('**/Write', (route) => protect('late/').then(() => route.continue()), { times: 1 });
    await visitor.submit();
    await visitor.sees('late/prod is protected, and nothing was saved');
    await visitor.inspect('request-offered');
    await visitor.page.route('**/Submit', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await submit(visitor);
    expect(await openRequests('late/')).toHaveLength(1);
  });

  test('an exempt user saves at once, and a viewer sees why it cannot approve', async () => {
    await stage.admin.environments.create('bank/prod', { variables: { POOL: '8' } });
    await stage.admin.protections.put([{ scope: 'bank/', approvers: ['dave', 'erin'], authors: ['alice'], exempt: [person] }]);
    const exempt = await stage.person('/environments/bank/prod');
    await exempt.sees('You are exempt');
    await exempt.edit('POOL', '9');
    await exempt.save();
    const { request } = await stage.admin.environments.set(
      'bank/prod',
      { KEY: { value: 'not-real', secret: true } },
      { request: true },
    );
    const viewer = await stage.holder('viewer', 'bank/');
    await viewer.visit(`/requests/${request!.number}`);
    await viewer.sees('It needs 1 more approval from dave, erin.');
    await viewer.sees('lists you as an approver');
    for (const title of ['Approve', 'Close request', 'Reveal secrets'])
      expect(await viewer.button(title).getAttribute('aria-disabled')).toBe('true');
    await viewer.visit('/requests/1');
    await viewer.sees('REQUEST_NOT_FOUND');
  });

  test('the link to a scheduled request opens its namespace, and shows its time, its duration and its dependents', async () => {
    const { environments } = stage.admin;
    const namespace = 'retail';
    await environments.write(
      {
        operations: [
          { kind: 'create', environment: 'till/base', variables: { LOG_LEVEL: 'info' } },
          { kind: 'link-grants', environment: 'till/base', give: [{ scope: 'till/' }] },
          { kind: 'create', environment: 'till/berlin' },
          { kind: 'set-parents', environment: 'till/berlin', parents: ['till/base'] },
        ],
      },
      { namespace },
    );
    const options = { namespace, at: new Date(Date.now() + 5 * hourMs), temporaryMs: 2 * hourMs, reason: 'x'.repeat(200) };
    const { request } = await environments.set('till/base', { LOG_LEVEL: 'debug' }, options);
    const visitor = await stage.person('/');
    await visitor.page.goto(`${stage.site.origins[0]}/ui/requests/${request!.number}`);
    for (const content of ['in 5 hours', 'The values end 2 h after the write', 'Also changes 1 dependent'])
      await visitor.sees(content);
    expect(visitor.page.url()).toContain(`/ui/n/retail/requests/${request!.number}`);
    await visitor.inspect('request-scheduled');
  });

  test('a temporary value shows its end, outlasts the edit of another variable, and is not promoted', async () => {
    const { environments, requests } = stage.admin;
    const expiring = { value: 'k', expireTime: new Date(Date.now() + 500 * hourMs) };
    await environments.create('web/staging', { variables: { LOG_LEVEL: 'info', POOL: '8', OFFER: expiring } });
    await environments.create('web/prod');
    await environments.set('web/staging', { LOG_LEVEL: 'debug' }, { temporaryMs: 2 * hourMs });
    const temporaryValues = async () => (await requests.temporaryValues({ scope: 'web/' }).pages().next()).value!.items;
    const before = await temporaryValues();
    const visitor = await stage.person('/environments/web/staging');
    await visitor.row('LOG_LEVEL').getByText('temporary, ends in 2 hours').waitFor();
    await visitor
      .row('OFFER')
      .getByText(/^until /)
      .waitFor({ state: 'attached' });
    await visitor.inspect('temporary');
    await visitor.edit('POOL', '9');
    await visitor.save();
    await visitor.visit('/environments/web/');
    await visitor.push('Promote');
    await visitor.sees('skips the temporary values of web/staging: LOG_LEVEL');
    await visitor.inspect('promotion-temporary');
    await visitor.push('Promote 2 changes');
    await visitor.sees('Promoted web/staging');
    expect(await stage.stored('web/prod')).toEqual({ OFFER: 'k', POOL: '9' });
    expect([before.length, await temporaryValues()]).toEqual([1, before]);
    await visitor.visit('/environments/web/staging');
    await visitor.edit('LOG_LEVEL', 'warn');
    await visitor.sees(/would no longer return at .*: LOG_LEVEL/);
    await visitor.save();
  });
}
