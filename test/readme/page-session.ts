import { readFileSync } from 'node:fs';

/** All blocks of the type `console` on a page, as one terminal session: commands after `$ `, each followed by its output. */
export function sessionOf(page: string): string {
  return [...readFileSync(page, 'utf8').matchAll(/```console\n(.*?)```/gs)].map(([, block]) => block!).join('');
}

export function commandsOf(session: string): string[] {
  return [...session.matchAll(/^\$ (.+)$/gm)].map(([, command]) => command!);
}
