import { connect } from '@env-cli/client';
import { UseState } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

const web = { principal: 'web', host: '10.0.0.1', subscribed: true };
const silent = 'member 2 does not respond';
let member: FakeMember;
let isWritten: boolean;

beforeAll(async () => {
  member = await FakeMember.start({
    'Environments.Get': () => ({ environment: { name: 'a', modifyRevision: 3n } }),
    'Environments.BatchGet': () => ({}),
    'Environments.Preview': () => ({}),
    'Environments.Write': () => {
      isWritten = true;
      return { revision: 4n, changed: true };
    },
  });
});
beforeEach(() => {
  isWritten = false;
  member.handlers['Environments.Uses'] = () => ({});
});
afterAll(() => member.stop());

const cli = (line: string, stdin = '') => run(line.split(' '), { env: { ENV_CLI_ENDPOINT: member.address }, stdin });

test('instances shows who is behind, and prints a principal as text', async () => {
  const instances = [
    { ...web, revision: 3n },
    { principal: 'job\u001b[2J', host: '10.0.0.2', revision: 4n },
  ];
  member.handlers['Environments.Instances'] = () => ({ revision: 4n, instances });
  const { exitCode, stdout, stderr } = await cli('instances a');
  expect([exitCode, stderr]).toEqual([0, 'Revision 4 was sent to 1 of 2 instances.\n']);
  expect(stdout).toMatch(/web +10\.0\.0\.1 +3 +behind +yes\n.*10\.0\.0\.2 +4 +current +no/);
  expect(stdout).not.toContain('\u001b');
});

test.each(['', ' -o json'])('instances%s fails for an incomplete list, and for a wrong name', async (form) => {
  member.handlers['Environments.Instances'] = ({ name }) => (name === 'a' ? { revision: 4n, incomplete: [silent] } : {});
  expect(await cli(`instances a${form}`)).toMatchObject({ exitCode: 5, stderr: expect.stringContaining(silent) });
  expect(await cli(`instances b${form}`)).toMatchObject({ exitCode: 3 });
});

test.each([
  ['set a A=1', ''],
  ['import - --format jsonl', '{"name":"a","variables":{}}'],
  ['apply -f -', '{apiVersion: env-cli.io/v1, kind: Environment, spec: {name: a, variables: [{name: A, value: x}]}}'],
])('%s --wait sent succeeds only with a complete list that has a subscribed instance', async (line, stdin) => {
  const current = [{ ...web, revision: 4n }];
  for (const [list, exitCode, message] of [
    [{ instances: current }, 0, 'Sent to 1 subscribed instance.'],
    [{ instances: current, incomplete: [silent] }, 5, `incomplete: ${silent}`],
    [{ incomplete: [silent] }, 5, `incomplete: ${silent}`],
    [{ instances: [{ ...web, revision: 4n, subscribed: false }] }, 5, 'no instance is subscribed'],
  ] as const) {
    member.handlers['Environments.Instances'] = () => ({ revision: 4n, ...structuredClone(list) }) as never;
    expect(await cli(`${line} --wait sent`, stdin)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) });
  }
});

test('--wait sent waits for a pending dependent, and then for its instance', async () => {
  const passes = [4n, 4n];
  const revisions = [3n, 3n, 6n];
  member.handlers['Environments.Uses'] = ({ pageSize }) =>
    pageSize === 1 ? { pendingRevision: passes.shift() } : { uses: [{ environment: 'child', state: UseState.CURRENT }] };
  member.handlers['Environments.Instances'] = ({ name }) => {
    if (name === 'a') return { revision: 4n };
    const isResolved = passes.length === 0;
    return { revision: isResolved ? 6n : 3n, instances: [{ ...web, revision: isResolved ? revisions.shift() : 3n }] };
  };
  expect([(await cli('set a A=1 --wait sent')).exitCode, revisions]).toEqual([0, []]);
});

test('--wait sent fails for a frozen, a hidden and an unreadable dependent, and names the causes', async () => {
  const uses = [{ environment: 'cold', state: UseState.FROZEN }, { environment: 'closed' }];
  member.handlers['Environments.Uses'] = () => ({ uses, hidden: 1 });
  member.handlers['Environments.Instances'] = ({ name }) =>
    name === 'closed'
      ? new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'denied')
      : { revision: 4n, instances: [{ ...web, revision: 4n }] };
  const { exitCode, stderr } = await cli('set a A=1 --wait sent');
  expect(exitCode).toBe(5);
  for (const part of ['web at 10.0.0.1 has revision 4 of cold, which is frozen', 'hide dependents of a', 'instances of closed'])
    expect(stderr).toContain(part);
});

test('an instance that leaves or stays behind after the write is named at the end of the wait', async () => {
  const stalled = { ...web, host: '10.0.0.2', revision: 3n };
  const stop = new AbortController();
  let polls = 0;
  member.handlers['Environments.Instances'] = () => {
    if (isWritten && ++polls === 3) stop.abort();
    return isWritten ? { revision: 4n, instances: [stalled] } : { revision: 3n, instances: [{ ...web, revision: 3n }, stalled] };
  };
  const client = await connect(member.address);
  const { sent } = await client.environments.set('a', { A: '1' }, { awaitSent: {}, signal: stop.signal });
  await client.close();
  expect(sent).toMatchObject({ count: 0, behind: [{ state: 'disconnected' }, { state: 'waiting' }], incomplete: [] });
});
