import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server } from 'node:tls';

import { createAuthority, issue } from '@env-cli/certificates';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import type { Invocation } from '../../../invocation.ts';
import { Job } from '../job.ts';
import { belongsTo, type Reached } from '../machine-survey.ts';
import { type Machine, Unreachable } from '../machine.ts';
import type { MachineState } from '../plan.ts';
import { lostMembers } from '../renew/lost-members.ts';
import { requireStillDown, requireStopped } from './old-cluster.ts';
import { requireCompleteFolder } from './replacement-checks.ts';

const local = '127.0.0.1';
const tomlOf = (id: string): string => `[server]\ncluster_id = "${id}"\nmember_id = 1\ndata_dir = "d"\nlisten = "l"\n`;
const [ours, theirs] = [tomlOf('c1'), `# Replaces c1\n${tomlOf('c2')}[backup]\nurl = "s3://b/c1"\n`];
let folder: ClusterFolder;
let member: Server;
let address: string;

beforeAll(async () => {
  folder = ClusterFolder.unchecked(mkdtempSync(join(tmpdir(), 'env-cli-old-'))).with({
    machines: 'member-1 one\nmember-2 two\nmember-3 three\n',
    'member-1/member.toml': ours,
    'sent-states': 'sent\n',
  });
  const { certificate, key } = await issue(await createAuthority(), { memberId: 1, hosts: [local] }, 1);
  member = createServer({ cert: certificate, key }, (socket) => socket.on('error', () => undefined).end());
  await once(member.listen(0, local), 'listening');
  address = `${local}:${(member.address() as AddressInfo).port}`;
});
afterAll(() => {
  member.close();
  rmSync(folder.path, { recursive: true });
});

function machine(host: string, found: Partial<MachineState> = {}): Reached {
  const running = { configuration: ours, nextConfiguration: null, hasData: true, isRunning: true, isEnabled: true };
  return { host, found: { ...running, record: { hashes: {}, digest: 'sent' }, ...found } as MachineState };
}

/** ssh reaches only these machines. */
function jobWith(machines: readonly Reached[], knowsLeader = false): Job {
  const job = new Job({} as Invocation, folder, {});
  job.machine = (host) => {
    const found = machines.find((each) => each.host === host)?.found;
    const session = { inspect: () => Promise.resolve(found), call: () => Promise.resolve(knowsLeader) };
    return found === undefined
      ? Promise.reject(new Unreachable(`cannot reach ${host}`, 'Check ssh', false))
      : Promise.resolve(session as unknown as Machine);
  };
  return job;
}

test.each([
  ['its own file', ours, true],
  ['a damaged file', ours.replace('cluster_id =', 'cluster_id'), true],
  ['the file of another cluster that mentions its id', theirs, false],
])('a cluster recognizes %s', (_, configuration, isOwn) => {
  expect(belongsTo('c1', machine('one', { configuration }))).toBe(isOwn);
});

test('a continued restore proposes to stop only a member of its own cluster', async () => {
  await expect(requireStopped(jobWith([machine(local)]), [address])).rejects.toThrow('systemctl disable');
  await expect(requireStopped(jobWith([machine(local, { configuration: theirs })]), [address])).resolves.toEqual([]);
  await expect(requireStopped(jobWith([]), [address])).rejects.toThrow(/can belong to the old cluster.*\n.*\nCheck ssh$/);
});

test('a restore stops no survivor if a machine has returned since its plan', async () => {
  const old = { survivors: [machine('three')], unchecked: [], uncheckedAddresses: [], silent: [], canHaveMajority: true };
  await expect(requireStillDown(jobWith(old.survivors), old)).resolves.toBeUndefined();
  await expect(requireStillDown(jobWith(old.survivors, true), old)).rejects.toThrow('has a leader');
  await expect(requireStillDown(jobWith(old.survivors), { ...old, uncheckedAddresses: [address] })).rejects.toThrow(
    `responds again at ${address}`,
  );
});

test('a folder is outdated if another copy has installed a member on a machine that it lacks', () => {
  const record = { hashes: {}, digest: 'other' };
  const job = jobWith([]);
  const check = (found: Partial<MachineState>) => () => requireCompleteFolder(job, [machine('four', found)], []);
  expect(check({ record })).toThrow(/is outdated.*cluster fetch .* --machines four/);
  expect(check({ record, isRunning: false, isEnabled: false })).not.toThrow();
  expect(check({})).not.toThrow();
});

test('without the key of the CA, a renewal leaves out an empty machine, whose replacement needs that key', async () => {
  const empty = machine('three', { configuration: null, hasData: false, isRunning: false });
  expect(await lostMembers(jobWith([machine('one'), machine('two'), empty]), false)).toMatchObject([{ id: 3 }]);
  expect(await lostMembers(jobWith([machine('one'), empty]), false)).toEqual([]);
});
