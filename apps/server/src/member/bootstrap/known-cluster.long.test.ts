import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { hexOf } from '@env-cli/support';

import { restoreMember } from '../../subcommands/restore/restore-member.ts';
import type { Member } from '../member.ts';
import { TestMembers, setProposal, testDeadline } from '../testing/test-members.ts';
import { knownClusterOf } from './known-cluster.ts';

let members: TestMembers;
const other = 'c0ffee'.padEnd(32, '0');
const known = (id: string) => ({ knownCluster: knownClusterOf(id) });

/** The id of the running cluster. */
function clusterId(): string {
  return hexOf(members.running[0]!.identity.clusterId);
}

describe('a member with server.cluster_id', () => {
  let own: string;
  beforeAll(async () => {
    members = await TestMembers.create(2);
    await members.startAll();
    own = clusterId();
    await (await members.leader()).propose(setProposal('a', 'V', '1'), testDeadline());
    await (await members.leader()).backUp(join(members.directory, 'backup'), { checked: true });
    await Promise.all([1, 2].map((memberId) => members.stop(memberId)));
  });
  afterAll(() => members.close());

  test('a member with server.cluster_id starts with a data directory of that cluster', async () => {
    await Promise.all([1, 2].map((memberId) => members.start(memberId, known(own))));
    expect(clusterId()).toBe(own);
    await Promise.all([1, 2].map((memberId) => members.stop(memberId)));
  });

  test('a member with server.cluster_id refuses the data directory of another cluster and names both clusters', async () => {
    await expect(members.start(1, known(other))).rejects.toThrow(
      new RegExp(`member-1 belongs to cluster ${own}, and server.cluster_id names ${other}`),
    );
  });

  test('a member with server.cluster_id refuses the backup of another cluster and leaves no data directory', async () => {
    const { members: list } = members.options(1).bootstrap!;
    const restored = {
      from: join(members.directory, 'backup'),
      dataDir: join(members.directory, 'new'),
      memberId: 1,
      members: list,
    };
    await expect(restoreMember({ ...restored, ...known(other) })).rejects.toThrow(/backup belongs to cluster/);
    await expect(restoreMember({ ...restored, ...known(own) })).resolves.toMatchObject({ backup: { clusterId: own } });
  });

  test('a member with server.cluster_id bootstraps no new cluster when all data directories are lost', async () => {
    for (const memberId of [1, 2]) rmSync(members.options(memberId).dataDir, { recursive: true });
    // The second start finds an existing empty directory.
    for (const memberId of [1, 2, 1]) {
      await expect(members.start(memberId, known(own))).rejects.toThrow(
        new RegExp(`it is empty, and server.cluster_id says that this member belongs to cluster ${own}.*restore a backup`, 's'),
      );
    }
  });

  test('a member with server.cluster_id creates no first entry with a data directory that was never part of a cluster', async () => {
    // The member claims the directory immediately, and then waits for the other member.
    const begun = new AbortController();
    const first = members.start(1, { signal: begun.signal });
    begun.abort();
    await expect(first).rejects.toThrow(/aborted/);

    const abort = new AbortController();
    const second = members.start(2, { signal: abort.signal });
    await expect(members.start(1, known(own))).rejects.toThrow(/no cluster was bootstrapped with it yet/);
    abort.abort();
    await expect(second).rejects.toThrow(/aborted/);
  });
});

test('a member with server.cluster_id joins no other cluster and stores no data of it', async () => {
  members = await TestMembers.create(2);
  try {
    const { members: list } = members.options(1).bootstrap!;
    const leader = await members.start(1, { bootstrap: { members: [list[0]!] } });
    const joining = { bootstrap: null, join: { members: list } };
    const refused = members.start(2, { ...joining, ...known(other) });
    refused.catch(() => undefined);
    const added = await waitForHello(leader, list[1]!);
    await leader.propose({ ...setProposal('a', 'V', '1'), body: { kind: 'add-member', member: added } }, testDeadline());
    await leader.request({ kind: 'change', changes: [{ kind: 'add', member: 2 as never, as: 'joining' }] }, testDeadline());
    await expect(refused).rejects.toThrow(new RegExp(`belongs to cluster ${clusterId()}, and server.cluster_id names ${other}`));
    const joined = await members.start(2, { ...joining, ...known(clusterId()) });
    expect(joined.identity.clusterId).toEqual(leader.identity.clusterId);
  } finally {
    await members.close();
  }
});

test('a permit with the id of server.cluster_id allows one bootstrap', async () => {
  members = await TestMembers.create(1);
  try {
    const { dataDir } = members.options(1);
    const permit = join(dataDir, 'new-cluster');
    mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    writeFileSync(permit, `${other}\n`);
    await expect(members.start(1, known('1'.repeat(32)))).rejects.toThrow('it is empty');
    await members.start(1, known(other));
    expect([clusterId(), existsSync(permit)]).toEqual([other, false]);
  } finally {
    await members.close();
  }
});

/** Waits until a member responds to a hello. Returns its identity for the cluster. */
async function waitForHello(leader: Member, { memberId, address }: { readonly memberId: number; readonly address: string }) {
  for (;;) {
    const reply = await leader.request({ kind: 'send-hello', memberId, address, withinMs: 1_000 }, testDeadline());
    if (reply.kind === 'hello-received') return { memberId, address, diskId: reply.diskId };
  }
}
