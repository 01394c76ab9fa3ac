import { readFileSync } from 'node:fs';

import { sh } from './installation.ts';
import { writeShopFiles } from './page-session.ts';

/** The terminal sessions in the README: commands after `$ `, each followed by its output. */
const sessions = [...readFileSync('README.md', 'utf8').matchAll(/```console\n([\s\S]*?)```/g)].map(([, session]) => session!);
export const transcript: string = sessions[0] ?? '';
export const cloudsTranscript: string = sessions[1] ?? '';

/** Runs the commands of a session against a new trial cluster. Returns the session as a terminal shows it. */
export function replayTranscript(cwd: string, env: NodeJS.ProcessEnv, session = transcript): string {
  const commands = [...session.matchAll(/^\$ (.+)$/gm)].map(([, command]) => command!);
  if (commands.length === 0) throw new Error('README.md has no commands in a block of the type console');
  writeShopFiles(cwd);
  return commands.map((command) => `$ ${command}\n${sh(`exec 2>&1; ${command}`, cwd, env)}`).join('');
}
