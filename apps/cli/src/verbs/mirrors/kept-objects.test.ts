import { DeliveryState, KeptReason, StuckReason } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { run, type RunResult } from '../../testing/run-program.ts';

let member: FakeMember;
beforeAll(async () => {
  member = await FakeMember.start({
    'Mirrors.List': () => ({}),
    'Mirrors.Repair': () => ({ run: { done: true } }),
    'Mirrors.Retry': () => ({}),
  });
});
afterAll(() => member.stop());

/** Runs a command at a mirror with one failed delivery, whose words do not name its cause. */
function runWith(kept: KeptReason, line: string): Promise<RunResult> {
  const failure = { environment: 'a', state: DeliveryState.UNSYNCED, error: 'other words', kept };
  const drift = [{ key: 'a', variables: ['A'], time: {} }];
  member.handlers['Mirrors.Status'] = () => ({
    mirror: { name: 'm' },
    environments: [{ ...failure, pendingRevision: 2n, drift }],
  });
  member.handlers['Mirrors.Wait'] = () => ({
    behind: ['m'],
    stuck: [{ ...failure, mirror: 'm', reason: StuckReason.DEAD_LETTER }],
  });
  return run([...line.split(' '), '-e', member.address]);
}

test.each([
  ['mirror status m', 'The mirror keeps some objects', KeptReason.NEWER],
  ['mirror wait m', '(unsynced): other words.\n', KeptReason.NEWER],
  ['cloud sync push --mirrors m', 'add --overwrite', KeptReason.NONE],
])('the advice of %s depends on whether the mirror keeps an object', async (line, advice, cause) => {
  for (const kept of [KeptReason.NEWER, KeptReason.NONE])
    expect([kept, (await runWith(kept, line)).stderr.includes(advice)]).toEqual([kept, kept === cause]);
});

test.each(['mirror status m', 'mirror wait m', 'cloud sync push --mirrors m'])(
  'the data of %s is the same for a kept object',
  async (line) => {
    const { stdout } = await runWith(KeptReason.NEWER, `${line} -o json`);
    expect(stdout).toContain('other words');
    expect(stdout).toBe((await runWith(KeptReason.NONE, `${line} -o json`)).stdout);
  },
);

test('the summary of a pull mentions skipped objects', async () => {
  member.handlers['Clouds.Import'] = () => ({ written: true, unfitObjects: [{ key: 'K', reason: 'is disabled' }] });
  const { stderr } = await run(['cloud', 'sync', 'pull', 'a', '--mirrors', 'm', '--yes', '-e', member.address]);
  expect(stderr).toContain('The others already have all values, except for the skipped ones.');
});

test.each(['mirror status m', 'mirror wait m', 'cloud sync push --mirrors m'])(
  '%s proposes no pull for a hidden value',
  async (line) => {
    const { stdout, stderr } = await runWith(KeptReason.HIDDEN, line);
    expect(stdout + stderr).not.toContain('pull');
  },
);

test('a pull of lost values names those that the target does not return', async () => {
  const variables = [{ name: 'KEY', kept: KeptReason.HIDDEN }];
  Object.assign(member.handlers, {
    'Mirrors.List': () => ({ mirrors: [{ name: 'm', failedCount: 1n }] }),
    'Mirrors.Status': () => ({
      mirror: { name: 'm' },
      environments: [{ environment: 'a', state: DeliveryState.UNSYNCED, variables }],
    }),
    'Clouds.Import': () => ({}),
  });
  const { stderr } = await run(['cloud', 'sync', 'pull', 'a', '--mirrors', 'm', '--lost', '--yes', '-e', member.address]);
  expect(stderr).toMatch(
    /newer values of KEY in a .* Set each variable again, .*`env-cli cloud sync push a --mirrors m --overwrite`/,
  );
});
