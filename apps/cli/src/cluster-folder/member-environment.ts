import { LineError, parseSystemd } from '@env-cli/formats';

import { refusedError } from '../errors/cli-error.ts';
import type { ClusterFolder } from './cluster-folder.ts';
import { unitName } from './member-configuration.ts';

/** The directories in which a running member finds the files of its folder. */
export const installedDirectories = ['/etc/env-cli/', `/run/credentials/${unitName}/`] as const;

/** If a value is the path of an installed file, returns the path of that file in `directory`. */
export function relocated(value: string, directory: string): string {
  const prefix = [...installedDirectories, '%d/'].find((each) => value.startsWith(each));
  return prefix === undefined ? value : `${directory}/${value.slice(prefix.length)}`;
}

/** The variables of the unit and of `member.env`, for a server that has the files of the member in `directory`. */
export function environmentOf(folder: ClusterFolder, member: string, directory: string): Record<string, string> {
  const ofUnit = [...folder.read(`${member}/${unitName}`).matchAll(/^Environment=(.*)$/gm)]
    .flatMap(([, line]) => line!.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [])
    .map((word) => /^(\w+)=(.*)$/.exec(word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2')))
    .flatMap((pair) => (pair === null ? [] : { name: pair[1]!, value: pair[2]! }));
  const file = `${member}/member.env`;
  try {
    const variables = [...ofUnit, ...(folder.has(file) ? parseSystemd(folder.read(file)) : [])];
    return Object.fromEntries(variables.map(({ name, value }) => [name, relocated(value, directory)]));
  } catch (error) {
    throw error instanceof LineError ? refusedError(`${folder.pathOf(file)}, line ${error.line}: ${error.message}`) : error;
  }
}
