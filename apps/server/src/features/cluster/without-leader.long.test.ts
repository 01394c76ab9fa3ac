import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Cluster } from '@env-cli/wire';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { Program } from '../../testing/program.ts';
import { type CallFailed, TestClient } from '../../testing/test-server.ts';

const folder = useFolder();
let ports: readonly number[];
let programs: Program[];
let client: TestClient;

function start(memberId: number, ...flags: string[]): Program {
  return new Program([
    `--member-id=${memberId}`,
    `--data-dir=${join(folder, `member-${memberId}`)}`,
    `--listen=127.0.0.1:${ports[memberId]}`,
    `--peer-listen=127.0.0.1:${ports[memberId + 3]}`,
    '--metrics-port=0',
    '--plain-secrets',
    '--insecure',
    ...flags,
  ]);
}

beforeAll(async () => {
  ports = await freePorts(7);
  const members = `--members=1=127.0.0.1:${ports[4]},2=127.0.0.1:${ports[5]}`;
  programs = [1, 2].map((memberId) => start(memberId, '--bootstrap', members));
  await Promise.all(programs.map((program) => program.ready()));
  client = new TestClient(`127.0.0.1:${ports[1]}`);
  await programs[1]!.stop('SIGKILL');
  // Wait until the other member detects that it is alone.
  while ((await client.call(Cluster, 'status', {})).leaderId !== 0n);
});
afterAll(async () => {
  client.close();
  await Promise.all(programs.map((program) => program.stop('SIGKILL')));
});

test.each([
  ['addMember', { memberId: 3n, peerAddress: '127.0.0.1:1' }],
  ['replaceMember', { memberId: 2n, newMemberId: 3n, peerAddress: '127.0.0.1:1' }],
  ['promoteMember', { memberId: 2n }],
  ['removeMember', { memberId: 2n }],
  ['transferLeader', {}],
] as const)('without a leader, %s reports before the client deadline that nothing was proposed', async (method, request) => {
  const error = await client.call(Cluster, method, request, { deadlineMs: 5_000 }).catch((failed: CallFailed) => failed);
  expect(error).toMatchObject({ reason: 'NO_LEADER', message: expect.stringMatching(/nothing was proposed.*"A lost majority"/) });
});

test('a joining member reports if no member in --members responds', async () => {
  const joining = start(3, '--join', `--members=1=127.0.0.1:${ports[5]},3=127.0.0.1:${ports[6]}`);
  programs.push(joining);
  await joining.waitForOutput('member 3 cannot join: no member of the cluster responds. Check that members of the cluster run');
  expect(joining.output).toContain(`member 1 at 127.0.0.1:${ports[5]} does not respond`);
});
