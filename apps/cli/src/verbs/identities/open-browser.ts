import { spawn } from 'node:child_process';

import type { Io } from '../../output/io.ts';
import { systemProgram } from '../../processes/windows-process.ts';

/** The address contains no secret, so other users may see it in the list of processes. The caller prints it too, so a failure is ignored. */
export function openBrowser({ env }: Pick<Io, 'env'>, address: string): void {
  // The issuer chooses the address, and these programs also start files and other applications.
  if (!/^https?:/.test(address)) return;
  const [program, ...args] = browserCommand(env);
  try {
    spawn(program, [...args, address], { stdio: 'ignore', detached: true })
      .on('error', () => undefined)
      .unref();
  } catch {
    // Node.js throws for a batch file of Windows.
  }
}

function browserCommand({ BROWSER: chosen = '' }: Io['env']): readonly [string, ...string[]] {
  if (chosen !== '') return [chosen];
  // `explorer` drops addresses with a query, and `start` needs a shell.
  if (process.platform === 'win32') return [systemProgram('rundll32.exe'), 'url.dll,FileProtocolHandler'];
  return [process.platform === 'darwin' ? 'open' : 'xdg-open'];
}
