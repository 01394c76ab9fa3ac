import {
  type Configuration,
  decodeConfiguration,
  type Entry,
  type MemberId,
  type PeerMessage,
  type Role,
  type Status,
  type Term,
} from '@env-cli/raft';
import { unreachable } from '@env-cli/support';

/** A rule of Raft or a guarantee to clients is broken. The run ends. */
export class Violation extends Error {
  override readonly name = 'Violation';
  readonly rule: string;

  constructor(rule: string, what: string) {
    super(`${rule}: ${what}`);
    this.rule = rule;
  }
}

/** The part of a member that the checks use. */
export interface WatchedMember {
  readonly id: MemberId;
  /**
   * The term of the entry that would be at this index after a crash now. −1 if there is none. Infinity if the entry was
   * compacted, and is therefore committed.
   */
  readonly durableTermAt: (index: number) => number;
  /** Whether the member runs on an older copy of its disk, which can lack data that it has announced. */
  readonly onOlderDisk: boolean;
}

/**
 * Checks the rules of raft.pdf figure 3 after every event. The checks keep earlier results, so each one costs only as much as the
 * change.
 */
export class RaftChecks {
  readonly #members: readonly WatchedMember[];
  /** The leader of each term. */
  readonly #leaders = new Map<Term, MemberId>();
  /** For each index and term, the term of the previous entry and the content of the entry. */
  readonly #entries = new Map<number, { readonly previousTerm: number; readonly content: number }>();
  /** All configurations that were written, by index and term. */
  readonly #written = new Map<number, Configuration>();
  /** All committed configurations with the indexes of their entries. The first one is the initial configuration. */
  readonly #configurations: { readonly index: number; readonly configuration: Configuration }[];
  /** The terms of all committed entries, by index. */
  readonly #committed: number[] = [0];
  #committedIndex = 0;
  /** For each commit, the highest index and the term of the leader, ascending. */
  readonly #commits: { readonly index: number; readonly inTerm: number }[] = [];
  /** The term and the content of each applied entry, from the first member that applied it. */
  readonly #applied = new Map<number, { readonly term: number; readonly content: number }>();
  /** For each leader, the match indexes of its followers in its current term. */
  readonly #known = new Map<
    MemberId,
    {
      readonly incarnation: number;
      readonly term: Term;
      readonly configurationIndex: number;
      readonly matches: Map<MemberId, number>;
    }
  >();
  readonly #votes = new Map<number, MemberId>();
  /** For each member, the latest term in a durable message. Later incarnations must have at least this term. */
  readonly #promisedTerms = new Map<MemberId, number>();
  readonly #seen = new Map<
    MemberId,
    { readonly incarnation: number; readonly commitIndex: number; readonly term: number; readonly role: Role }
  >();

  constructor(
    members: readonly WatchedMember[],
    configuration: Configuration,
    firstCommitted: { readonly index: number; readonly term: number },
  ) {
    this.#members = members;
    this.#configurations = [{ index: 0, configuration }];
    this.#committedIndex = firstCommitted.index;
    this.#committed[firstCommitted.index] = firstCommitted.term;
  }

  /** The highest commit index of all members. */
  get committedIndex(): number {
    return this.#committedIndex;
  }

  /** Checks a member after an event. */
  after(member: WatchedMember, incarnation: number, status: Status, termAt: (index: number) => number): void {
    const before = this.#seen.get(member.id);
    const sameIncarnation = before?.incarnation === incarnation;
    if (status.role === 'leader') this.#checkMatches(member, incarnation, status);
    // Check this first: in most steps only these values change.
    const applied = Math.max(status.applyingIndex, status.appliedIndex);
    if (applied > status.commitIndex) {
      throw new Violation(
        'only committed entries are applied',
        `member ${member.id} applied ${applied}, but the commit index is ${status.commitIndex}`,
      );
    }
    if (
      sameIncarnation &&
      before.commitIndex === status.commitIndex &&
      before.term === status.term &&
      before.role === status.role
    )
      return;
    this.#seen.set(member.id, { incarnation, commitIndex: status.commitIndex, term: status.term, role: status.role });
    if (sameIncarnation && status.commitIndex < before.commitIndex) {
      throw new Violation(
        'the commit index never decreases',
        `member ${member.id}: from ${before.commitIndex} to ${status.commitIndex}`,
      );
    }
    const promisedTerm = member.onOlderDisk ? 0 : (this.#promisedTerms.get(member.id) ?? 0);
    const leastTerm = Math.max(promisedTerm, sameIncarnation ? before.term : 0);
    if (status.term < leastTerm)
      throw new Violation('the term never decreases', `member ${member.id}: from ${leastTerm} to ${status.term}`);
    if (status.role === 'leader' && (!sameIncarnation || before.role !== 'leader' || before.term !== status.term))
      this.#checkLeader(member, status, termAt);
    if (status.commitIndex > this.#committedIndex) this.#commit(member, status, termAt);
  }

  /** The number of committed membership changes. */
  get changes(): number {
    return this.#configurations.length - 1;
  }

  /**
   * Checks entries that a member stores after an entry of `termBefore`.
   *
   * `configurationsBefore` returns the earlier configurations in the log that the member does not know to be committed. The
   * current step may have committed one of them, which is checked later.
   */
  stored(
    member: MemberId,
    entries: readonly Entry[],
    termBefore: number,
    configurationsBefore: () => readonly { readonly index: number; readonly term: number }[],
  ): void {
    let previousTerm = termBefore;
    const configurations = entries.some(({ kind }) => kind === 'configuration') ? [...configurationsBefore()] : [];
    for (const entry of entries) {
      if (entry.kind === 'configuration') {
        this.#written.set(entry.index * termsMax + entry.term, decodeConfiguration(entry.data));
        const open = configurations.find(({ index, term }) => this.#committed[index] !== term);
        if (open !== undefined) {
          throw new Violation(
            'one membership change at a time',
            `member ${member} stores a change at ${entry.index}, but the change at ${open.index} of term ${open.term} is not committed`,
          );
        }
        configurations.push(entry);
      }
      const key = entry.index * termsMax + entry.term;
      const known = this.#entries.get(key);
      const content = contentOf(entry);
      if (known === undefined) this.#entries.set(key, { previousTerm, content });
      else if (known.content !== content || known.previousTerm !== previousTerm) {
        throw new Violation('log matching', `member ${member} has a different entry ${entry.index} of term ${entry.term}`);
      }
      previousTerm = entry.term;
    }
  }

  /** Checks entries that a member applies. */
  applied({ id: member, durableTermAt }: WatchedMember, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const durableTerm = durableTermAt(entry.index);
      if (durableTerm !== entry.term && durableTerm !== Infinity) {
        throw new Violation(
          'the state is never ahead of the log',
          `member ${member} applies entry ${entry.index} of term ${entry.term}, but its disk has term ${durableTerm}`,
        );
      }
      const content = contentOf(entry);
      const known = this.#applied.get(entry.index);
      if (known === undefined) this.#applied.set(entry.index, { term: entry.term, content });
      else if (known.term !== entry.term || known.content !== content) {
        throw new Violation('state machine safety', `member ${member} applies a different entry at ${entry.index}`);
      }
    }
  }

  /** Records the term and the vote that a message announces. Later incarnations of the member must respect them. */
  sent({ id, onOlderDisk }: WatchedMember, to: MemberId, message: PeerMessage): void {
    if (message.kind === 'vote-reply' && message.granted) this.#checkVote(id, message.term, to);
    // A vote request includes a vote for the sender.
    if (message.kind === 'vote-request') this.#checkVote(id, message.term, id);
    const term = termPromisedBy(message);
    // A member that receives a durable message from an older disk has admitted that disk. Another rule covers this.
    if (!onOlderDisk && term > (this.#promisedTerms.get(id) ?? 0)) this.#promisedTerms.set(id, term);
  }

  #checkVote(from: MemberId, term: Term, to: MemberId): void {
    const key = from * termsMax + term;
    const known = this.#votes.get(key);
    if (known !== undefined && known !== to)
      throw new Violation('one vote per term', `member ${from} votes for ${known} and ${to} in term ${term}`);
    this.#votes.set(key, to);
  }

  /** The match index of a follower never decreases within a term. */
  #checkMatches({ id }: WatchedMember, incarnation: number, { term, configurationIndex, followers }: Status): void {
    let known = this.#known.get(id);
    if (known?.incarnation !== incarnation || known.term !== term || known.configurationIndex !== configurationIndex) {
      const isSameLeadership = known?.incarnation === incarnation && known.term === term;
      // A member that was removed and added again starts with a new match index.
      const kept = isSameLeadership ? [...known!.matches].filter(([member]) => followers.some((one) => one.id === member)) : [];
      this.#known.set(id, (known = { incarnation, term, configurationIndex, matches: new Map(kept) }));
    }
    for (const follower of followers) {
      const before = known.matches.get(follower.id) ?? 0;
      if (follower.matchIndex < before)
        throw new Violation(
          'the match index never decreases',
          `leader ${id}, follower ${follower.id}: from ${before} to ${follower.matchIndex}`,
        );
      if (follower.matchIndex > before) known.matches.set(follower.id, follower.matchIndex);
    }
  }

  #checkLeader(member: WatchedMember, status: Status, termAt: (index: number) => number): void {
    const known = this.#leaders.get(status.term);
    if (known !== undefined && known !== member.id) {
      throw new Violation('election safety', `members ${known} and ${member.id} are both the leader of term ${status.term}`);
    }
    this.#leaders.set(status.term, member.id);
    const { voters, votersOutgoing } = status.configuration;
    const granted = [voters, votersOutgoing].flat().filter((id) => this.#votes.get(id * termsMax + status.term) === member.id);
    const holders = new Set([member.id, ...granted]);
    if (!isMajority(voters, holders) || !isMajority(votersOutgoing, holders)) {
      throw new Violation(
        'a leader has the votes of a quorum',
        `member ${member.id} is the leader of term ${status.term} with votes of ${[...holders].join(', ')}; voters are ${voters.join(', ')} and ${votersOutgoing.join(', ') || 'none'}`,
      );
    }
    // The votes for this leader may have been slow, so it can lack entries that a leader of a later term has committed. By log
    // matching, a log with the last earlier committed entry contains all of them.
    const index = this.#commits.findLast(({ inTerm }) => inTerm < status.term)?.index ?? 0;
    if (index > status.previousIndex && termAt(index) !== this.#committed[index]) {
      throw new Violation(
        'leader completeness',
        `member ${member.id} is the leader of term ${status.term} without committed entry ${index}`,
      );
    }
  }

  /** Uses the latest configuration before the entry, or the one before that: the leader may not have applied the latest one. */
  #isQuorum(holders: ReadonlySet<MemberId>, at: number): boolean {
    const before = this.#configurations.filter(({ index }) => index < at).slice(-2);
    return before.some(
      ({ configuration: { voters, votersOutgoing } }) => isMajority(voters, holders) && isMajority(votersOutgoing, holders),
    );
  }

  #commit(member: WatchedMember, { commitIndex, term: inTerm }: Status, termAt: (index: number) => number): void {
    for (let index = this.#committedIndex + 1; index <= commitIndex; index++) {
      this.#committed[index] = termAt(index);
      const configuration = this.#written.get(index * termsMax + termAt(index));
      if (configuration !== undefined) this.#configurations.push({ index, configuration });
    }
    this.#committedIndex = commitIndex;
    this.#commits.push({ index: commitIndex, inTerm });
    const term = this.#committed[commitIndex]!;
    const holders = this.#members.filter((other) => {
      const durable = other.durableTermAt(commitIndex);
      return durable === term || durable === Infinity;
    });
    if (!this.#isQuorum(new Set(holders.map(({ id }) => id)), commitIndex)) {
      const held = holders.map(({ id }) => id).join(', ') || 'no member';
      throw new Violation(
        'a committed entry is durable on a quorum',
        `member ${member.id} commits entry ${commitIndex} of term ${term}, which is durable on ${held}`,
      );
    }
  }
}

/** The term that the sender must have stored for this message, or 0. */
function termPromisedBy(message: PeerMessage): number {
  switch (message.kind) {
    case 'vote-request':
    case 'vote-reply':
    case 'append-accepted':
    case 'append-rejected':
    case 'stale-term':
      return message.term;
    case 'pre-vote-request':
      // The message contains the term of the sender plus one.
      return message.term - 1;
    case 'pre-vote-reply':
      // A granted reply repeats the requested term.
      return message.granted ? 0 : message.term;
    case 'append':
    case 'commit':
    case 'heartbeat':
    case 'heartbeat-reply':
    case 'read-request':
    case 'read-reply':
    case 'snapshot':
    case 'timeout-now':
    case 'committed':
      return 0;
    default:
      return unreachable(message);
  }
}

/** Whether the holders are a majority. An empty list of voters always has one. */
function isMajority(voters: readonly MemberId[], holders: ReadonlySet<MemberId>): boolean {
  return voters.length === 0 || voters.filter((id) => holders.has(id)).length * 2 > voters.length;
}

/** More terms than any run reaches. */
const termsMax = 2 ** 24;
const contents = new WeakMap<Entry, number>();

/** A hash of the kind and the bytes of an entry (FNV-1a). */
function contentOf(entry: Entry): number {
  const known = contents.get(entry);
  if (known !== undefined) return known;
  let content = Math.imul(0x811c9dc5 ^ entry.kind.charCodeAt(1), 0x01000193);
  for (const byte of entry.data) content = Math.imul(content ^ byte, 0x01000193);
  contents.set(entry, content);
  return content;
}
