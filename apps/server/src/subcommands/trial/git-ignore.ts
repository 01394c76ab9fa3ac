import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Not `*`, because `--data-dir` can name a folder with other files. */
const ownEntries = ['.gitignore', 'master.key', 'member-*/', 'mirror/', 'example-mirror/', 'example.txt', 'regions/', 'clouds/'];

/** People start a trial in the folder of their application. Git must add neither its master key nor its mirrored secrets. */
export function hideFromGit(dataDir: string): void {
  try {
    mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    writeFileSync(join(dataDir, '.gitignore'), ownEntries.map((entry) => `/${entry}\n`).join(''), { flag: 'wx' });
  } catch {
    // The file exists, or the next write reports the problem of the folder.
  }
}
