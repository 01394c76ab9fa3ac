import type { EnvironmentReader } from '@env-cli/keyspace';

/** A step takes about a microsecond. */
export const stepsMax = 20_000;
const stepsPerRow = 10;
/** This also keeps a page below 2 MB, plus its last item. */
const bytesPerStep = 100;

/** The limits of a list that finds the environments for one page. */
export const pageScan = { labels: [], revision: null, rowsMax: 1_000, bytesMax: 1024 * 1024, scanMax: 2_000 } as const;

/** Limits the time for which one page blocks the API thread. It counts steps, so that pages do not depend on the load. */
export class PageWork {
  steps = 0;

  get isUsedUp(): boolean {
    return this.steps >= stepsMax;
  }

  /** Counts a row that is read or returned. */
  addRow({ lengthBytes, variableCount }: Pick<EnvironmentReader, 'lengthBytes' | 'variableCount'>): void {
    this.steps += stepsPerRow + variableCount + lengthBytes / bytesPerStep;
  }
}
