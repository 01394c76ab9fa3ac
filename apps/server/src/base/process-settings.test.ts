import { expect, test } from '@jest/globals';

import { withMemberSettings } from './process-settings.ts';

test.each([
  [[], undefined, ['--max-semi-space-size=32']],
  [['--cpu-prof'], '--max-old-space-size=4096', ['--max-semi-space-size=32', '--cpu-prof']],
  [[], '--max_semi_space_size=64', []],
  [['--max-semi-space-size=8'], undefined, ['--max-semi-space-size=8']],
])('with the options %j and NODE_OPTIONS=%s, a member gets the options %j', (execArgv, nodeOptions, expected) => {
  expect(withMemberSettings({ execArgv, env: { NODE_OPTIONS: nodeOptions } }).execArgv).toEqual(expected);
});

test('a member keeps a variable for glibc that the operator has set, and gets the others', () => {
  const { env } = withMemberSettings({ execArgv: [], env: { MALLOC_ARENA_MAX: '8' } });
  expect(env).toMatchObject({ MALLOC_ARENA_MAX: '8', MALLOC_TRIM_THRESHOLD_: expect.any(String) });
});
