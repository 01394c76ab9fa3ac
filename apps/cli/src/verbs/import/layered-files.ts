import { shellWord } from '@env-cli/support';

import { summarizeNames } from '../../output/name-list.ts';
import type { FileContent } from '../../writing/kept-values.ts';

/** Next.js and Vite load `.env.MODE` on top of `.env`. In other projects, `.env` is for development, so the import links nothing. */
export function layerWarnings(
  files: readonly (FileContent & { readonly from: string })[],
  inherits: (environment: string) => boolean,
): string[] {
  const byPath = new Map(files.map((file) => [file.from, file]));
  const lacking = files.flatMap(({ from, environment, variables }) => {
    const base = byPath.get(/^((?:.*[\\/])?\.env)\.[^\\/]+$/.exec(from)?.[1] ?? '');
    const names = Object.keys(base?.variables ?? {}).filter((name) => !Object.hasOwn(variables, name));
    return names.length === 0 || inherits(environment) ? [] : { environment, base: base!.environment, names };
  });
  if (lacking.length === 0) return [];
  const { environment, base, names } = lacking[0]!;
  const others = lacking.slice(1).map((each) => each.environment);
  return [
    `${environment} does not inherit from ${base}, and its file lacks ${summarizeNames(names)}. ` +
      `To combine them, use 'env-cli run ${shellWord(`${base},${environment}`)} -- COMMAND', or link them with ` +
      `'env-cli link grant ${shellWord(base)} ${shellWord(environment)}' and 'env-cli link parents ${shellWord(environment)} ${shellWord(base)}'.` +
      (others.length === 0 ? '' : ` Check ${summarizeNames(others)} too.`),
  ];
}
