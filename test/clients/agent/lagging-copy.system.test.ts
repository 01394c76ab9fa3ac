import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { connect } from '@env-cli/client';
import { beforeEach, expect, test } from '@jest/globals';

import { PolledEnvironment, readersOf } from '../../../apps/cli/src/programs/lambda/polled-environment.ts';
import { FakeHistoryMember, historyName } from '../../../libs/clients/client/src/testing/fake-history-member.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import type { Result } from '../../kit/program.ts';
import { userAt } from '../../kit/user.ts';

const lagMs = 600_000;
let folder: string;
let member: FakeHistoryMember;

beforeEach(async () => {
  folder = useFolder();
  writeIn(folder, 'key', randomBytes(32));
  member = closedAtEnd(await new FakeHistoryMember().connect());
  member.set('1');
  member.set('2');
  member.behind = { revision: 1, sinceMs: performance.now() - lagMs };
});

const cli = (verb: string, ...args: readonly string[]): Promise<Result> =>
  userAt(member.address).attempt([verb, historyName, '--consistency=eventual', ...args]);

test('run warns of a copy that falls behind, and takes no values beyond --max-age from it', async () => {
  const cache = [`--cache-dir=${join(folder, 'cache')}`, `--cache-key-file=${join(folder, 'key')}`];
  const warned = { exitCode: 0, stderr: expect.stringContaining('can be outdated: the home is silent') };
  expect(await cli('run', '--', 'true')).toMatchObject(warned);
  expect(await cli('run', ...cache, '--max-age=5m', '--', 'true')).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('older than --max-age: the home is silent'),
  });
  expect(await cli('run', ...cache, '--max-age=1h', '--', 'true')).toMatchObject(warned);
});

test('agent --once writes no values beyond --max-age from a copy', async () => {
  const file = join(folder, 'till.json');
  expect((await cli('agent', '--once', `--file=${file}`, '--max-age=5m')).exitCode).toBe(5);
  expect(existsSync(file)).toBe(false);
  expect((await cli('agent', '--once', `--file=${file}`)).stderr).toContain('from the cluster; the home is silent.');
});

test('the Lambda extension includes the lag in the age, and does not go back at a member that is behind', async () => {
  const client = closedAtEnd(await connect(member.address, { consistency: 'eventual' }));
  const environment = new PolledEnvironment(historyName);
  const refresh = (): Promise<string | null> => environment.refresh({ ...readersOf(client, 60_000), mirror: null });
  expect(await refresh()).toBe('the home is silent');
  expect((environment.served as { ageMs: number }).ageMs).toBeGreaterThanOrEqual(lagMs);
  for (const behind of [null, { revision: 1 }, { revision: 0 }]) {
    member.behind = behind;
    expect([await refresh(), environment.served]).toMatchObject([null, { revision: 2 }]);
  }
});
