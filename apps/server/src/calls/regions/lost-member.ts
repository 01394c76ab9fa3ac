import { RegionError } from '@env-cli/federation';

/**
 * Sends a read to another region, and once more if its member is lost in the first half of the time until `deadlineMs`. The second
 * attempt goes to another member. Not every client repeats a read itself.
 */
export function repeatIfLost<T>(deadlineMs: number, send: () => Promise<T>): Promise<T> {
  const halfTimeMs = (performance.now() + deadlineMs) / 2;
  return send().catch((error: unknown) => {
    const isLost = error instanceof RegionError && error.code === 'unreached' && !error.isUnsent;
    if (isLost && performance.now() < halfTimeMs) return send();
    throw error;
  });
}
