import type { Invocation } from '../../invocation.ts';
import { Progress } from '../../output/progress.ts';

const mebibyte = 2 ** 20;

/** A progress bar in MiB. Smaller backups finish too quickly to need one. */
export function byteProgress(invocation: Invocation, sizeBytes: number): { reached(bytes: number): void; end(): void } {
  const progress = new Progress(invocation.io, 'MiB', Math.floor(sizeBytes / mebibyte));
  let done = 0;
  return {
    reached: (bytes) => {
      const now = Math.floor(bytes / mebibyte);
      if (now > done) progress.add(now - done);
      done = now;
    },
    end: () => progress.end(),
  };
}
