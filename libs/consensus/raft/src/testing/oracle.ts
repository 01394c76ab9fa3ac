import { assert } from '@env-cli/support';

import type { Effect } from '../interface.ts';
import type { Entry, MemberId } from '../entry.ts';
import type { Configuration } from '../configuration.ts';
import { decodeConfiguration } from '../configuration.ts';
import { tally } from '../quorum.ts';
import type { TestCluster } from './test-cluster.ts';
import type { TestMember } from './test-member.ts';

const decodeData = (entry: Entry) => new TextDecoder().decode(entry.data);

/** Checks the rules of raft.pdf figure 3 after every event. */
export class Oracle {
  readonly #cluster: TestCluster;
  /** The leader of each term. */
  readonly #leaders = new Map<number, MemberId>();
  /** The content of every written entry and the term before it, by index and term. */
  readonly #written = new Map<string, string>();
  /** Every applied entry, by index. */
  readonly committed = new Map<number, Entry>();
  /** Every applied configuration with the index of its entry. The first one is the initial configuration. */
  readonly #configurations: { readonly index: number; readonly configuration: Configuration }[];
  readonly #refused = new Set<string>();
  /** The highest commit index of all members when a read was requested. */
  readonly #readFloors = new Map<number, number>();
  /** Counts the events that a soak test must contain. */
  readonly seen = {
    readReady: 0,
    installSnapshot: 0,
    load: 0,
    leadership: 0,
    overwritten: 0,
    proposalsLost: 0,
    change: 0,
    transfer: 0,
  };

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    const [first] = cluster.members.values();
    this.#configurations = [{ index: 0, configuration: first!.state.configuration }];
    for (const member of cluster.members.values()) member.observe = (effect) => this.#onEffect(member, effect);
  }

  requestRead(member: TestMember, id: number): void {
    const floors = [...this.#cluster.members.values()].map((one) => one.status.commitIndex);
    this.#readFloors.set(id, Math.max(...floors));
    member.step({ kind: 'read', id });
  }

  propose(member: TestMember, text: string): void {
    for (const effect of member.propose(text)) if (effect.kind === 'proposal-refused') this.#refused.add(text);
  }

  #onEffect(member: TestMember, effect: Effect): void {
    if (effect.kind === 'role' && effect.role === 'leader') this.#onLeader(member, effect.term);
    else if (effect.kind === 'store') this.#onStore(member, effect.entries);
    else if (effect.kind === 'apply') for (const entry of effect.entries) this.#onApplied(member, entry);
    else if (effect.kind === 'install-snapshot') this.seen.installSnapshot++;
    else if (effect.kind === 'load') this.seen.load++;
    else if (effect.kind === 'transfer-ended') this.seen.transfer++;
    else if (effect.kind === 'proposals-lost') this.seen.proposalsLost++;
    else if (effect.kind === 'read-ready') {
      this.seen.readReady++;
      assert(
        effect.index >= (this.#readFloors.get(effect.id) ?? Infinity),
        'a read index includes all entries that were committed before the read',
      );
    }
  }

  #onLeader(member: TestMember, ofTerm: number): void {
    const { id } = member;
    assert((this.#leaders.get(ofTerm) ?? id) === id, 'a term has at most one leader (election safety)');
    this.#leaders.set(ofTerm, id);
    this.seen.leadership++;
    for (const entry of this.committed.values()) {
      const held = entry.index <= member.disk.previous.index || member.logTermAt(entry.index) === entry.term;
      assert(held, 'a leader has all committed entries (leader completeness)');
    }
  }

  #onStore(member: TestMember, entries: readonly Entry[]): void {
    for (const [at, entry] of entries.entries()) {
      const before = at === 0 ? member.logTermAt(entry.index - 1) : entries[at - 1]?.term;
      const description = `${entry.kind} ${decodeData(entry)} behind an entry of term ${before}`;
      const key = `${entry.index} of term ${entry.term}`;
      assert(
        (this.#written.get(key) ?? description) === description,
        'index and term identify an entry and all earlier ones (log matching)',
      );
      this.#written.set(key, description);
      if (entry.kind === 'configuration') this.#onConfigurationStored(member, entries.slice(0, at), entries[0]!.index);
      if (member.logTermAt(entry.index) !== undefined) this.seen.overwritten++;
    }
  }

  /** A member stores a configuration after `written`, which replaces its log from `from` on. */
  #onConfigurationStored(member: TestMember, written: readonly Entry[], from: number): void {
    const before = [...member.logEntries.filter((one) => one.index < from), ...written];
    assert(
      before.every((one) => one.kind !== 'configuration' || this.committed.get(one.index)?.term === one.term),
      'all configurations of a log except the last one are committed (one change at a time)',
    );
  }

  /** Uses the latest configuration before the entry, or the one before that: the leader may not have applied the latest one. */
  #isQuorum(holders: ReadonlySet<MemberId>, at: number): boolean {
    const votes = new Map([...holders].map((id) => [id, true]));
    const before = this.#configurations.filter((one) => one.index < at).slice(-2);
    return before.some(({ configuration }) => tally(configuration, votes) === 'won');
  }

  #onApplied(member: TestMember, entry: Entry): void {
    const held = (one: TestMember) =>
      one.disk.previous.index >= entry.index || one.disk.entries[entry.index - one.disk.previous.index - 1]?.term === entry.term;
    assert(held(member), 'the state is never ahead of the log');
    const known = this.committed.get(entry.index);
    if (known === undefined) {
      const members = [...this.#cluster.members.values()];
      const holders = new Set(members.filter(held).map((one) => one.id));
      assert(this.#isQuorum(holders, entry.index), 'an applied entry is durable on a quorum');
      assert(!this.#refused.has(decodeData(entry)), 'a refused proposal is never applied');
      this.committed.set(entry.index, entry);
      if (entry.kind === 'configuration') {
        this.#configurations.push({ index: entry.index, configuration: decodeConfiguration(entry.data) });
        this.seen.change++;
      }
    } else {
      const same = entry.term === known.term && entry.kind === known.kind && decodeData(entry) === decodeData(known);
      assert(same, 'all members apply the same entry at an index (state machine safety)');
    }
  }
}
