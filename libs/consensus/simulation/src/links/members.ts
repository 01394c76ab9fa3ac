import { type CommandResult, type CommittedEntry, encodeEntryData, StateMachine } from '@env-cli/environments';
import { countSize, encodeProgress, MemoryTables, metaKeys, readProgress, tableNames, tablesToCopy } from '@env-cli/keyspace';
import type { MemberId } from '@env-cli/raft';
import { ByteWriter } from '@env-cli/support';

import { bootstrapTables } from '../bootstrap.ts';
import { Violation } from '../checks.ts';
import { allRows, requireEqual } from './views.ts';

/** The smallest quota. The state counts this size without any rows, so that such a quota is full. */
export const ballastBytes = 16 * 1024 * 1024;
export const stampMs = 1_700_000_000_000;

interface Member {
  tables: MemoryTables;
  machine: StateMachine;
}

/** Two state machines on one log, without Raft. The leader applies each entry at once, and the follower later, in one transaction. */
export class Members {
  leader: Member;
  follower: Member;
  #term = 1;
  #backlog: { readonly entry: CommittedEntry; readonly result: CommandResult }[] = [];

  constructor() {
    const tables = bootstrapTables([1 as MemberId]);
    tables.put(
      'meta',
      metaKeys.progress,
      encodeProgress(new ByteWriter(), { ...readProgress(tables), stateBytes: ballastBytes }),
    );
    this.leader = { tables, machine: new StateMachine() };
    this.follower = { tables: tables.clone(), machine: new StateMachine() };
  }

  /** Returns the result of the last command. */
  commit(commands: readonly Uint8Array[]): CommandResult {
    const index = readProgress(this.leader.tables).appliedIndex + 1;
    const entry = { index, term: this.#term, kind: 'command', data: encodeEntryData({ stampMs, deltaMs: 1, commands }) } as const;
    const result = apply(this.leader, [entry])[0]!;
    this.#backlog.push({ entry, result });
    return result;
  }

  catchUp(): void {
    const backlog = this.#backlog.splice(0);
    const results = apply(
      this.follower,
      backlog.map(({ entry }) => entry),
    );
    requireEqual(
      'members agree',
      'the follower',
      results,
      backlog.map(({ result }) => result),
    );
    // The row `hashes` covers the other tables.
    this.#compare('meta');
  }

  compareAllRows(): void {
    this.catchUp();
    for (const table of tableNames) this.#compare(table);
    const { tables } = this.leader;
    requireEqual('the quota counts all rows', 'the state', readProgress(tables).stateBytes - ballastBytes, countSize(tables));
  }

  changeLeader(): void {
    this.catchUp();
    [this.leader, this.follower] = [this.follower, this.leader];
    this.#term++;
  }

  restartFollower(): void {
    this.follower.machine = new StateMachine();
  }

  /** The state machine of the follower keeps running, with caches of its former state. */
  installSnapshot(): void {
    const [from, to] = [this.leader.tables, new MemoryTables()];
    for (const table of tablesToCopy(from)) for (const { key, value } of from.range(table, allRows)) to.put(table, key, value);
    this.follower.tables = to;
    this.#backlog = [];
  }

  #compare(table: (typeof tableNames)[number]): void {
    const bytesOf = ({ tables }: Member): Buffer =>
      Buffer.concat(tables.range(table, allRows).flatMap(({ key, value }) => [key, value]));
    if (!bytesOf(this.leader).equals(bytesOf(this.follower))) throw new Violation('members agree', `the table ${table} differs`);
  }
}

function apply({ tables, machine }: Member, entries: readonly CommittedEntry[]): CommandResult[] {
  const copies = entries.map((entry) => ({ ...entry, data: entry.data.slice() }));
  const transaction = machine.begin(tables);
  const results = copies.map((entry) => transaction.apply(entry).outcomes.at(-1)!.result);
  transaction.finish();
  // The bytes of an entry are valid only during its transaction.
  for (const { data } of copies) data.fill(0xff);
  return results;
}
