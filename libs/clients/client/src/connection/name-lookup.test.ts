import dns, { type LookupAddress } from 'node:dns';

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { connect } from '../client.ts';
import { FakeClusterState, FakeMember } from '../testing/fake-member.ts';

const loopback: LookupAddress[] = [{ address: '127.0.0.1', family: 4 }];
let member: FakeMember;
const lookup = jest.spyOn(dns.promises, 'lookup') as unknown as jest.Mock<() => Promise<LookupAddress[]>>;

beforeEach(async () => {
  lookup.mockReset();
  member = await FakeMember.start(new FakeClusterState());
});
afterEach(() => member.stop());

function addressAt(host: string): string {
  return member.address.replace('127.0.0.1', host);
}

test('a lookup that outlasts an attempt is named in the error, and its result serves the next attempts', async () => {
  const slow = Promise.withResolvers<LookupAddress[]>();
  lookup.mockReturnValueOnce(slow.promise).mockReturnValue(new Promise(() => undefined));
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(connect(addressAt('slow.test'), { connectTimeoutMs: 400 })).rejects.toMatchObject({
      reason: 'UNREACHABLE',
      message: expect.stringContaining('the DNS lookup of slow.test has not finished'),
      details: { metadata: { cause: 'dns' } },
      failedConnections: [{ problem: 'dns' }],
    });
  }
  slow.resolve(loopback);
  const client = await connect(addressAt('slow.test'), { connectTimeoutMs: 20_000 });
  await client.close();
  expect(lookup).toHaveBeenCalledTimes(1);
});

test('a call to one member names a lookup that outlasts its timeout', async () => {
  lookup.mockReturnValue(new Promise(() => undefined));
  const client = await connect(member.address);
  const call = client.cluster.status({ address: addressAt('hanging.test'), timeoutMs: 50 });
  await expect(call).rejects.toThrow('the DNS lookup of hanging.test has not finished');
  await client.close();
});

test('a failed lookup is repeated, and all addresses of the name are tried', async () => {
  lookup.mockRejectedValueOnce(new Error('EAI_AGAIN')).mockResolvedValue([{ address: '::1', family: 6 }, ...loopback]);
  const client = await connect(addressAt('flaky.test'), { connectTimeoutMs: 20_000 });
  await client.close();
  expect(lookup.mock.calls.length).toBeGreaterThan(1);
});
