/** The files that the site can publish. All paths are relative to the repository, and have forward slashes. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../../..', import.meta.url));

/** The list comes from Git, so that a link to a folder never publishes an ignored file such as deploy/.env. */
export const files: ReadonlySet<string> = new Set(
  execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: root, encoding: 'utf8' })
    .split('\0')
    .filter((path) => path !== '' && existsSync(join(root, path))),
);

export const filesIn = (folder: string): string[] => [...files].filter((path) => path.startsWith(`${folder}/`));
export const isFolder = (path: string): boolean => !files.has(path) && filesIn(path).length > 0;
export const isPicture = (path: string): boolean => /\.(gif|jpe?g|png|svg|webp)$/.test(path);
export const read = (path: string): string => readFileSync(join(root, path), 'utf8');
