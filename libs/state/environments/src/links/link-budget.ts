import { entryLimits } from '../limits/cluster-limits.ts';
import { Unresolved } from './link-failure.ts';

/** A step is the work for one variable or rule, about a microsecond. */
const stepsPerRow = 256;
const copiedBytesPerStep = 256;

/** Limits the work for the links and schemas of one command. It does not depend on the other commands of the entry. */
export class LinkBudget {
  #stepsLeft: number;
  #stepsUsed = 0;
  #isExceeded = false;

  constructor(rows: number) {
    this.#stepsLeft = rows * stepsPerRow;
  }

  get rowsUsed(): number {
    return Math.ceil(this.#stepsUsed / stepsPerRow);
  }

  get isExceeded(): boolean {
    return this.#isExceeded;
  }

  /** Call it before the work. Throws `Unresolved` if the work does not fit. */
  spendSteps(steps: number): void {
    this.#take(steps);
    this.#stepsUsed += steps;
  }

  spendBytes(bytes: number): void {
    this.spendSteps(Math.floor(bytes / copiedBytesPerStep));
  }

  spendRows(rows: number): void {
    this.spendSteps(rows * stepsPerRow);
  }

  /** Counts work that is done in any case. If it does not fit, no further work begins. */
  spendRest(rows: number): void {
    const steps = Math.min(rows * stepsPerRow, this.#stepsLeft);
    this.#stepsLeft -= steps;
    this.#stepsUsed += steps;
  }

  /** Keeps rows for a change, which the commit counts itself. */
  reserveRows(rows: number): void {
    this.#take(rows * stepsPerRow);
  }

  /** Like {@link reserveRows}, but only `isExceeded` shows that the rows do not fit. */
  tryReserveRows(rows: number): void {
    this.#isExceeded ||= rows * stepsPerRow > this.#stepsLeft;
    if (!this.#isExceeded) this.reserveRows(rows);
  }

  #take(steps: number): void {
    this.#isExceeded ||= steps > this.#stepsLeft;
    if (this.#isExceeded) throw Unresolved.above('commandRowsMax', entryLimits.commandRowsMax);
    this.#stepsLeft -= steps;
  }
}
