import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';

import type { PlaceFault, World } from './model.ts';

export type Place = Pick<World, 'faults' | 'begin' | 'end' | 'backups'>;

/** A folder for backups on a disk that can be missing. */
export function folderPlace(path: string): Place {
  const away = `${path}.away`;
  return {
    faults: ['emptied', 'unmounted', 'unreachable'],
    begin: async (fault: PlaceFault) => {
      if (fault === 'emptied') rmSync(path, { recursive: true });
      else renameSync(path, away);
      if (fault === 'unreachable') writeFileSync(path, 'no folder');
      else mkdirSync(path);
    },
    end: async () => {
      rmSync(path, { recursive: true });
      renameSync(away, path);
    },
    backups: async () =>
      existsSync(path) && statSync(path).isDirectory()
        ? readdirSync(path).filter((name) => /^env-cli-.*\.backup$/.test(name))
        : [],
  };
}
