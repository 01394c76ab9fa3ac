import { appendFileSync, existsSync, lstatSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Not `*`, because `--data-dir` can name a folder with other files. */
const ownRules = ['/master.key', '/member-[0-9]/', '/mirror/', '/example-mirror/', '/example.txt', '/regions/', '/clouds/'];

/** People start a trial in the folder of their application. Git must add neither its master key nor its mirrored secrets. */
export function hideFromGit(dataDir: string, report: (message: string) => void): void {
  const path = join(dataDir, '.gitignore');
  const warn = (problem: string): void =>
    report(`${path} ${problem}, so Git can add the master key and the secrets. Choose another directory with --data-dir`);
  try {
    mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    const stats = lstatSync(path, { throwIfNoEntry: false });
    // Git follows no link here.
    if (stats?.isFile() === false) return warn('is not a regular file');
    const lines = (stats === undefined ? '' : readFileSync(path, 'utf8')).split(/\r?\n/);
    const missing = stats === undefined ? ['/.gitignore', ...ownRules] : ownRules.filter((rule) => !lines.includes(rule));
    if (missing.length > 0) appendFileSync(path, `${lines.at(-1) === '' ? '' : '\n'}${missing.join('\n')}\n`);
  } catch (error) {
    // Without the file, the next write reports the problem of the folder.
    if (existsSync(path)) warn(`cannot be changed (${(error as NodeJS.ErrnoException).code})`);
  }
}
