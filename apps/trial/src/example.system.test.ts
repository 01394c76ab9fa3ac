import { connect } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../server/src/testing/fake-member.ts';
import { TestServer } from '../../server/src/testing/test-server.ts';
import { loadExample } from './example.ts';

test('the example keeps an environment of the user, changes nothing the second time, and can be browsed with the SDK', async () => {
  const member = FakeMember.alone();
  member.nowMs = Date.now();
  const server = await TestServer.of(member);
  const client = await connect([server.address]);
  try {
    const { environments, cluster } = client;
    await environments.create('payments/dev', { variables: { OWN: '1' } });
    await loadExample(client, { mirrorDirectory: '/srv/example' });
    const { revision } = await cluster.status();
    await client.protections.put([{ scope: 'payments/', selfApproval: true }]);
    await loadExample(client, { mirrorDirectory: '/srv/example' });
    expect((await client.requests.list().pages().next()).value).toMatchObject({
      items: [{ state: 'waiting', targets: [{ environment: 'ledger/prod' }] }],
    });
    expect((await cluster.statusOfAll()).members).toMatchObject([{ member: { memberId: 1 }, status: { revision }, error: null }]);
    expect((await environments.get('payments/dev')).environment.variables).toMatchObject([{ name: 'OWN' }]);
    expect(
      (await environments.get('checkout/prod', { variables: ['DB_URL'], view: 'full' })).environment.variables,
    ).toMatchObject([{ origin: 'checkout/base', value: expect.stringContaining('@db.internal/') }]);
    await expect(environments.set('checkout/prod', { LOG_LEVEL: 'loud' })).rejects.toMatchObject({ reason: 'SCHEMA_VIOLATION' });
    const { value: root } = await environments.list({ delimiter: '/' }).pages().next();
    expect(root).toMatchObject({ folders: ['checkout/', 'identity/', 'ledger/', 'payments/', 'search/', 'stores/', 'web/'] });
    const { value: found } = await environments.list({ variable: 'FRAUD_MODEL' }).pages().next();
    expect(found).toMatchObject({ items: [{ name: 'payments/staging' }] });
    expect((await environments.namespaces().pages().next()).value).toMatchObject({ items: ['default'] });
  } finally {
    await client.close();
    await server.close();
  }
});
