/** A disk that hangs must not stop the updates. */
const waitMsDefault = 1000;

/** Waits until the cache has new values. If they were provided before that, a crash would lead back to the previous ones. */
export function cacheWait(saving: Promise<void> | null | undefined, waitMsMax = waitMsDefault): Promise<void> | undefined {
  if (saving === null || saving === undefined) return undefined;
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, waitMsMax);
    void saving.then(() => {
      clearTimeout(timer);
      return resolve();
    });
  });
}
