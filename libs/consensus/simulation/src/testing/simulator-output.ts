import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Runs `npm run simulate` with these flags. Rejects if a rule breaks, or if a planted bug is not found. */
export async function simulatorOutput(...flags: readonly string[]): Promise<string> {
  const program = [
    '--conditions=@env-cli/source',
    '--disable-warning=ExperimentalWarning',
    'libs/consensus/simulation/src/main.ts',
  ];
  return (await promisify(execFile)(process.execPath, [...program, ...flags])).stdout;
}
