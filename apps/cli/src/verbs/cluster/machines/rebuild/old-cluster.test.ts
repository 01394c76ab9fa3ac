import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';

import { createAuthority, type Holder, issue } from '@env-cli/certificates';
import { expect, test } from '@jest/globals';

import { requireStopped } from './old-cluster.ts';

async function checkAgainst(holder: Holder): Promise<void> {
  const { certificate, key } = await issue(await createAuthority(), holder, 1);
  const server = createServer({ cert: certificate, key }, (socket) => socket.on('error', () => undefined).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    await requireStopped([`127.0.0.1:${(server.address() as AddressInfo).port}`]);
  } finally {
    server.close();
  }
}

test('a running member prevents a restore, even if the folder lacks its CA', async () => {
  await expect(checkAgainst({ memberId: 1, hosts: ['127.0.0.1'] })).rejects.toThrow('the cluster still responds');
});

test('another server at the address of an old member does not prevent a restore', async () => {
  await expect(checkAgainst({ user: 'alice' })).resolves.toBeUndefined();
});
