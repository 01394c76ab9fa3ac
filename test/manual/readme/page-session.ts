import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { blocksOf } from '../../support/page-blocks.ts';

/** Writes the dotenv files with which a reader of the guide begins. */
export function writeShopFiles(folder: string): void {
  writeFileSync(join(folder, '.env'), blocksOf('docs/guide/first-steps.md', 'Import your .env file')[0]!.input);
  writeFileSync(join(folder, '.env.production'), blocksOf('docs/guide/import.md', 'Add an environment')[0]!.input);
}

/** All blocks of the type `console` on a page, as one terminal session: commands after `$ `, each followed by its output. */
export function sessionOf(page: string): string {
  return [...readFileSync(page, 'utf8').matchAll(/```console\n(.*?)```/gs)].map(([, block]) => block!).join('');
}

export function commandsOf(session: string): string[] {
  return [...session.matchAll(/^\$ (.+)$/gm)].map(([, command]) => command!);
}
