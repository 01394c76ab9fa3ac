import dns, { type LookupAddress } from 'node:dns';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { listen, RecordingHost } from './testing/recording-host.ts';
import { LookupPending } from './unary-hello.ts';

test('a member connects to a peer whose name takes longer to look up than an attempt may, with one lookup', async () => {
  const slow = Promise.withResolvers<LookupAddress[]>();
  const lookup = jest.spyOn(dns.promises, 'lookup') as unknown as jest.Mock<() => Promise<LookupAddress[]>>;
  lookup.mockReturnValueOnce(slow.promise).mockReturnValue(new Promise(() => undefined));
  const host = new RecordingHost(1);
  const [own, other] = [await listen(host), await listen(new RecordingHost(2))];
  try {
    const peer = { memberId: 2, address: `slow.test:${other.port}` };
    other.setMembers([{ memberId: 1, address: `127.0.0.1:${own.port}` }]);
    own.setMembers([peer]);
    const cause = 'the DNS lookup of slow.test has not finished';
    const hello = own.hello(peer, 50);
    await expect(hello).rejects.toThrow(cause);
    await expect(hello).rejects.toBeInstanceOf(LookupPending);
    await until(() => host.reports.some((report) => report.includes(cause)));
    slow.resolve([{ address: '127.0.0.1', family: 4 }]);
    await until(() => own.connected.length === 1);
    expect(lookup).toHaveBeenCalledTimes(1);
  } finally {
    await Promise.all([own.close(), other.close()]);
  }
});
