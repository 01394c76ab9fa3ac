import { timestampFromDate } from '@bufbuild/protobuf/wkt';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { failureOf } from '../../errors/failure.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { run, type RunResult } from '../../testing/run-program.ts';

const tokenEnd = '2026-12-23T08:02:00.400Z';
let member: FakeMember;

beforeAll(async () => {
  const own = { role: 'maintainer', namespace: 'default', expireTime: timestampFromDate(new Date('2027-06-01')) };
  member = await FakeMember.start({
    'Access.WhoAmI': () => ({ grants: [own] }),
    'Access.Show': () => ({}),
    'Access.Change': () => ({ changed: true }),
    'Access.CreateToken': () => ({ id: '7', token: 'envcli_1', expireTime: timestampFromDate(new Date(tokenEnd)) }),
  });
});
afterAll(() => member.stop());

const create = (...flags: string[]): Promise<RunResult> => run(['token', 'create', 'blog/web', '-e', member.address, ...flags]);

test('the grant of a new token ends with the token, and not by the clock of the command line', async () => {
  expect((await create('--read', 'blog/prod')).exitCode).toBe(0);
  const { request } = member.calls.findLast(({ method }) => method === 'Access.Change')!;
  expect(request).toMatchObject({ edits: [{ give: { expireTime: tokenEnd } }] });
});

test('too many addresses for a connection are not blamed on the CA', async () => {
  const urls = Array.from({ length: 3_000 }, (_, at) => `https://host${at}:443`).join();
  expect((await create('-o', 'connection', '--program-url', urls)).stderr).toContain('at most 16 addresses');
});

test('an error repeats only the start of a very long argument', () => {
  const violations = [{ field: 'edits[0].give.environments', description: 'is too long' }];
  const error = Object.assign(new Error(), { name: 'EnvCliError', reason: 'INVALID_FIELD', details: { violations } });
  const { message } = failureOf(error, { grants: [{ subject: 's', environments: 'a'.repeat(100_000) }] }, new Date());
  expect(message).toMatch(/^'a{1,300}…: is too long/);
});
