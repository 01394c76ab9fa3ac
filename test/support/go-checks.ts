import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

const execute = promisify(execFile);

export const goMissing: string | null = spawnSync('go', ['version']).status === 0 ? null : 'Go is not installed';

/** The settings of `buildGo`, so that all builds share the compiled standard library. `GOGC` trades memory for time. */
export const goEnv = { GOFLAGS: '-trimpath -buildvcs=false', CGO_ENABLED: '0', GOGC: '400' } as const;

/** Runs Go in a module, and returns its output. An error contains the output too. */
export async function go(directory: string, ...args: readonly string[]): Promise<string> {
  try {
    return (await execute('go', args, { cwd: directory, env: { ...process.env, ...goEnv } })).stdout;
  } catch (error) {
    const { message, stdout } = error as Error & { readonly stdout: string };
    throw new Error(message + stdout, { cause: error });
  }
}

/** Returns the findings of gofmt and go vet for a module with its tests, or an empty string. */
export async function goFindings(directory: string): Promise<string> {
  const { stdout: unformatted } = await execute('gofmt', ['-l', directory]);
  return unformatted + (await go(directory, 'vet', './...').catch((error: Error) => error.message));
}
