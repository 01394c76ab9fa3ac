import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { StuckReason } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { FakeMember, FakeRefusal } from '../testing/fake-member.ts';
import { run } from '../testing/run-program.ts';

const folder = useFolder();
const manifest = '{apiVersion: env-cli.io/v1, kind: Environment, spec: {name: a, variables: [{name: A, value: x}]}}';
let member: FakeMember;

beforeAll(async () => {
  mkdirSync(join(folder, 'all'));
  writeFileSync(join(folder, 'all', 'a.env'), 'A=1\n');
  member = await FakeMember.start({
    'Environments.Get': () => ({ environment: { name: 'a', modifyRevision: 3n } }),
    'Environments.BatchGet': () => ({}),
    'Environments.History': () => ({}),
    'Environments.Preview': () => ({}),
  });
});
afterAll(() => {
  member.stop();
});

const writes = [
  ['set a A=1', ''],
  ['unset a A', ''],
  ['mark a A --secret', ''],
  ['create a', ''],
  ['copy a b', ''],
  ['rollback a 2', ''],
  ['delete a', ''],
  ['edit a', ''],
  ['import - a', 'A=1'],
  ['import - --format jsonl', '{"name":"a","variables":{}}'],
  ['import FOLDER shop --create', ''],
  ['apply -f -', manifest],
];

function runLine(line: string, stdin = ''): ReturnType<typeof run> {
  const args = line.split(' ').map((word) => (word === 'FOLDER' ? join(folder, 'all') : word));
  const options = { env: { ENV_CLI_ENDPOINT: member.address, EDITOR: 'echo A=1 >', PATH: process.env['PATH']! }, stdin };
  return run(args, options);
}

test.each(writes)('%s --wait mirrored ends with exit code 5 if a mirror has not delivered the change', async (line, stdin) => {
  member.handlers['Environments.Write'] = ({ awaitMirrors }) => ({
    revision: 4n,
    changed: true,
    mirrorsBehind: awaitMirrors ? ['files'] : [],
  });
  expect(await runLine(line, stdin)).toMatchObject({ exitCode: 0 });
  expect(await runLine(`${line} --wait mirrored`, stdin)).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining(
      "the change was written, but not delivered to all mirrors within 30 s. To see the reason, run 'env-cli mirror status files'",
    ),
  });
});

test.each([...writes, ['set a A=1 -o json', ''], ['apply -f - -o json', manifest]])(
  '%s --wait mirrored warns of an unchecked region, and claims no delivery',
  async (line, stdin) => {
    const mirrorsStuck = [{ reason: StuckReason.UNCHECKED, error: 'mirrors of the region eu were not checked' }];
    member.handlers['Environments.Write'] = () => ({ revision: 4n, changed: true, mirrorsStuck });
    const { exitCode, stdout, stderr } = await runLine(`${line} --wait mirrored`, stdin);
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('Warning: mirrors of the region eu were not checked.')]);
    expect(stdout + stderr).not.toMatch(/mirrored|delivered/i);
  },
);

test.each(writes)('%s --wait resolved succeeds with a notice for frozen dependents', async (line, stdin) => {
  member.handlers['Environments.Write'] = () => ({ revision: 4n, changed: true, dependents: { frozen: 2 } });
  member.handlers['Environments.Uses'] = () => ({});
  expect(await runLine(`${line} --wait resolved`, stdin)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('2 dependents are frozen'),
  });
});

test('--wait resolved ends with exit code 5 if the wait fails, and succeeds for a source that keeps changing', async () => {
  const set = () => run('set a A=1 --wait resolved'.split(' '), { env: { ENV_CLI_ENDPOINT: member.address } });
  member.handlers['Environments.Write'] = () => ({ revision: 4n, changed: true, dependents: { pending: true } });
  member.handlers['Environments.Uses'] = () => new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'denied');
  expect(await set()).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('the change was written') });
  const passes = [3n, 3n, 4n, 5n, 6n];
  member.handlers['Environments.Uses'] = ({ pageSize }) => (pageSize === 1 ? { pendingRevision: passes.shift() } : {});
  expect(await set()).toMatchObject({ exitCode: 0 });
  expect(passes).toEqual([6n]);
});

test('a dry run of a rollback without the rights for a preview says what it did not check', async () => {
  member.handlers['Environments.Diff'] = () => ({ leftExists: true, rightExists: true });
  member.handlers['Environments.Preview'] = () => new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'denied');
  expect(await run('rollback a 1 --dry-run'.split(' '), { env: { ENV_CLI_ENDPOINT: member.address } })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('checks neither schemas nor dependents'),
  });
});
