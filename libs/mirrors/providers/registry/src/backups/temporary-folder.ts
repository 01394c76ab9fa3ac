import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Creates a private folder for a download. It is also removed if a signal ends the program. */
export async function temporaryFolder(): Promise<{ readonly path: string; remove(): void }> {
  const path = mkdtempSync(join(tmpdir(), 'env-cli-backup-'));
  const remove = (): void => {
    for (const signal of signals) process.off(signal, end);
    process.off('exit', remove);
    rmSync(path, { recursive: true, force: true });
  };
  const end = (signal: NodeJS.Signals): void => {
    // Another listener decides how the program ends.
    if (process.listenerCount(signal) > 1) return;
    remove();
    process.kill(process.pid, signal);
  };
  for (const signal of signals) process.on(signal, end);
  process.on('exit', remove);
  return { path, remove };
}
