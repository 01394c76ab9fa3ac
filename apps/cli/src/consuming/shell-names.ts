import { isShellName } from '@env-cli/formats';

import { summarizeNames } from '../output/name-list.ts';

/** Whether a program is sh, or is known to start its commands with it. */
export function usesShell(program: string): boolean {
  return /(?:^|\/)(?:sh|dash|npm|npx|pnpm|yarn|make|gradlew|mvnw?)$|\.sh$/.test(program);
}

/** dash, which is sh on Debian and Ubuntu, does not pass on names with `-` or `.`. */
export function shellNameWarnings(names: Iterable<string>): readonly string[] {
  const dropped = [...new Set(names)].filter((name) => !isShellName(name));
  if (dropped.length === 0) return [];
  return [
    `sh can drop names with - or . (${summarizeNames(dropped)}). Use _ in them, or start the program without a script or npm.`,
  ];
}
