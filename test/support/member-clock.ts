import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The wall clock of the members that start with {@link nodeFlags}. Their monotonic clocks do not change. */
export class MemberClock {
  readonly #path: string;

  constructor(folder: string) {
    this.#path = join(folder, 'clock');
    const offset = `Number(require('node:fs').readFileSync(${JSON.stringify(this.#path)}, 'utf8'))`;
    writeFileSync(`${this.#path}.cjs`, `const { now } = Date; Date.now = () => now() + ${offset};`);
    this.setDaysAhead(0);
  }

  readonly nodeFlags = (): string[] => [`--require=${this.#path}.cjs`];

  setDaysAhead(days: number): void {
    writeFileSync(`${this.#path}.new`, String(days * 86_400_000));
    renameSync(`${this.#path}.new`, this.#path);
  }
}
