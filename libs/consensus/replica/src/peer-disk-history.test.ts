import { describe, expect, test } from '@jest/globals';
import type { Index, PeerMessage, Term } from '@env-cli/raft';

import { PeerDiskHistory, incarnationsMax, peerDisksMax, PeerProcess } from './peer-disk-history.ts';
import { mergeClaims, describeLoss, noDiskClaims, promisedBy, type DiskClaims } from './disk-claims.ts';

function claims(term: number, votedFor: number, entryTerm: number, entryIndex: number): DiskClaims {
  return { term, votedFor, entryTerm, entryIndex };
}

function disk(name: number): Uint8Array {
  return new Uint8Array(16).fill(name);
}

function hello(startNonce: number, found: DiskClaims, diskId = disk(2)): Parameters<PeerDiskHistory['refuse']>[0] {
  return { memberId: 2, diskId, startNonce, found };
}

describe('the comparison of a disk with its claims', () => {
  const claimed = claims(5, 2, 4, 100);
  test.each([
    // why                                                              found                    lacks
    ['with all claimed data is accepted', claimed, null],
    ['in a later term is accepted, whatever its vote is', claims(6, 0, 4, 100), null],
    ['that lost only uncommitted entries is accepted', claims(5, 2, 4, 101), null],
    ['with a shorter log of a later term is accepted, because that log has all committed entries', claims(6, 0, 5, 101), null],
    ['in an earlier term lacks data', claims(4, 2, 4, 100), 'its term is 4, but it was already in term 5'],
    ['without its vote lacks data', claims(5, 0, 4, 100), 'it has no vote in term 5, but it had voted for member 2'],
    ['with another vote lacks data', claims(5, 3, 4, 100), 'it has a vote for member 3 in term 5, but it had voted for member 2'],
    ['with a shorter log lacks data', claims(5, 2, 4, 99), 'its log ends with entry 99 of term 4'],
    [
      'with a longer log of overwritten entries lacks data (bug 28)',
      claims(5, 2, 3, 900),
      'its log ends with entry 900 of term 3',
    ],
  ] as const)('a disk %s', (_why, found, lacks) => {
    expect(describeLoss(found, claimed)?.slice(0, lacks?.length) ?? null).toBe(lacks);
  });
});

test('merged claims contain the higher vote and the higher entry', () => {
  expect(mergeClaims(claims(5, 2, 1, 10), claims(4, 3, 2, 5))).toEqual(claims(5, 2, 2, 5));
  expect(mergeClaims(claims(5, 0, 1, 10), claims(5, 3, 1, 9))).toEqual(claims(5, 3, 1, 10));
  expect(mergeClaims(noDiskClaims, claims(5, 3, 1, 9))).toEqual(claims(5, 3, 1, 9));
});

describe('the claims that a message implies', () => {
  const term = 7 as Term;
  const [lastIndex, lastTerm] = [1 as Index, 1 as Term];
  test.each<[string, PeerMessage, [number, number] | null]>([
    [
      'a vote of its sender for itself, if it requests votes',
      { kind: 'vote-request', term, lastIndex, lastTerm, transfer: false },
      [7, 2],
    ],
    ['a vote for the receiver, if it grants one', { kind: 'vote-reply', term, granted: true }, [7, 1]],
    ['only the term, if it refuses a vote', { kind: 'vote-reply', term, granted: false }, [7, 0]],
    ['the previous term, if it requests a pre-vote', { kind: 'pre-vote-request', term, lastIndex, lastTerm }, [6, 0]],
    ['the term, if it refuses a pre-vote', { kind: 'pre-vote-reply', term, granted: false }, [7, 0]],
    [
      'nothing, if it grants a pre-vote, because it repeats the term of the request',
      { kind: 'pre-vote-reply', term, granted: true },
      null,
    ],
    ['the term, if it accepts entries', { kind: 'append-accepted', term, matchIndex: lastIndex }, [7, 0]],
    [
      'nothing, if it replies to a heartbeat, because it does not wait for the disk',
      { kind: 'heartbeat-reply', term, round: 1 },
      null,
    ],
    ['nothing, if it requests a read index', { kind: 'read-request', term, id: 1 }, null],
  ])('a message implies %s', (_why, message, promised) => {
    expect(promisedBy(2, 1, message)).toEqual(promised === null ? null : { term: promised[0], votedFor: promised[1] });
  });
});

describe('the history of peer disks', () => {
  test('a member that returns with an older copy of its disk is rejected, and the message contains the next step (bug 28)', () => {
    const memory = new PeerDiskHistory([]);
    expect(memory.refuse(hello(1, noDiskClaims))).toBeNull();
    memory.recordClaims(disk(2), 1, claims(3, 1, 2, 10));
    expect(memory.refuse(hello(2, claims(3, 1, 2, 10)))).toBeNull();
    const refusal = memory.refuse(hello(3, claims(3, 0, 2, 9)));
    expect(refusal?.code).toBe('older-disk');
    expect(refusal?.message).toMatch(/older copy of its own disk 0202.*start the member with it\. Otherwise remove member 2/);
    expect(memory.refuse(hello(3, noDiskClaims, disk(3)))).toBeNull();
  });

  test('a late message does not make a correct disk look outdated (bug 28)', () => {
    const memory = new PeerDiskHistory([]);
    const foundByFirst = claims(1, 0, 1, 1);
    memory.recordClaims(disk(2), 1, claims(2, 2, 1, 5));
    const foundBySecond = claims(2, 2, 1, 7);
    expect(memory.refuse(hello(2, foundBySecond))).toBeNull();
    memory.recordClaims(disk(2), 2, claims(4, 2, 3, 20));
    // A late hello of the first process.
    expect(memory.refuse(hello(1, foundByFirst))).not.toBeNull();
    memory.recordClaims(disk(2), 1, claims(2, 2, 1, 6));
    expect(memory.refuse(hello(2, foundBySecond))).toBeNull();
  });

  test('the history is the same after it was saved and loaded, and a lost record causes no refusal', () => {
    const memory = new PeerDiskHistory([]);
    memory.recordClaims(disk(2), 1, claims(3, 1, 2, 10));
    const written = memory.disks;
    memory.recordClaims(disk(2), 1, claims(4, 1, 2, 10));
    const read = new PeerDiskHistory(written);
    expect(read.disks).toEqual(written);
    expect(read.refuse(hello(2, claims(3, 1, 2, 10)))).toBeNull();
    expect(read.refuse(hello(2, claims(3, 1, 2, 9)))).not.toBeNull();
    expect(read.refuse(hello(1, claims(2, 1, 2, 9)))).toBeNull();
  });

  test.each([
    // why; the acceptances as process, term and index; the process with the claim; the other process
    [
      'a late message of an ended process',
      [
        [2, 3, 813],
        [1, 3, 812],
      ],
      2,
      1,
    ],
    [
      'a late message of an earlier term',
      [
        [2, 3, 813],
        [1, 2, 900],
      ],
      2,
      1,
    ],
    [
      'a new process that repeats the index',
      [
        [1, 3, 813],
        [2, 3, 813],
      ],
      1,
      2,
    ],
    [
      'a higher index in an earlier term',
      [
        [1, 2, 900],
        [2, 3, 813],
      ],
      2,
      1,
    ],
  ] as const)(
    'the progress of a follower is a claim of the process that accepted it, despite %s',
    (_why, acceptances, owner, other) => {
      const memory = new PeerDiskHistory([]);
      for (const [startNonce, term, matchIndex] of acceptances) {
        const sender = new PeerProcess({ memberId: 2, diskId: disk(2), startNonce });
        memory.recordMessage(sender, 1, { kind: 'append-accepted', term: term as Term, matchIndex: matchIndex as Index });
      }
      memory.recordFollowerClaims(2, claims(3, 0, 3, 813));
      const found = claims(3, 0, 3, 812);
      expect([memory.refuse(hello(owner, found)), memory.refuse(hello(other, found))?.code]).toEqual([null, 'older-disk']);
    },
  );

  test('the history counts changes, so that it is saved only if needed', () => {
    const memory = new PeerDiskHistory([]);
    const sender = new PeerProcess({ memberId: 2, diskId: disk(2), startNonce: 1 });
    const accepted = { kind: 'append-accepted', term: 3 as Term, matchIndex: 1 as Index } as const;
    memory.recordMessage(sender, 1, accepted);
    expect([memory.changes, memory.disks[0]?.incarnations[0]?.claimed]).toEqual([1, claims(3, 0, 0, 0)]);
    memory.recordMessage(sender, 1, accepted);
    memory.recordClaims(disk(2), 1, claims(2, 0, 0, 0));
    expect(memory.changes).toBe(1);
    memory.recordMessage(sender, 1, { kind: 'vote-reply', term: 3 as Term, granted: true });
    expect([memory.changes, memory.disks[0]?.incarnations[0]?.claimed]).toEqual([2, claims(3, 1, 0, 0)]);
  });

  test('the history merges the claims of old processes and has a maximum number of disks', () => {
    const memory = new PeerDiskHistory([]);
    for (let nonce = 1; nonce <= incarnationsMax + 2; nonce++) memory.recordClaims(disk(2), nonce, claims(nonce, 0, 1, 10));
    expect(memory.disks[0]?.incarnations.map((incarnation) => incarnation.startNonce)).toEqual([3, 4, 5, 6]);
    expect(memory.disks[0]?.earlier).toEqual(claims(2, 0, 1, 10));
    expect(memory.refuse(hello(9, claims(incarnationsMax + 1, 0, 1, 10)))).not.toBeNull();
    for (let name = 3; name < 3 + peerDisksMax; name++) memory.recordClaims(disk(name), 1, claims(1, 0, 0, 0));
    expect(memory.disks).toHaveLength(peerDisksMax);
  });

  test('the history removes the disk without new claims for the longest time', () => {
    const memory = new PeerDiskHistory([]);
    for (let name = 1; name <= peerDisksMax; name++) memory.recordClaims(disk(name), 1, claims(1, 0, 0, 0));
    memory.recordClaims(disk(1), 1, claims(2, 0, 0, 0));
    memory.recordClaims(disk(100), 1, claims(1, 0, 0, 0));
    const read = new PeerDiskHistory(memory.disks);
    read.recordClaims(disk(101), 1, claims(1, 0, 0, 0));
    const refused = [1, 2, 3, 4, 100, 101].filter((name) => read.refuse(hello(2, noDiskClaims, disk(name))) !== null);
    expect(refused).toEqual([1, 4, 100, 101]);
  });
});
