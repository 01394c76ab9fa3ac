import { type ReadTables, type Row, type TableName, tableNames, type Tables } from '@env-cli/keyspace';
import { applyEntry, type CommittedRun, positionOf } from './counter-machine.ts';

/** Maximum number of rows to compare. There are always fewer. */
const rowsMax = 10_000;

/** Tables in memory that can be copied quickly. */
class ModelTables implements Tables {
  readonly rows: Map<string, Uint8Array>;

  constructor(rows: ReadonlyMap<string, Uint8Array> = new Map()) {
    this.rows = new Map(rows);
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return this.rows.get(nameOf(table, key));
  }

  range(): Row[] {
    throw new Error('an entry of these tests reads no range');
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    this.rows.set(nameOf(table, key), value);
  }

  remove(table: TableName, key: Uint8Array): void {
    this.rows.delete(nameOf(table, key));
  }
}

function nameOf(table: TableName, key: Uint8Array): string {
  return `${table} ${Buffer.from(key.buffer, key.byteOffset, key.length).toString('hex')}`;
}

/** The expected state. It caches the last result, because later images of a trace usually need later states. */
export class CounterModel {
  #tables = new ModelTables();
  #applied: CommittedRun[] = [];

  /** Compares tables with the expected state after the committed entries up to `index`. Returns the first difference, or null. */
  differenceFrom(tables: ReadTables, runs: readonly CommittedRun[], index: number): string | null {
    const model = this.#at(runs, index);
    let rows = 0;
    for (const table of tableNames) {
      for (const { key, value } of tables.range(table, { limit: rowsMax })) {
        rows++;
        const name = nameOf(table, key);
        const wanted = model.rows.get(name);
        if (wanted === undefined || Buffer.compare(wanted, value) !== 0)
          return `the row ${name} differs from the expected state after entry ${index}`;
      }
    }
    const { appliedIndex } = positionOf(tables);
    if (rows !== model.rows.size) return `there are ${rows} rows instead of ${model.rows.size} after entry ${index}`;
    return appliedIndex === index ? null : `the applied index is ${appliedIndex} instead of ${index}`;
  }

  /** Caches the state without the last entries, because the next image can be slightly older. */
  #at(runs: readonly CommittedRun[], index: number): ModelTables {
    const whole = runs.filter(({ to }) => to <= index - 60);
    const known = this.#applied.every(
      (run, at) => run.from === whole[at]?.from && run.to === whole[at].to && run.term === whole[at].term,
    );
    if (!known) {
      this.#tables = new ModelTables();
      this.#applied = [];
    }
    for (const run of whole.slice(this.#applied.length)) {
      apply(this.#tables, run, index);
      this.#applied.push(run);
    }
    const tables = new ModelTables(this.#tables.rows);
    for (const run of runs.slice(whole.length)) apply(tables, run, index);
    return tables;
  }
}

function apply(tables: Tables, { from, to, term }: CommittedRun, index: number): void {
  for (let at = from; at <= Math.min(to, index); at++) applyEntry(tables, at, term);
}
