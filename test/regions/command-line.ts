import { execFile } from 'node:child_process';

/** Runs `env-cli` as the package contains it, and returns all its output. Rejects with the output unless the exit code is 0. */
export function envCli(endpoint: string, line: string): Promise<string> {
  const env = { ...process.env, ENV_CLI_ENDPOINT: endpoint, NODE_OPTIONS: '' };
  return new Promise((resolve, reject) => {
    execFile(process.execPath, ['dist/lib/env-cli.js', ...line.split(' ')], { env }, (error, stdout, stderr) =>
      error === null ? resolve(stdout + stderr) : reject(new Error(stdout + stderr)),
    );
  });
}
