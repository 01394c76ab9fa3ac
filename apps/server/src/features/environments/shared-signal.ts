const listenersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

/** The functions that run when `signal` aborts. The signal itself searches all its listeners to add one, which is slow with thousands. */
export function abortListenersOf(signal: AbortSignal): Set<() => void> {
  const known = listenersBySignal.get(signal);
  if (known !== undefined) return known;
  const listeners = new Set<() => void>();
  listenersBySignal.set(signal, listeners);
  signal.addEventListener('abort', () => {
    for (const listener of listeners) listener();
  });
  return listeners;
}
