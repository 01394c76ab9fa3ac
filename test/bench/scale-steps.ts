import type { ScaleResult } from './scale-result.ts';

/** Records the steps of a long measurement. A failed step becomes a row of the report, and the next steps still run. */
export class ScaleSteps {
  readonly result: ScaleResult = { speeds: [], parts: [], rows: [] };
  readonly #store: (progress: string) => void;
  #hasFailed = false;

  /** `store` saves the results so far and shows a line of progress. */
  constructor(store: (progress: string) => void) {
    this.#store = store;
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Call it after each change of `result`. */
  note(progress: string): void {
    this.#store(progress);
  }

  row(what: string, text: string): void {
    this.result.rows.push([what, text]);
    this.note(`${what}: ${text}`);
  }

  /** Runs a step. A string that it returns becomes a row. */
  async run(what: string, step: () => Promise<string | void>): Promise<void> {
    try {
      const text = await step();
      if (typeof text === 'string') this.row(what, text);
    } catch (error) {
      this.#hasFailed = true;
      this.row(what, `FAILED: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return (performance.now() - beganMs) / 1000;
}
