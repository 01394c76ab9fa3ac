import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';

import { renameOverSync } from '@env-cli/system';

import { refusedError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';
import type { Io } from '../output/io.ts';
import { type Context, contextsPath, findContext, readContexts, writeContexts } from './contexts.ts';
import { writeSettingsFile } from './private-file.ts';

/** The contents of the TLS files of a context. */
export type ContextFiles = Pick<Context, 'ca' | 'cert' | 'key'>;

/** A new file has this suffix until all new files of the context are written. */
const stagedSuffix = '.env-cli-next';

/** Empty if the context has no such file, or if it cannot be read. */
export function readContextFile(path: string | undefined): string {
  try {
    return path === undefined ? '' : readFileWithin(path, inputLimits.credential).toString();
  } catch {
    return '';
  }
}

/**
 * Gives a context new TLS files. Its own copies keep their paths, because running programs read them for each connection. A file
 * of the user stays as it is, and the context gets a copy.
 */
export function replaceContextFiles(env: Io['env'], name: string, files: ContextFiles): void {
  const all = readContexts(env);
  const context = findContext(all, name);
  const copies = resolve(dirname(contextsPath(env)!), 'certs');
  const folder = join(copies, `${name}-${randomBytes(4).toString('hex')}`);
  const paths: Record<string, string> = {};
  const staged: string[] = [];
  for (const option of ['ca', 'key', 'cert'] as const) {
    const [text, present] = [files[option], context[option]];
    if (text === undefined || text === readContextFile(present)) continue;
    const path = present?.startsWith(copies + sep) === true ? present : join(folder, `${option}.pem`);
    writeSettingsFile(path + stagedSuffix, text);
    staged.push(path);
    if (path !== present) paths[option] = path;
  }
  for (const path of staged) installStaged(path);
  if (Object.keys(paths).length > 0)
    writeContexts(env, { ...all, contexts: { ...all.contexts, [name]: { ...context, ...paths } } });
}

/** Installs the new certificate if {@link replaceContextFiles} was interrupted after it had installed the new key. */
export function finishReplacement({ cert, key }: Context): void {
  if (cert === undefined || key === undefined) return;
  if (existsSync(cert + stagedSuffix) && !existsSync(key + stagedSuffix)) installStaged(cert);
}

function installStaged(path: string): void {
  try {
    renameOverSync(path + stagedSuffix, path);
  } catch (error) {
    // Another command can have installed the file.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      throw refusedError(`cannot write ${path}: ${(error as Error).message}`);
  }
}
