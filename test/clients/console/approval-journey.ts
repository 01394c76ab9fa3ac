import { expect, test } from '@jest/globals';

import { person } from '../../api/http/login-cluster.ts';
import type { Stage } from './stage.ts';

export function approvalJourney(stage: Stage): void {
  test('a request needs the approval of another person, who can review it on a phone, and an outdated one cannot be approved', async () => {
    const { access, environments, mirrors, protections } = stage.admin;
    const [carol, name] = ['corp:carol@example.com', 'payments/prod'];
    await access.change([{ give: { subject: carol, role: 'developer', namespace: 'default', environments: 'payments/' } }]);
    await environments.create(name, { variables: { DB_POOL_SIZE: '32', STRIPE_KEY: { value: 'old-not-real', secret: true } } });
    await mirrors.create({
      name: 'hosts',
      scope: '/',
      target: { provider: 'file', format: 'json', directory: `${stage.site.folder}/hosts` },
    });
    await protections.put([{ scope: name, approvers: [carol, person], exempt: ['alice'] }]);

    const author = await stage.person(`/environments/${name}`, carol);
    await author.sees('Changes need an approval.');
    await author.edit('DB_POOL_SIZE', '64');
    await author.edit('STRIPE_KEY', 'new-not-real');
    await author.fill('Reason', 'Prepare for the holiday load');
    await author.push('Request approval');
    // The changed cells get links with the same name.
    await author.page.getByLabel('Last request').getByRole('link', { name: 'request 1', exact: true }).click();
    await author.sees('You are the author of request 1');
    expect(await author.button('Approve').getAttribute('aria-disabled')).toBe('true');
    await author.sees('1 waiting');

    // The link leads through the login.
    const approver = await stage.person('/requests/1');
    await approver.sees('Mirrors: hosts');
    await approver.inspect('request');
    expect(await approver.revealingCalls()).toEqual([]);
    await approver.onPhone(async () => {
      await approver.push('Reveal secrets');
      await approver.sees('new-not-real');
      await approver.inspect('request-revealed');
      await approver.push('Approve');
      await approver.sees('Its write is revision');
    });
    await author.sees('Its write is revision');
    await author.page.locator('.differences').getByText('64', { exact: true }).waitFor();
    await author.page.locator('p', { hasText: 'hosts' }).getByText('Delivered').waitFor();
    await author.inspect('request-applied');
    expect(await stage.stored(name)).toEqual({ DB_POOL_SIZE: '64', STRIPE_KEY: 'secret:new-not-real' });

    await author.visit(`/environments/${name}`);
    await author.edit('DB_POOL_SIZE', '96');
    await author.push('Request approval');
    await author.sees('Submitted request 2');
    await environments.set(name, { DB_POOL_SIZE: '80' });
    await approver.visit('/requests/2');
    await approver.sees('DB_POOL_SIZE in payments/prod has changed');
    expect(await approver.button('Approve').count()).toBe(0);
    await approver.push('Close request');
    await approver.fill('Reason', '<b>Too late</b>');
    await approver.press('Enter');
    await approver.sees(`Closed by ${person}: <b>Too late</b>`);
    expect([await author.revealingCalls(), await approver.revealingCalls()]).toEqual([[], ['Show']]);
  });
}
