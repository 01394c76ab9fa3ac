import type { DueRow, Host } from './ports.ts';

/** Minimum time between the starts of two passes, in milliseconds. Every change in the cluster requests a pass. */
const passSpacingMs = 50;

/**
 * Additional time for each row that the previous pass skipped, in milliseconds. Rows with a running delivery are read in every pass,
 * and there can be thousands of them.
 */
const skippedRowMs = 0.1;

/** Delay after a failed read, in milliseconds. */
const retryWaitMs = 1_000;

/**
 * Reads the outbox rows of one mirror in passes, sorted by environment. It keeps one page in memory, however many rows are
 * pending. A new pass starts if the cluster changed since the start of the last pass.
 */
export class DueRows {
  readonly #read: (after: string | null) => Promise<readonly DueRow[]>;
  readonly #pageRows: number;
  readonly #host: Host;
  readonly #onPage: () => void;
  readonly #onError: (error: unknown) => void;
  #page: readonly DueRow[] = [];
  #at = 0;
  /** Number of rows of this pass that were not wanted. */
  #skipped = 0;
  /** The last environment of the current page; null at the start of a pass. */
  #after: string | null = null;
  #state: 'between-passes' | 'in-pass' | 'reading' = 'between-passes';
  #changed = true;
  #notBeforeMs = -Infinity;
  #cancelTimer: (() => void) | null = null;
  #ended = false;

  constructor(options: {
    readonly read: (after: string | null) => Promise<readonly DueRow[]>;
    readonly pageRows: number;
    readonly host: Host;
    readonly onPage: () => void;
    readonly onError: (error: unknown) => void;
  }) {
    this.#read = options.read;
    this.#pageRows = options.pageRows;
    this.#host = options.host;
    this.#onPage = options.onPage;
    this.#onError = options.onError;
  }

  /** The cluster changed, so there can be new rows. */
  changed(): void {
    this.#changed = true;
  }

  /** The next row that `wanted` accepts. Null if the current page has none. `onPage` reports when another call makes sense. */
  next(wanted: (row: DueRow) => boolean): DueRow | null {
    while (this.#at < this.#page.length) {
      const row = this.#page[this.#at++]!;
      if (wanted(row)) return row;
      this.#skipped++;
    }
    this.#readOn();
    return null;
  }

  end(): void {
    this.#ended = true;
    this.#cancelTimer?.();
  }

  #readOn(): void {
    if (this.#ended || this.#state === 'reading' || this.#cancelTimer !== null) return;
    if (this.#state === 'between-passes' && !this.#changed) return;
    const waitMs = this.#notBeforeMs + this.#skipped * skippedRowMs - this.#host.nowMs();
    if (this.#state === 'between-passes' && waitMs > 0) {
      this.#cancelTimer = this.#host.after(waitMs, () => {
        this.#cancelTimer = null;
        this.#onPage();
      });
      return;
    }
    if (this.#state === 'between-passes') {
      this.#changed = false;
      this.#skipped = 0;
      this.#notBeforeMs = this.#host.nowMs() + passSpacingMs;
      this.#after = null;
    }
    this.#state = 'reading';
    void this.#readPage();
  }

  async #readPage(): Promise<void> {
    try {
      this.#page = await this.#read(this.#after);
      this.#at = 0;
      const last = this.#page.length < this.#pageRows;
      this.#after = last ? null : this.#page.at(-1)!.environment;
      this.#state = last ? 'between-passes' : 'in-pass';
    } catch (error) {
      this.#changed = true;
      this.#state = 'between-passes';
      this.#notBeforeMs = this.#host.nowMs() + retryWaitMs;
      if (!this.#ended) this.#onError(error);
    }
    if (!this.#ended) this.#onPage();
  }
}
