import {
  DraftBuffers,
  type EnvironmentCount,
  MemoryTables,
  type PropertySection,
  readProgress,
  type Revision,
  StateTransaction,
} from '@env-cli/keyspace';
import { assert } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import type { Command } from '../commands/command.ts';
import type { CommittedEntry, EntryOutcome } from '../commands/log-entry.ts';
import { encodeEntryData } from '../commands/entry-data.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import type { CommandResult } from '../results/command-result.ts';
import { StateMachine } from '../apply/state-machine.ts';
import { bootstrapOf, bytesOf } from './commands.ts';

/** The state of one member, with the index of its last entry. */
export class TestMember {
  readonly tables: MemoryTables;
  readonly #machine = new StateMachine();
  #index = 0;
  count: EnvironmentCount | null = null;
  term = 1;
  stampMs = 1_700_000_000_000;

  constructor(tables: MemoryTables = new MemoryTables()) {
    this.tables = tables;
  }

  static bootstrapped(limits: Partial<Limits> = {}, tables: MemoryTables = new MemoryTables()): TestMember {
    const member = new TestMember(tables);
    assert(member.apply(bootstrapOf(limits)).kind === 'applied', 'a new cluster is bootstrapped');
    return member;
  }

  /** A second member with the same rows and no caches, as after a restart or a snapshot. */
  restarted(): TestMember {
    const member = new TestMember(this.tables.clone());
    member.#index = this.#index;
    member.stampMs = this.stampMs;
    return member;
  }

  get index(): number {
    return this.#index;
  }

  /** Applies one command in its own entry and transaction. */
  apply(body: CommandBody, parts: Partial<Command> = {}): CommandResult {
    return this.entry([bytesOf(body, parts)]).outcomes.at(0)!.result;
  }

  /** Applies one entry in its own transaction. */
  entry(commands: readonly Uint8Array[], deltaMs = 10): EntryOutcome {
    this.stampMs += deltaMs;
    const data = encodeEntryData({ stampMs: this.stampMs, deltaMs, commands });
    return this.transact([{ kind: 'command', data }]).at(0)!;
  }

  /** Applies several entries in one transaction. */
  transact(entries: readonly Pick<CommittedEntry, 'kind' | 'data'>[]): EntryOutcome[] {
    const transaction = this.#machine.begin(this.tables, this.count);
    const outcomes = entries.map((entry) => transaction.apply({ ...entry, index: ++this.#index, term: this.term }));
    transaction.finish();
    return outcomes;
  }

  /** Replaces the properties of an environment in a revision of its own. It resolves nothing. */
  setProperties(environment: string, properties: PropertySection): void {
    const progress = readProgress(this.tables);
    const transaction = new StateTransaction(this.tables, progress, new Map(), new DraftBuffers());
    const revision = (progress.revision + 1) as Revision;
    const stamp = { revision, timeMs: progress.peopleTimeMs, principal: 'alice', reason: new Uint8Array(0) };
    const draft = transaction.draft('default', environment, stamp);
    draft.properties = properties;
    transaction.commit([draft.net()!]);
    transaction.finish();
  }

  /** Applies empty entries until there is no background work. Returns their number. */
  settle(): number {
    for (let entries = 1; ; entries++) {
      const transaction = this.#machine.begin(this.tables, this.count);
      const data = encodeEntryData({ stampMs: this.stampMs, deltaMs: 0, commands: [] });
      transaction.apply({ index: ++this.#index, term: this.term, kind: 'command', data });
      if (!transaction.finish().backgroundDue) return entries;
    }
  }
}
