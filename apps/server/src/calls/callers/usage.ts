/** The times after which work and written bytes count only with the factor 1/e. */
export const workFadeMs = 10_000;
export const writtenFadeMs = 3_600_000;

/** What a caller has cost this member lately. Under a steady load, each sum covers its time above. */
export class Usage {
  /** Time of the API thread. */
  workMs = 0;
  calls = 0;
  /** The names and values of its successful writes. */
  writtenBytes = 0;
  fadedAtMs: number;

  constructor(nowMs: number) {
    this.fadedAtMs = nowMs;
  }

  fade(nowMs: number): void {
    const factor = Math.exp((this.fadedAtMs - nowMs) / workFadeMs);
    this.workMs *= factor;
    this.calls *= factor;
    this.writtenBytes *= Math.exp((this.fadedAtMs - nowMs) / writtenFadeMs);
    this.fadedAtMs = nowMs;
  }
}
