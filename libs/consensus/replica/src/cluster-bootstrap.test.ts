import { describe, expect, test } from '@jest/globals';
import type { MemberIdentity } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { ClusterBootstrap, type BootstrapStore, type FirstEntry } from './cluster-bootstrap.ts';
import { noDiskClaims } from './disk-claims.ts';
import { type Hello, type HelloExpectation, joiningBootstrapId, protocolRange, refuseHello } from './hello.ts';

const bootstrapId = new Uint8Array(16).fill(7);
const initialMembers = [1, 2, 3].map((memberId) => ({ memberId, address: `host${memberId}:1` }));

function disk(name: number): Uint8Array {
  return new Uint8Array(16).fill(name);
}

let entryCount = 0;

function compose(members: readonly MemberIdentity[]): Uint8Array {
  // Replaces the 16 random bytes of a cluster id: different for each call.
  const writer = new ByteWriter().raw(disk(100 + ++entryCount));
  for (const { memberId, diskId, address } of members) writer.u32(memberId).raw(diskId).text(address);
  return writer.take();
}

function read(bytes: Uint8Array): FirstEntry {
  const reader = new ByteReader(bytes);
  const found = { clusterId: reader.raw(16), epoch: 1, members: [] as MemberIdentity[] };
  while (reader.remaining > 0) found.members.push({ memberId: reader.u32(), diskId: reader.raw(16), address: reader.text() });
  return found;
}

/** The bootstrap data that survives a restart of the member. */
class MemoryBootstrapStore implements BootstrapStore {
  followedDiskId: Uint8Array | null = null;
  firstEntry: Uint8Array | null = null;

  followDisk(coordinatorDiskId: Uint8Array): void {
    this.followedDiskId = coordinatorDiskId;
  }

  saveFirstEntry(firstEntry: Uint8Array): void {
    this.firstEntry = firstEntry;
  }
}

function member(
  memberId: number,
  diskName = memberId,
  store = new MemoryBootstrapStore(),
  id = bootstrapId,
): ClusterBootstrap & { readonly store: MemoryBootstrapStore } {
  const bootstrap = new ClusterBootstrap(
    {
      bootstrapId: id,
      memberId,
      diskId: disk(diskName),
      apiAddress: '',
      featureLevel: 8,
      startNonce: 1,
      initialMembers,
      compose,
      read,
    },
    store,
  );
  return Object.assign(bootstrap, { store });
}

/** Sends the hello of `initiator` to `responder`, and the reply back. Returns the refusal code, or null. */
function exchangeHello(
  initiator: ClusterBootstrap,
  initiatorId: number,
  responder: ClusterBootstrap,
  responderId: number,
): string | null {
  const reply = responder.receiveHello(initiator.hello(responderId));
  if ('refusal' in reply) return reply.refusal.code;
  expect(reply.welcome.hello.memberId).toBe(responderId);
  void initiatorId;
  return initiator.receiveReply(reply.welcome)?.code ?? null;
}

describe('a cluster is bootstrapped only once', () => {
  test('the member with the lowest id creates the first entry after all members replied, and the others adopt it', () => {
    const [one, two, three] = [member(1), member(2), member(3)];
    exchangeHello(one, 1, two, 2);
    expect(one.firstEntry).toBeNull();
    exchangeHello(two, 2, three, 3);
    expect(two.firstEntry).toBeNull();
    exchangeHello(one, 1, three, 3);
    expect(read(one.firstEntry!).members.map(({ memberId, diskId }) => [memberId, diskId[0]])).toEqual([
      [1, 1],
      [2, 2],
      [3, 3],
    ]);
    exchangeHello(two, 2, one, 1);
    // A member that is not the coordinator can also provide the first entry.
    exchangeHello(three, 3, two, 2);
    expect([two.firstEntry, three.firstEntry]).toEqual([one.firstEntry, one.firstEntry]);
    expect(three.store.firstEntry).toEqual(one.firstEntry);
  });

  test('a member follows only one disk of the coordinator, even after a restart', () => {
    const store = new MemoryBootstrapStore();
    exchangeHello(member(1), 1, member(2, 2, store), 2);
    const wiped = member(1, 9);
    expect(exchangeHello(wiped, 1, member(2, 2, store), 2)).toBe('other-disk');
    exchangeHello(wiped, 1, member(3), 3);
    expect(wiped.firstEntry).toBeNull();
  });

  test('members with the first entry refuse a coordinator whose disk was wiped after the bootstrap', () => {
    const [one, two, three] = [member(1), member(2), member(3)];
    exchangeHello(one, 1, two, 2);
    exchangeHello(one, 1, three, 3);
    exchangeHello(two, 2, one, 1);
    const wiped = member(1, 9);
    expect(exchangeHello(wiped, 1, two, 2)).toBe('other-disk');
    // This member follows the old disk, although it never got the first entry.
    expect(exchangeHello(wiped, 1, three, 3)).toBe('other-disk');
  });

  test('the cluster refuses a member whose disk was wiped during the bootstrap', () => {
    const [one, two, three] = [member(1), member(2), member(3)];
    exchangeHello(one, 1, two, 2);
    exchangeHello(one, 1, three, 3);
    expect(exchangeHello(member(3, 8), 3, one, 1)).toBe('other-disk');
    expect(exchangeHello(two, 2, one, 1)).toBeNull();
  });

  test('each bootstrap creates another cluster id, even with the same member list', () => {
    const [first, second] = [1, 2].map(() => {
      const [one, two, three] = [member(1), member(2), member(3)];
      expect(one.hello(2).clusterId).toBeNull();
      exchangeHello(one, 1, two, 2);
      exchangeHello(one, 1, three, 3);
      exchangeHello(two, 2, one, 1);
      expect(two.hello(1).clusterId).toEqual(one.hello(2).clusterId);
      return read(two.firstEntry!).clusterId;
    });
    expect(first).not.toEqual(second);
  });

  test('a new cluster uses the lowest feature level of its members', () => {
    const levels: number[] = [];
    const memberAtLevel = (memberId: number, featureLevel: number): ClusterBootstrap =>
      new ClusterBootstrap(
        {
          bootstrapId,
          memberId,
          diskId: disk(memberId),
          apiAddress: '',
          featureLevel,
          startNonce: 1,
          initialMembers,
          compose: (members, level) => {
            levels.push(level);
            return compose(members);
          },
          read,
        },
        new MemoryBootstrapStore(),
      );
    const [one, two, three] = [memberAtLevel(1, 10), memberAtLevel(2, 8), memberAtLevel(3, 9)];
    exchangeHello(one, 1, two, 2);
    exchangeHello(one, 1, three, 3);
    expect(levels).toEqual([8]);
  });

  test('a cluster with one member bootstraps without peers', () => {
    const store = new MemoryBootstrapStore();
    const options = {
      bootstrapId,
      memberId: 1,
      diskId: disk(1),
      apiAddress: '',
      featureLevel: 8,
      startNonce: 1,
      compose,
      read,
    };
    expect(new ClusterBootstrap({ ...options, initialMembers: initialMembers.slice(0, 1) }, store).firstEntry).toEqual(
      store.firstEntry,
    );
    expect(store.firstEntry).not.toBeNull();
  });
});

describe('the check of a hello', () => {
  const own: HelloExpectation = {
    bootstrapId,
    clusterId: disk(50),
    epoch: 2,
    memberId: 1,
    diskIds: new Map([
      [1, disk(1)],
      [2, disk(2)],
    ]),
    memberIdLast: 3,
    initialMembers: [],
    featureLevel: 9,
  };
  const hello: Hello = {
    bootstrapId,
    clusterId: disk(50),
    epoch: 2,
    memberId: 2,
    diskId: disk(2),
    toMemberId: 1,
    protocolMin: protocolRange.min,
    protocolMax: protocolRange.max,
    featureLevel: 9,
    apiAddress: 'a:1',
    coordinatorDiskId: null,
    startNonce: 1,
    found: noDiskClaims,
  };

  test.each([
    ['is accepted from a member with its own disk', {}, null],
    ['is refused from another cluster', { clusterId: disk(8) }, 'other-cluster'],
    ['is refused from an earlier cluster with the same member list', { clusterId: disk(51), diskId: disk(9) }, 'other-cluster'],
    ['is refused from the cluster before its restore', { epoch: 1 }, 'other-cluster'],
    ['is accepted with another bootstrap id if the cluster id is the same', { bootstrapId: disk(8) }, null],
    ['is accepted during a bootstrap with the same member list', { clusterId: null, epoch: 0 }, null],
    ['is refused during a bootstrap with another member list', { clusterId: null, bootstrapId: disk(8) }, 'other-cluster'],
    ['is refused if it is for another member', { toMemberId: 5 }, 'not-me'],
    ['is refused from a member with the same id', { memberId: 1 }, 'same-member'],
    ['is refused from a member that is not in the configuration', { memberId: 4 }, 'unknown-member'],
    ['is refused from a removed member', { memberId: 3, diskId: disk(3) }, 'removed-member'],
    ['is accepted from a joining member that was added', { clusterId: null, epoch: 0, bootstrapId: joiningBootstrapId }, null],
    [
      'is refused from a joining member with another disk than the added one',
      { clusterId: null, bootstrapId: joiningBootstrapId, diskId: disk(9) },
      'other-disk',
    ],
    [
      'is refused from a joining member that was not added',
      { clusterId: null, bootstrapId: joiningBootstrapId, memberId: 4 },
      'unknown-member',
    ],
    ['is refused from a member with another disk', { diskId: disk(9) }, 'other-disk'],
    [
      'is refused with a later protocol version',
      { protocolMin: protocolRange.max + 1, protocolMax: protocolRange.max + 1 },
      'protocol',
    ],
    ['is refused with an earlier protocol version', { protocolMin: 0, protocolMax: protocolRange.min - 1 }, 'protocol'],
    ['is refused from a version without support for all commands', { featureLevel: 8 }, 'feature-level'],
  ] as const)('a hello %s', (_why, changes, code) => {
    expect(refuseHello(own, { ...hello, ...changes })?.code ?? null).toBe(code);
  });

  test('a member that supports less than the floor is refused with the way, also by a cluster at its own level', () => {
    expect(refuseHello({ ...own, featureLevel: 7 }, { ...hello, featureLevel: 7 })).toEqual({
      code: 'feature-level',
      message: expect.stringContaining('stop all members, and start all of them with the newer version'),
    });
  });
});
