import { connect } from '@env-cli/client';
import { Redactions, Regions } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../testing/fake-member.ts';
import { run } from '../testing/run-program.ts';
import { notesOfRunningPrograms } from '../verbs/lifecycle/running-programs.ts';

const failure = new FakeRefusal('INTERNAL', 'INTERNAL', 'the read failed');
let member: FakeMember;

beforeEach(async () => {
  member = await FakeMember.start(
    {
      'Access.Change': () => ({ changed: true }),
      'Access.Show': () => ({ grants: [{ subject: 'lea', role: 'viewer', namespace: 'default', environments: 'app' }] }),
      'Access.Tokens': () => ({}),
      'Access.WhoAmI': () => ({}),
      'Cluster.Compact': () => ({}),
      'Environments.BatchGet': () => ({}),
      'Environments.History': () => ({}),
      'Environments.Preview': () => ({}),
      'Environments.Write': () => ({ changed: true, revision: 5n }),
      'Redactions.Redact': () => ({}),
      'Regions.List': () => ({}),
      'Regions.Status': () => ({}),
    },
    [Redactions, Regions],
  );
});
afterEach(() => member.stop());

test.each([
  ['cluster compact 3 --yes', 'Regions.Status', 'whether other regions still need this history'],
  ['redact app PASSWORD --yes', 'Environments.List', 'whether a rotation has also stored these values'],
  ['set app A=1', 'Environments.Preview', 'what else this write causes'],
  ['link revoke base app', 'Environments.Preview', 'what else this write causes'],
  ['access revoke lea viewer app', 'Regions.List', 'whether other regions need the same command'],
  ['access revoke lea viewer app', 'Access.WhoAmI', 'whether access control is on'],
])('%s succeeds although %s fails, and says what it could not check', async (line, method, question) => {
  const args = [...line.split(' '), '-e', member.address];
  expect(await run(args)).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('Could not check') });
  member.handlers[method] = () => failure;
  expect(await run(args)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(`Could not check ${question}: the read failed`),
  });
});

test('a rename reports failed lists of instances once, and still names the programs of the other lists', async () => {
  member.handlers['Environments.Instances'] = ({ name }) =>
    name === 'web' ? { instances: [{ principal: 'shop', subscribed: true }] } : failure;
  const client = await connect(member.address);
  try {
    expect(await notesOfRunningPrograms(client, ['base', 'api', 'web'], { from: 'A', to: 'B' })).toEqual([
      'Could not check which running programs read A: the read failed',
      'Warning: these running programs lose A with this change: shop. Make them read B.',
    ]);
  } finally {
    await client.close();
  }
});
