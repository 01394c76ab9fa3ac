import { setTimeout as pause } from 'node:timers/promises';

type Absent = false | null | undefined;

/** Returns the first result of `look` that is not false, null or undefined. An error also means "not yet", and the last one is reported. */
export async function until<T>(
  what: string,
  look: () => T | Absent | Promise<T | Absent>,
  waitMsMax = 300_000,
  intervalMs = 200,
): Promise<T> {
  const deadline = performance.now() + waitMsMax;
  for (;;) {
    let cause = '';
    try {
      const found = await look();
      if (found !== false && found !== null && found !== undefined) return found;
    } catch (error) {
      cause = `: ${(error as Error).message}`;
    }
    if (performance.now() > deadline) throw new Error(`timed out after ${waitMsMax} ms while waiting for ${what}${cause}`);
    await pause(intervalMs);
  }
}
