import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';

export const page: string = readFileSync('docs/reference/grpc.md', 'utf8');

/** The first block of shell commands below a heading of the page. */
export function commandsBelow(heading: string): string {
  const commands = /```sh\n([^`]+)```/.exec(page.split(`# ${heading}\n`)[1] ?? '')?.[1];
  if (commands === undefined) throw new Error(`docs/reference/grpc.md has no commands below ${heading}`);
  return commands;
}

/** Returns a temporary folder with the files of the API that the package contains. */
export function newProject(): string {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-grpc-'));
  for (const part of ['proto/envcli', 'proto/google']) cpSync(part, join(folder, part), { recursive: true });
  return folder;
}

/** The environment variables of this process, with further folders of programs and without settings of env-cli. */
export function envWith(...folders: readonly string[]): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('ENV_CLI_'));
  return { ...Object.fromEntries(inherited), PATH: [...folders, process.env['PATH']].join(delimiter) };
}

/** Returns both outputs of the commands. Rejects at the first one that fails. */
export async function shell(commands: string, cwd: string, env: NodeJS.ProcessEnv): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)('sh', ['-ec', commands], { cwd, env });
  return stdout + stderr;
}
