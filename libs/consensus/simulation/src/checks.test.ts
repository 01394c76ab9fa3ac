import { describe, expect, test } from '@jest/globals';
import {
  type Configuration,
  encodeConfiguration,
  type Entry,
  type FollowerStatus,
  type Index,
  type MemberId,
  type PeerMessage,
  type Status,
  type Term,
} from '@env-cli/raft';
import { encodeUtf8 } from '@env-cli/support';

import { RaftChecks, type WatchedMember } from './checks.ts';
import { ruleBrokenBy } from './testing/rule-broken.ts';

const [a, b, c] = [1, 2, 3] as [MemberId, MemberId, MemberId];
const configuration: Configuration = {
  voters: [a, b, c],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  learnersJoining: [],
};

const entryOf = (index: number, term: number, text = ''): Entry => ({
  index: index as Index,
  term: term as Term,
  kind: 'command',
  data: encodeUtf8(text),
});
const changeOf = (index: number, term: number): Entry => ({
  ...entryOf(index, term),
  kind: 'configuration',
  data: encodeConfiguration(configuration),
});

/** The status of a member in a test. The defaults are those of a new member. */
interface MemberView {
  readonly incarnation?: number;
  readonly role?: Status['role'];
  readonly term?: number;
  readonly committed?: number;
  readonly applying?: number;
  readonly applied?: number;
  /** The match index of member c. */
  readonly matched?: number;
}

/** Three members that start with entry 1 of term 1. */
class Scene {
  /** Members that run on an older copy of their disk. */
  readonly onOlderDisk = new Set<MemberId>();
  /** The terms of all durable entries of each log, by index. */
  readonly #logs = new Map([a, b, c].map((id) => [id, [0, 1]]));
  readonly #checks = new RaftChecks(
    [a, b, c].map((id) => this.#watched(id)),
    configuration,
    { index: 1, term: 1 },
  );

  /** Reports the status of a member after a step. */
  is(
    id: MemberId,
    { incarnation = 1, role = 'follower', term = 1, committed = 1, applying = 1, applied = 1, matched = 0 }: MemberView,
  ): void {
    const follower: FollowerStatus = {
      id: c,
      state: 'replicate',
      matchIndex: matched as Index,
      nextIndex: (matched + 1) as Index,
      active: true,
      inflightMessages: 0,
      inflightBytes: 0,
    };
    const log = this.#logs.get(id)!;
    const status: Status = {
      id,
      role,
      term: term as Term,
      votedFor: null,
      leader: null,
      previousIndex: 1 as Index,
      lastIndex: (log.length - 1) as Index,
      flushedIndex: (log.length - 1) as Index,
      commitIndex: committed as Index,
      applyingIndex: applying as Index,
      appliedIndex: applied as Index,
      configuration,
      configurationIndex: 0 as Index,
      configurationConfirmed: true,
      transferringTo: null,
      uncommittedBytes: 0,
      cacheBytes: 0,
      readsWaiting: 0,
      installing: false,
      followers: role === 'leader' ? [follower] : [],
    };
    this.#checks.after(this.#watched(id), incarnation, status, (index) => log[index] ?? -1);
  }

  /** Lets a member store entries. */
  stores(id: MemberId, ...entries: readonly Entry[]): void {
    const log = this.#logs.get(id)!;
    const before = (entries[0]?.index ?? 1) - 1;
    const changes = this.#changes.filter(({ index }) => index <= before);
    this.#checks.stored(id, entries, log[before]!, () => changes);
    log.splice(before + 1, Infinity, ...entries.map(({ term }) => term));
    this.#changes.push(...entries.filter(({ kind }) => kind === 'configuration'));
  }
  readonly #changes: Entry[] = [];

  applies(id: MemberId, ...entries: readonly Entry[]): void {
    this.#checks.applied(this.#watched(id), entries);
  }

  sends(id: MemberId, to: MemberId, message: PeerMessage): void {
    this.#checks.sent(this.#watched(id), to, message);
  }

  votes(id: MemberId, term: number, to: MemberId): void {
    this.sends(id, to, { kind: 'vote-reply', term: term as Term, granted: true });
  }

  campaigns(id: MemberId, term: number): void {
    for (const to of [a, b, c]) {
      if (to === id) continue;
      const last = { lastIndex: 1 as Index, lastTerm: 1 as Term };
      this.sends(id, to, { kind: 'vote-request', term: term as Term, ...last, transfer: false });
    }
  }

  /** Lets a member win an election with its own vote and the vote of another member. */
  becomesLeader(id: MemberId, term: number, voter: MemberId): void {
    this.campaigns(id, term);
    this.votes(voter, term, id);
    this.is(id, { role: 'leader', term });
  }

  #watched(id: MemberId): WatchedMember {
    const { onOlderDisk } = this;
    return {
      id,
      durableTermAt: (index) => this.#logs.get(id)![index] ?? -1,
      get onOlderDisk() {
        return onOlderDisk.has(id);
      },
    };
  }
}

type Play = (scene: Scene) => void;

const promised = (message: PeerMessage): Play => {
  return (scene) => {
    scene.is(a, { incarnation: 1, term: 9 });
    scene.sends(a, b, message);
  };
};
const restartedInTerm3: Play = (scene) => scene.is(a, { incarnation: 2, term: 3 });
const term = 9 as Term;
const bytes = { lastIndex: 1 as Index, lastTerm: 1 as Term };

const cases: readonly (readonly [rule: string, why: string, before: Play, step: Play])[] = [
  ['the term never decreases', 'while a process runs', (scene) => scene.is(a, { term: 9 }), (scene) => scene.is(a, { term: 8 })],
  [
    'the term never decreases',
    'after a granted vote of that term',
    promised({ kind: 'vote-reply', term, granted: true }),
    restartedInTerm3,
  ],
  [
    'the term never decreases',
    'after a refused vote of that term',
    promised({ kind: 'vote-reply', term, granted: false }),
    restartedInTerm3,
  ],
  [
    'the term never decreases',
    'after a vote request of that term',
    promised({ kind: 'vote-request', term, ...bytes, transfer: false }),
    restartedInTerm3,
  ],
  [
    'the term never decreases',
    'after an accepted append of that term',
    promised({ kind: 'append-accepted', term, matchIndex: 1 as Index }),
    restartedInTerm3,
  ],
  ['the term never decreases', 'after a refusal of that term', promised({ kind: 'stale-term', term }), restartedInTerm3],
  [
    'the term never decreases',
    'after a pre-vote request for the next term',
    promised({ kind: 'pre-vote-request', term, ...bytes }),
    (scene) => scene.is(a, { incarnation: 2, term: 7 }),
  ],
  [
    'the term never decreases',
    'after a refused pre-vote of that term',
    promised({ kind: 'pre-vote-reply', term, granted: false }),
    restartedInTerm3,
  ],
  [
    'the commit index never decreases',
    'while a process runs',
    (scene) => {
      for (const id of [a, b]) scene.stores(id, entryOf(2, 1));
      scene.is(a, { committed: 2 });
    },
    (scene) => scene.is(a, { committed: 1 }),
  ],
  [
    'only committed entries are applied',
    'an uncommitted entry is being applied',
    (scene) => scene.is(a, {}),
    (scene) => scene.is(a, { applying: 2 }),
  ],
  [
    'only committed entries are applied',
    'an uncommitted entry is applied',
    (scene) => scene.is(a, {}),
    (scene) => scene.is(a, { applied: 2 }),
  ],
  [
    'election safety',
    'two members are the leader of a term',
    (scene) => scene.becomesLeader(a, 2, c),
    (scene) => scene.is(b, { role: 'leader', term: 2 }),
  ],
  [
    'a leader has the votes of a quorum',
    'a leader has only its own vote',
    (scene) => scene.campaigns(a, 2),
    (scene) => scene.is(a, { role: 'leader', term: 2 }),
  ],
  [
    'a leader has the votes of a quorum',
    'a leader has a vote of another term',
    (scene) => {
      scene.votes(b, 2, a);
      scene.campaigns(a, 3);
    },
    (scene) => scene.is(a, { role: 'leader', term: 3 }),
  ],
  ['one vote per term', 'a member votes for two candidates', (scene) => scene.votes(a, 2, b), (scene) => scene.votes(a, 2, c)],
  [
    'one vote per term',
    'a candidate votes for another candidate',
    (scene) => scene.campaigns(a, 2),
    (scene) => scene.votes(a, 2, c),
  ],
  [
    'leader completeness',
    'a leader lacks an entry of an earlier term',
    (scene) => {
      scene.becomesLeader(a, 2, b);
      for (const id of [a, b]) scene.stores(id, entryOf(2, 2));
      scene.is(a, { role: 'leader', term: 2, committed: 2 });
    },
    (scene) => scene.becomesLeader(c, 3, b),
  ],
  [
    'a committed entry is durable on a quorum',
    'one of three members has the entry',
    (scene) => scene.stores(a, entryOf(2, 1)),
    (scene) => scene.is(a, { committed: 2 }),
  ],
  [
    'a committed entry is durable on a quorum',
    'the other members have an entry of another term',
    (scene) => {
      scene.stores(a, entryOf(2, 2));
      for (const id of [b, c]) scene.stores(id, entryOf(2, 1));
    },
    (scene) => scene.is(a, { committed: 2 }),
  ],
  [
    'one membership change at a time',
    'the previous change is not committed',
    (scene) => scene.stores(a, changeOf(2, 1)),
    (scene) => scene.stores(a, changeOf(3, 1)),
  ],
  [
    'one membership change at a time',
    'two changes are stored at once',
    () => undefined,
    (scene) => scene.stores(a, changeOf(2, 1), changeOf(3, 1)),
  ],
  [
    'log matching',
    'two entries with equal index and term differ',
    (scene) => scene.stores(a, entryOf(2, 2, 'x')),
    (scene) => scene.stores(b, entryOf(2, 2, 'y')),
  ],
  [
    'log matching',
    'an entry follows entries of different terms',
    (scene) => {
      scene.stores(a, entryOf(2, 1), entryOf(3, 3));
      scene.stores(b, entryOf(2, 2));
    },
    (scene) => scene.stores(b, entryOf(3, 3)),
  ],
  [
    'the state is never ahead of the log',
    'the disk lacks an applied entry',
    () => undefined,
    (scene) => scene.applies(a, entryOf(2, 1)),
  ],
  [
    'the state is never ahead of the log',
    'the disk has an entry of another term',
    (scene) => scene.stores(a, entryOf(2, 1)),
    (scene) => scene.applies(a, entryOf(2, 2)),
  ],
  [
    'state machine safety',
    'two members apply entries of different terms',
    (scene) => {
      scene.stores(a, entryOf(2, 1));
      scene.stores(b, entryOf(2, 2));
      scene.applies(a, entryOf(2, 1));
    },
    (scene) => scene.applies(b, entryOf(2, 2)),
  ],
  [
    'the match index never decreases',
    'within a term',
    (scene) => {
      scene.becomesLeader(a, 2, b);
      scene.is(a, { role: 'leader', term: 2, matched: 5 });
    },
    (scene) => scene.is(a, { role: 'leader', term: 2, matched: 4 }),
  ],
];

describe('each rule detects one forbidden step', () => {
  test.each(cases)('%s: %s', (rule, _why, before, step) => {
    const scene = new Scene();
    expect(ruleBrokenBy(() => before(scene))).toBeNull();
    expect(ruleBrokenBy(() => step(scene))).toBe(rule);
  });
});

describe('allowed steps break no rule', () => {
  const allowed: readonly (readonly [what: string, play: Play])[] = [
    [
      'a crash can lose a term that no message contained',
      (scene) => {
        scene.is(a, { term: 9 });
        scene.is(a, { incarnation: 2, term: 3 });
      },
    ],
    [
      'a granted pre-vote does not announce its term',
      (scene) => {
        scene.sends(a, b, { kind: 'pre-vote-reply', term, granted: true });
        scene.is(a, { incarnation: 2, term: 3 });
      },
    ],
    [
      'a member with an older disk can have an earlier term',
      (scene) => {
        promised({ kind: 'stale-term', term })(scene);
        scene.onOlderDisk.add(a);
        scene.is(a, { incarnation: 2, term: 3 });
        scene.sends(a, b, { kind: 'stale-term', term: 11 as Term });
        scene.onOlderDisk.delete(a);
        scene.is(a, { incarnation: 3, term: 9 });
      },
    ],
    [
      'the match index can be lower in the next term',
      (scene) => {
        scene.becomesLeader(a, 2, b);
        scene.is(a, { role: 'leader', term: 2, matched: 5 });
        scene.becomesLeader(a, 3, b);
      },
    ],
    [
      'a membership change can follow a committed one',
      (scene) => {
        for (const id of [a, b]) scene.stores(id, changeOf(2, 1));
        scene.is(a, { committed: 2 });
        scene.stores(a, changeOf(3, 1));
      },
    ],
  ];
  test.each(allowed)('%s', (_what, play) => {
    expect(ruleBrokenBy(() => play(new Scene()))).toBeNull();
  });
});
