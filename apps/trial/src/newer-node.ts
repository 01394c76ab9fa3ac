import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';

import { withMemberSettings } from '@env-cli/server';

import { presentMemberNode } from './member-node.ts';

/** Shells report the end by a signal as this number plus that of the signal. */
const signalExitCodeBase = 128;

/**
 * Runs the command line of this process again, on the Node.js that `env-cli start` has downloaded. Resolves to its exit code, or to null if there
 * is no such Node.js. It is a child process, because Node.js 20 cannot replace its own program.
 */
export async function runOnNewerNode(): Promise<number | null> {
  const node = presentMemberNode();
  if (node === null) return null;
  const isMember = process.argv[2]?.startsWith('-') ?? true;
  const { execArgv, env } = isMember ? withMemberSettings(process) : process;
  // A member stops when this channel closes, so it does not outlive a parent that was killed.
  const child = spawn(node, [...execArgv, ...process.argv.slice(1)], { env, stdio: ['inherit', 'inherit', 'inherit', 'ipc'] });
  let isStopping = false;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      // Ctrl-C reaches both processes, and a member would take a second signal as the order to end at once.
      if (!isMember) child.kill(signal);
      else if (isStopping) child.kill('SIGKILL');
      else child.send('stop', () => undefined);
      isStopping = true;
    });
  }
  process.on('SIGHUP', () => child.kill('SIGHUP'));
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
  return code ?? signalExitCodeBase + constants.signals[signal];
}
