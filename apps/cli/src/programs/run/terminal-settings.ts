import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';

const programMsMax = 5000;

/** Shows the cursor, and turns off the reports of the mouse and of pasted text. */
const defaultModes = '\u001B[?25h\u001B[?1000l\u001B[?1002l\u001B[?1003l\u001B[?1006l\u001B[?2004l';

/**
 * Saves the settings of the terminal, and returns a function that restores them. A killed command can leave it without echo and Ctrl-C.
 *
 * Node.js cannot read these settings, so nothing is restored on Windows or without `stty`.
 */
export function saveTerminal(): () => void {
  const saved = withTerminal((terminal) => outputOf('stty', ['-g'], terminal));
  if (saved === null) return () => undefined;
  return () => {
    withTerminal((terminal) => {
      if (outputOf('stty', ['-g'], terminal) === saved) return;
      outputOf('stty', [saved], terminal);
      if ((process.env['TERM'] ?? 'dumb') !== 'dumb') writeSync(terminal, defaultModes);
    });
  };
}

/** Uses the controlling terminal, which a prompt for a password also uses if the standard streams are redirected. */
function withTerminal<T>(use: (descriptor: number) => T): T | null {
  if (process.platform === 'win32') return null;
  let descriptor: number | null = null;
  try {
    descriptor = openSync('/dev/tty', 'r+');
    // Otherwise the settings are those of another job, and a change would stop this one.
    return isInForeground() ? use(descriptor) : null;
  } catch {
    // There is no terminal, or it was closed.
    return null;
  } finally {
    if (descriptor !== null) closeSync(descriptor);
  }
}

function isInForeground(): boolean {
  if (process.platform !== 'linux') {
    const groups = outputOf('ps', ['-o', 'pgid=', '-o', 'tpgid=', '-p', String(process.pid)], 'ignore');
    return /^(\d+)\s+\1$/.test(groups ?? '');
  }
  // See proc_pid_stat(5).
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const [, , group, , , foregroundGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return group === foregroundGroup;
}

function outputOf(program: string, args: readonly string[], input: number | 'ignore'): string | null {
  const { status, stdout } = spawnSync(program, args, {
    stdio: [input, 'pipe', 'ignore'],
    encoding: 'utf8',
    timeout: programMsMax,
  });
  return status === 0 ? stdout.trim() : null;
}
