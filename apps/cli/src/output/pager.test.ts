import { readFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { run as runHere, type RunResult, type RunOptions } from '../testing/run-program.ts';
import { FakeMember } from '../testing/fake-member.ts';

let fakeMember: FakeMember;
let folder: string;
let paged: string;
beforeAll(async () => {
  const environments = Array.from({ length: 30 }, (_, i) => ({ name: `e${i}`, modifyRevision: 1n, version: 1n }));
  fakeMember = await FakeMember.start({
    'Environments.List': () => ({ environments, listRevision: 1n }),
    'Environments.History': () => ({
      changes: Array.from({ length: 9 }, (_, i) => ({ revision: BigInt(i + 1) })),
      compacted: true,
    }),
  });
});
afterAll(() => fakeMember.stop());
beforeEach(() => {
  folder = useFolder();
  paged = join(folder, 'paged');
});

function run(line: string, options: RunOptions = {}): Promise<RunResult> {
  const env = {
    PATH: process.env['PATH']!,
    ENV_CLI_ENDPOINT: fakeMember.address,
    PAGER: `cat > '${paged}'`,
    NO_COLOR: '1',
    ...options.env,
  };
  return runHere(line.split(' '), { stdoutIsTerminal: true, rows: 20, ...options, env });
}

test('output that is longer than the terminal goes through the pager, and messages follow it', async () => {
  const { exitCode, stdout, stderr } = await run('history e', { rows: 5 });
  expect({ exitCode, stdout, stderr }).toEqual({ exitCode: 0, stdout: '', stderr: 'Older changes have been compacted.\n' });
  expect(readFileSync(paged, 'utf8').split('\n').length).toBe(11);
});

test.each([
  ['fits on the screen', 'list', { rows: 40 }],
  ['does not go to a terminal', 'list', { stdoutIsTerminal: false }],
  ['has the flag --no-pager', 'list --no-pager', {}],
  ['has an empty ENV_CLI_PAGER', 'list', { env: { ENV_CLI_PAGER: '' } }],
  ['has no installed pager', 'list', { env: { ENV_CLI_PAGER: 'less', PATH: '/nowhere' } }],
])('output that %s does not go through the pager', async (_why, line, options) => {
  const { exitCode, stdout } = await run(line, options);
  expect(exitCode).toBe(0);
  expect(stdout.split('\n').length).toBe(32);
  expect(existsSync(paged)).toBe(false);
});

test('a user can quit the pager early without an error', async () => {
  expect(await run('list', { env: { PAGER: 'true' } })).toMatchObject({ exitCode: 0, stderr: '' });
});
