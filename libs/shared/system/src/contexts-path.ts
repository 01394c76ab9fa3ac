import { join } from 'node:path';

/** Path of the contexts file below XDG_CONFIG_HOME, or below `.config` in the home directory. Null if neither is known. */
export function contextsPath(env: Readonly<Record<string, string | undefined>>): string | null {
  const home = nonEmpty(env['HOME']) ?? nonEmpty(env['USERPROFILE']);
  const folder = nonEmpty(env['XDG_CONFIG_HOME']) ?? (home === undefined ? undefined : join(home, '.config'));
  return folder === undefined ? null : join(folder, 'env-cli', 'contexts.json');
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}
