type Absent = false | null | undefined;
type Look<T> = () => T | Absent | Promise<T | Absent>;

/** Shorter than the time limit of a test, so that the failure names the condition. */
const waitMsDefault = 110_000;
/** By default, the pause between two looks is a tenth of the time so far, within these bounds. */
const pauseMsMin = 2;
const pauseMsMax = 200;

/** Polls until `look` returns something other than false, null or undefined. Only for changes that have no event. */
export function until<T>(look: Look<T>, waitMsMax = waitMsDefault): Promise<T> {
  return poll(look, waitMsMax, () => String(look));
}

/** Like {@link until}, for a system that refuses calls while it starts: an error means "not yet". A timeout reports the last one. */
export function eventually<T>(what: string, look: Look<T>, waitMsMax = 300_000, pauseMs?: number): Promise<T> {
  let problem = '';
  const attempt = async (): Promise<T | Absent> => {
    try {
      problem = '';
      return await look();
    } catch (error) {
      problem = `: ${(error as Error).message}`;
      return null;
    }
  };
  return poll(attempt, waitMsMax, () => what + problem, pauseMs);
}

async function poll<T>(look: Look<T>, waitMsMax: number, describe: () => string, pauseMs?: number): Promise<T> {
  const startMs = performance.now();
  for (;;) {
    const found = await look();
    if (found !== false && found !== null && found !== undefined) return found;
    const waitedMs = performance.now() - startMs;
    if (waitedMs > waitMsMax) throw new Error(`timed out after ${waitMsMax} ms while waiting for ${describe()}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs ?? Math.min(Math.max(waitedMs / 10, pauseMsMin), pauseMsMax)));
  }
}
