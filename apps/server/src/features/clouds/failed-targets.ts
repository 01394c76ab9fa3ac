import { Refused } from '../../calls/errors/refusal.ts';

/** Time for which a target is left out after a failure, in milliseconds. */
const pauseMs = 60_000;

/** The targets of mirrors that an import has only consulted, and that have failed. A pull would otherwise wait for them in each environment. */
export class FailedTargets {
  readonly #untilMs = new Map<number, number>();

  /** Null if the read is refused, or if the target has failed recently. */
  async attempt<T>(mirror: number, read: () => Promise<T>): Promise<T | null> {
    for (const [id, untilMs] of this.#untilMs) if (untilMs <= performance.now()) this.#untilMs.delete(id);
    if (this.#untilMs.has(mirror)) return null;
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (error.refusal.code === 'store-unreadable') this.#untilMs.set(mirror, performance.now() + pauseMs);
      return null;
    }
  }
}
