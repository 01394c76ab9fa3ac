import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

import { Cluster, SilenceReason } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { peer } from '../../testing/peer.ts';
import { TestClient, TestServer } from '../../testing/test-server.ts';

test('the status of all members names each member that is silent, replaced or without an address', async () => {
  const leader = FakeMember.alone();
  const follower = leader.follower(2);
  follower.catchUp();
  const [first, second] = [await TestServer.of(leader), await TestServer.of(follower)];
  const silent = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .resume()
      .unref(),
  ).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const addresses = [second.address, `127.0.0.1:${(silent.address() as AddressInfo).port}`, second.address, null];
  leader.others = addresses.map((apiAddress, at) => peer(at + 2, { apiAddress }));
  const client = new TestClient(first.address);
  try {
    expect((await client.call(Cluster, 'status', {})).members).toEqual([]);
    const { members, memberId } = await client.call(Cluster, 'status', { allMembers: true }, { deadlineMs: 20_000 });
    expect(memberId).toBe(1n);
    expect(members.map(({ member, status, error }) => [member?.memberId, status?.memberId, error])).toEqual([
      [1n, 1n, ''],
      [2n, 2n, ''],
      [3n, undefined, expect.stringContaining('Deadline exceeded')],
      [4n, undefined, 'member 2 has this address now'],
      [5n, undefined, 'the API address is not known yet'],
    ]);
    const { UNSPECIFIED, LATE, NO_API } = SilenceReason;
    expect(members.map(({ silence }) => silence)).toEqual([UNSPECIFIED, UNSPECIFIED, LATE, NO_API, NO_API]);
  } finally {
    client.close();
    silent.close();
    await Promise.all([first.close(), second.close()]);
  }
});
