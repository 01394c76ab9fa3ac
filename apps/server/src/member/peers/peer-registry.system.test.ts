import { describe, expect, test } from '@jest/globals';
import { type Hello, introductionOf, noDiskClaims } from '@env-cli/replica';

import { PeerRegistry } from './peer-registry.ts';

const id = (byte: number): Uint8Array => new Uint8Array(16).fill(byte);
const firstEntry = new Uint8Array(100).fill(5);
const addressOf = (memberId: number): string => `10.0.0.${memberId}:7381`;
const memberOf = (memberId: number) => ({ memberId, diskId: id(memberId), address: addressOf(memberId) });
const known = (...memberIds: readonly number[]) => ({
  members: memberIds.map(memberOf),
  memberIdLast: Math.max(...memberIds),
  featureLevel: 1,
  replacements: new Map<number, number>(),
});

function registryOf(memberId: number): PeerRegistry {
  return new PeerRegistry({
    bootstrapId: id(9),
    clusterId: id(8),
    epoch: 1,
    memberId,
    diskId: id(memberId),
    apiAddress: `api${memberId}:1`,
    featureLevelMax: 8,
    startNonce: memberId,
    firstEntry,
  });
}

/** The registry of member 3, which was offline when members 4 and higher were added. */
function outdatedRegistry(): PeerRegistry {
  const registry = registryOf(3);
  registry.update(known(1, 2, 3));
  return registry;
}

const helloOf = (memberId: number, changes: Partial<Hello> = {}): Hello => ({
  ...registryOf(memberId).hello(3, noDiskClaims),
  ...changes,
});
const introduced = (hello: Hello, by = firstEntry) => introductionOf(by, hello, addressOf(hello.memberId));

/** The registry of member 3, which joined and has no state yet. Its configuration names itself and member 2. */
function joiningRegistry(): PeerRegistry {
  const registry = registryOf(3);
  registry.update({ ...known(1, 2), memberIdLast: 0 });
  registry.startWithoutState([memberOf(3), { memberId: 2, address: 'told:7381' }]);
  return registry;
}

describe('peers that were added while a member was offline', () => {
  test('a member admits an unknown peer with a valid proof and stores its address', () => {
    const registry = outdatedRegistry();
    const hello = helloOf(4);
    expect(registry.refuse(hello)).toMatchObject({ code: 'unknown-member' });
    expect(registry.admit(hello, introduced(hello))).toBe(true);
    expect(registry.refuse(hello)).toBeNull();
    expect(registry.reachable).toContainEqual(memberOf(4));
    // A repeated introduction adds no address.
    expect(registry.admit(hello, introduced(hello))).toBe(false);
    // The state does not contain the peer yet.
    expect(registry.others).toEqual([1, 2].map(memberOf));
  });

  test('a peer introduces itself only after its own state contains it', () => {
    const registry = registryOf(4);
    registry.update(known(1, 2));
    expect(registry.introduction(3)).toBeNull();
    registry.update(known(1, 2, 4));
    expect(outdatedRegistry().admit(helloOf(4), registry.introduction(3)!)).toBe(true);
  });

  test.each([
    ['without the first entry', helloOf(4), introduced(helloOf(4), new Uint8Array(100).fill(6))],
    ['with the proof of another peer', helloOf(4), introduced(helloOf(5))],
    ['with an id that was used before', helloOf(1, { diskId: id(7) }), introduced(helloOf(1, { diskId: id(7) }))],
    ['that is not bootstrapped', helloOf(4, { clusterId: null, epoch: 0 }), introduced(helloOf(4))],
    ['of another cluster', helloOf(4, { clusterId: id(7) }), introduced(helloOf(4))],
  ])('a member refuses an unknown peer %s', (_why, hello, introduction) => {
    const registry = outdatedRegistry();
    expect(registry.admit(hello, introduction)).toBe(false);
    expect(registry.refuse(hello)).not.toBeNull();
    expect(registry.reachable).toEqual([1, 2].map(memberOf));
  });

  test('an unverified peer may only send messages and snapshots until the state contains it', () => {
    const registry = outdatedRegistry();
    const hello = helloOf(4);
    registry.admit(hello, introduced(hello));
    for (const refusal of [registry.refuseUnverified(hello), registry.refuseIdentity(hello)])
      expect(refusal).toMatchObject({ code: 'unknown-member' });
    expect(registry.refuseUnverified(hello)?.message).toContain('was added while this member was offline');
    registry.update(known(1, 2, 3, 4));
    expect([registry.refuseUnverified(hello), registry.refuseIdentity(hello)]).toEqual([null, null]);
  });

  test('a member updates the address of an unverified peer that has moved', () => {
    const registry = outdatedRegistry();
    registry.admit(helloOf(4), introduced(helloOf(4)));
    const moved = helloOf(4, { startNonce: 77 });
    expect(registry.admit(moved, introductionOf(firstEntry, moved, 'elsewhere:7381'))).toBe(true);
    expect(registry.reachable).toContainEqual({ ...memberOf(4), address: 'elsewhere:7381' });
  });

  test('a member refuses an unverified peer that returns with another disk', () => {
    const registry = outdatedRegistry();
    registry.admit(helloOf(4), introduced(helloOf(4)));
    const other = helloOf(4, { diskId: id(7) });
    expect(registry.admit(other, introduced(other))).toBe(false);
    expect(registry.refuse(other)).toMatchObject({ code: 'other-disk' });
  });

  test('a member admits at most 32 unverified peers', () => {
    const registry = outdatedRegistry();
    const hellos = Array.from({ length: 33 }, (_, at) => helloOf(4 + at));
    expect(hellos.map((hello) => registry.admit(hello, introduced(hello)))).toEqual([...Array<boolean>(32).fill(true), false]);
  });

  test('the state of a member decides about its unverified peers', () => {
    const registry = outdatedRegistry();
    for (const memberId of [4, 5, 6]) {
      registry.admit(helloOf(memberId), introduced(helloOf(memberId)));
      registry.recordHello(helloOf(memberId));
    }
    registry.update(known(1, 2, 3, 5));
    expect(registry.reachable).toEqual([1, 2, 5, 6].map(memberOf));
    expect(registry.refuse(helloOf(4))).toMatchObject({ code: 'removed-member' });
    // Data of removed peers is deleted.
    expect([4, 5, 6].map((memberId) => registry.apiAddress(memberId))).toEqual([null, 'api5:1', 'api6:1']);
  });
});

describe('a member without a state', () => {
  test('a member without a state knows the configured and the initial members', () => {
    expect(joiningRegistry().reachable).toEqual([memberOf(1), { memberId: 2, address: 'told:7381' }]);
  });

  test('a member without a state admits every peer with a valid proof', () => {
    const registry = joiningRegistry();
    const hello = helloOf(5);
    expect(registry.admit(hello, introduced(hello, new Uint8Array(100).fill(6)))).toBe(false);
    expect(registry.admit(hello, introduced(hello))).toBe(true);
    expect(registry.admit(hello, introduced(hello))).toBe(false);
    expect(registry.reachable.map(({ memberId }) => memberId)).toEqual([1, 2, 5]);
    // The first entry contains only the initial members, so the peer stays unverified.
    registry.update(known(1, 2));
    expect(registry.refuse(hello)).toBeNull();
    expect(registry.reachable.map(({ memberId, address }) => [memberId, address])).toEqual(
      [1, 2, 5].map((memberId) => [memberId, addressOf(memberId)]),
    );
  });
});
