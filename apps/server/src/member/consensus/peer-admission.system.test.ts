import { expect, test } from '@jest/globals';
import { PeerDiskHistory, type Hello, introductionOf, noDiskClaims, type Replica } from '@env-cli/replica';

import { PeerRegistry } from '../peers/peer-registry.ts';
import type { SnapshotTransfers } from '../snapshots/snapshot-transfers.ts';
import { PeerAdmission } from './peer-admission.ts';

const id = (byte: number): Uint8Array => new Uint8Array(16).fill(byte);
const firstEntry = new Uint8Array(100).fill(5);
const address = '10.0.0.3:7381';
const memberOf = (memberId: number) => ({ memberId, diskId: id(memberId), address: `10.0.0.${memberId}:7381` });

function registryOf(memberId: number): PeerRegistry {
  const who = { memberId, diskId: id(memberId), apiAddress: `api${memberId}:1`, startNonce: memberId };
  return new PeerRegistry({ bootstrapId: id(9), clusterId: id(8), epoch: 1, featureLevelMax: 8, firstEntry, ...who });
}

test('an unverified peer that proves its membership may send messages and snapshots, and is connected to', () => {
  const registry = registryOf(1);
  const known = { memberIdLast: 2, featureLevel: 1, replacements: new Map<number, number>() };
  registry.update({ members: [1, 2].map(memberOf), ...known });
  const messages: string[] = [];
  const dialed: number[][] = [];
  const admission = new PeerAdmission(1, registry, {
    log: (_level, message) => messages.push(message),
    fail: (error) => {
      throw error;
    },
    onExit: () => undefined,
  });
  const hello: Hello = registryOf(3).hello(1, noDiskClaims);
  admission.admit(hello, introductionOf(firstEntry, hello, address));
  expect(admission.refuse(hello)).toMatchObject({ code: 'not-formed' });

  admission.open({
    firstEntry,
    replica: { found: noDiskClaims, forEachFollowerClaims: () => undefined } as Partial<Replica> as Replica,
    snapshots: {} as SnapshotTransfers,
    diskHistory: new PeerDiskHistory([]),
    connectionsChanged: () => undefined,
    onUnverifiedPeer: () => dialed.push(registry.reachable.map(({ memberId }) => memberId)),
  });
  expect(admission.refuse(hello)).toMatchObject({ code: 'unknown-member' });
  for (let time = 0; time < 2; time++) admission.admit(hello, introductionOf(firstEntry, hello, address));
  expect(admission.refuse(hello)).toBeNull();
  expect(dialed).toEqual([[2, 3]]);
  expect(messages).toEqual([
    `member 3 at ${address} is not in the local state yet, but it proved that it was added. Its connection is accepted.`,
  ]);
  // It must not forward commands, fetch the state, or receive the first entry.
  expect(admission.refuseUnverified(hello)).toMatchObject({ code: 'unknown-member' });
  expect(admission.replyToHello(hello)).toMatchObject({ refusal: { code: 'unknown-member' } });

  registry.update({ members: [1, 2, 3].map(memberOf), ...known, memberIdLast: 3 });
  expect(admission.refuseUnverified(hello)).toBeNull();
  expect(admission.replyToHello(hello)).toMatchObject({ welcome: { firstEntry } });
});
