import { type Io, printData } from './io.ts';
import { PagedData } from './paged-data.ts';
import type { Style } from './style.ts';
import { cell, type Cells, type Column, TableWriter } from './table.ts';

/** Prints each page of a list when it arrives: as a table, or as the field `name` of JSON or YAML. */
export class PagedOutput {
  readonly #io: Io;
  readonly #table: TableWriter;
  readonly #data: PagedData | null;

  constructor(to: { readonly io: Io; readonly style: Style; readonly output: string }, name: string, columns: readonly Column[]) {
    this.#io = to.io;
    this.#table = new TableWriter(columns, to);
    this.#data = PagedData.of(to.output, name, 'line-per-field');
  }

  async print<Item>(items: readonly Item[], cellsOf: (item: Item) => Cells): Promise<void> {
    if (this.#data !== null) await printData(this.#io, await this.#data.formatPage({}, items));
    else if (items.length > 0) await printData(this.#io, this.#table.formatRows(items.map((item) => cellsOf(item).map(cell))));
  }

  /** `tail`: the fields after the list. */
  async end(tail: object = {}): Promise<void> {
    if (this.#data !== null) await printData(this.#io, await this.#data.formatEnd(tail));
  }
}
