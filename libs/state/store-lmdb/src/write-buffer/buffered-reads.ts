import type { ReadTables, Row, RowRange, TableName } from '@env-cli/keyspace';

import type { StoredTables } from '../stored-tables.ts';
import { RunSet } from './run-set.ts';

/** The tables with the rows of the write buffer. Keeps the indexes of the runs from one transaction to the next. */
export class BufferedReads implements ReadTables {
  readonly #stored: StoredTables;
  #runs = RunSet.empty;
  #isCurrent = false;

  constructor(stored: StoredTables) {
    this.#stored = stored;
  }

  /** Must be called whenever the stored tables show another transaction. */
  beginTransaction(): this {
    this.#isCurrent = false;
    return this;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return table === 'environments' ? this.#currentRuns().get(this.#stored, key) : this.#stored.get(table, key);
  }

  range(table: TableName, range: RowRange): Row[] {
    return table === 'environments' ? this.#currentRuns().range(this.#stored, range) : this.#stored.range(table, range);
  }

  #currentRuns(): RunSet {
    if (!this.#isCurrent) this.#runs = this.#runs.renewed(this.#stored);
    this.#isCurrent = true;
    return this.#runs;
  }
}
