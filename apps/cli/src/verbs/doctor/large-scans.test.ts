import { Policies } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

test('doctor shows the progress of a long scan, and proposes more time than it has had', async () => {
  let nowMs = 0;
  const check = ({ pageToken }: { readonly pageToken: string }): object => {
    nowMs += 10_000;
    return pageToken === ''
      ? { checked: 5000, nextPageToken: 'next' }
      : new FakeRefusal('CANCELLED', 'CANCELLED', 'the time is over');
  };
  const member = await FakeMember.start({ 'Environments.Namespaces': () => ({}), 'Policies.Check': check }, [Policies]);
  try {
    const { stdout, stderr } = await run(['doctor', '--timeout=2m', '-e', member.address], { now: () => new Date(nowMs) });
    expect(stderr).toContain('5,000 environments, 500 per second');
    expect(stdout).toContain('env-cli doctor --timeout 20m');
  } finally {
    member.stop();
  }
});
