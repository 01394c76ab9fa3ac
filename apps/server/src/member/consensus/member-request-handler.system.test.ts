import { LookupPending } from '@env-cli/peers-grpc';
import { expect, test } from '@jest/globals';
import type { MemberId, Status } from '@env-cli/raft';
import { type Hello, noDiskClaims, noLocation, type Replica } from '@env-cli/replica';

import type { MemberReply } from '../membership/member-requests.ts';
import { MemberRequestHandler } from './member-request-handler.ts';

const hello: Hello = {
  bootstrapId: new Uint8Array(16),
  clusterId: null,
  epoch: 0,
  memberId: 4,
  diskId: new Uint8Array(16).fill(4),
  toMemberId: 1,
  protocolMin: 3,
  protocolMax: 3,
  featureLevel: 8,
  apiAddress: 'd:7371',
  coordinatorDiskId: null,
  startNonce: 1,
  found: noDiskClaims,
};

/** Returns the reply for a waiting member in a cluster with this feature level. */
function helloReply(featureLevel: number): Promise<MemberReply> {
  const peers = { connected: [], hello: () => Promise.resolve({ welcome: { hello, firstEntry: new Uint8Array() } }) };
  const handler = new MemberRequestHandler({ replica: {} as never, memberId: 1, peers, featureLevel: () => featureLevel });
  return new Promise((done) => handler.handle({ kind: 'send-hello', memberId: 4, address: 'd:7381', withinMs: 1_000 }, done));
}

test('a hello to a waiting member returns its disk id', async () => {
  expect(await helloReply(2)).toEqual({
    kind: 'hello-received',
    diskId: hello.diskId,
    apiAddress: 'd:7371',
    location: noLocation,
    masterKeys: null,
  });
});

test.each([
  [new LookupPending('other words'), true],
  [new Error('no reply'), false],
])('a failed hello reports whether a lookup is pending: %s', async (failure, isLookupPending) => {
  const peers = { connected: [], hello: () => Promise.reject(failure) };
  const handler = new MemberRequestHandler({ replica: {} as never, memberId: 1, peers, featureLevel: () => 2 });
  const request = { kind: 'send-hello', memberId: 4, address: 'd:7381', withinMs: 1_000 } as const;
  expect(await new Promise((done) => handler.handle(request, done))).toMatchObject({ kind: 'unreachable', isLookupPending });
});

test('a waiting member is refused if it does not support the feature level of the cluster', async () => {
  const message = 'member 4 supports feature level 8, but the cluster uses level 9. Start the member with a newer version.';
  expect(await helloReply(9)).toEqual({ kind: 'rejected', refusal: { code: 'feature-level', message } });
});

/** Returns the reply to a change in a cluster of three members. Member 1 is the leader or a follower. */
function changeReply(role: 'leader' | 'follower', connected: readonly number[], force?: boolean): MemberReply {
  const configuration = { voters: [1, 2, 3], votersOutgoing: [], learners: [], learnersNext: [], learnersJoining: [] };
  const status = { role, configuration, commitIndex: 9, followers: [] } as unknown as Status;
  const replica: Pick<Replica, 'withholds' | 'changeMembership'> = {
    withholds: false,
    changeMembership: (_changes, done, isSafe) => done({ kind: isSafe!(status) ? 'done' : 'unsafe' }),
  };
  const peers = { connected, hello: () => Promise.reject(new Error('this test sends no hello')) };
  const handler = new MemberRequestHandler({ replica: replica as Replica, memberId: 1, peers, featureLevel: () => 1 });
  const replies: MemberReply[] = [];
  const changes = [{ kind: 'remove', member: 2 as MemberId }] as const;
  handler.handle({ kind: 'change', changes, ...(force === undefined ? {} : { force }) }, (reply) => replies.push(reply));
  expect(replies).toHaveLength(1);
  return replies[0]!;
}

test('a change that would lose the quorum at the time of its execution is refused unless it is forced', () => {
  const refusal = { code: 'quorum-needed', members: [2], answering: 1, needed: 2 };
  expect(changeReply('leader', [2])).toEqual({ kind: 'refused', refusal });
  expect(changeReply('leader', [2, 3])).toEqual({ kind: 'done' });
  expect(changeReply('leader', [2], true)).toEqual({ kind: 'done' });
  // Raft refuses the change at a follower.
  expect(changeReply('follower', [2])).toEqual({ kind: 'done' });
});
