import { expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

test.each([
  ...['cost', 'advise', 'list', 'get a', 'compare a', 'import a', 'sync check', 'sync pull', 'create a A=1'].map(
    (line) => [line, 15] as const,
  ),
  ['cost --timeout 2m', 2] as const,
])('cloud %s gives a store %d minutes', async (line, minutes) => {
  const member = await FakeMember.start({});
  try {
    await run(['cloud', ...line.split(' '), '--aws-ssm', '-e', member.address]);
    const [, timeoutMs] = [...member.timeoutsMs].find(([method]) => method.startsWith('Clouds.'))!;
    expect(Math.round(timeoutMs / 60_000)).toBe(minutes);
  } finally {
    member.stop();
  }
});
