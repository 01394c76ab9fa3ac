import { once } from 'node:events';
import { type AddressInfo, createServer as createPlainServer, type Server } from 'node:net';
import { createServer } from 'node:tls';

import { createAuthority, type Holder, issue } from '@env-cli/certificates';
import { expect, test } from '@jest/globals';

import { probeMember, type ProbeResult } from './member-probe.ts';

async function serverOf(holder: Holder): Promise<Server> {
  const { certificate, key } = await issue(await createAuthority(), holder, 1);
  return createServer({ cert: certificate, key }, (socket) => socket.on('error', () => undefined).end());
}

async function probed(server: Server, limitMs?: number): Promise<ProbeResult> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    return await probeMember(`127.0.0.1:${(server.address() as AddressInfo).port}`, limitMs);
  } finally {
    server.close();
  }
}

test('a probe finds a running member, even if the folder lacks its CA', async () => {
  expect(await probed(await serverOf({ memberId: 1, hosts: ['127.0.0.1'] }))).toBe('member');
});

test('another server at the address of an old member is no member', async () => {
  expect(await probed(await serverOf({ user: 'alice' }))).toBe('none');
});

test('a timeout does not count as a stopped member', async () => {
  expect(
    await probed(
      createPlainServer((socket) => socket.on('error', () => undefined).resume()),
      1,
    ),
  ).toBe('silent');
});
