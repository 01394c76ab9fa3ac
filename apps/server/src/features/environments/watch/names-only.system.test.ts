import { ChangeKind, Environments, sharedMessagesKey, View } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { plainSecrets, type Secrets } from '../../../calls/secrets/secrets.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { TestClient, TestServer } from '../../../testing/test-server.ts';

test('a watch of names only decrypts and sends no values, and does not affect another watch of its stream', async () => {
  let decryptions = 0;
  const secrets: Secrets = { ...plainSecrets, open: (place, cursor) => (decryptions++, plainSecrets.open(place, cursor)) };
  const server = await TestServer.of(FakeMember.alone(), { secrets });
  const client = new TestClient(server.address);
  const stream = client.stream(Environments, 'watch', { metadata: { [sharedMessagesKey]: 'yes' } });
  const firstChange = async (watchId: bigint, namesOnly: boolean): Promise<unknown> => {
    const start = { scope: { case: 'prefix', value: '' }, startRevision: 1n, view: View.FULL, namesOnly } as const;
    stream.send({ watchId, action: { case: 'start', value: start } });
    const { event } = await stream.find((message) => message.watchId === watchId && message.event.case === 'changes');
    return event.case === 'changes' ? event.value.changes[0] : null;
  };
  try {
    const create = { variables: [{ name: 'KEY', value: 'hidden', secret: true }], labels: { team: 'red' } };
    await client.call(Environments, 'write', { operations: [{ environment: 'a', action: { case: 'create', value: create } }] });

    const names = { environment: 'a', kind: ChangeKind.CREATED, labelsAfter: { team: 'red' } };
    expect(await firstChange(1n, true)).toMatchObject({ ...names, variables: [] });
    expect(decryptions).toBe(0);
    expect(await firstChange(2n, false)).toMatchObject({ ...names, variables: [{ after: { value: 'hidden' } }] });
    expect(decryptions).toBe(1);
  } finally {
    stream.cancel();
    client.close();
    await server.close();
  }
});
