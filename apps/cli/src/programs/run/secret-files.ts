import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { accessSync, constants, mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { renameOverSync } from '@env-cli/system';

import { assertDecodable } from '../../consuming/decoded-value.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import type { ProcessEnv } from '../../processes/child.ts';

export interface SecretFileFlags {
  readonly secretFile?: readonly string[];
  readonly secretDir?: string;
  readonly decode?: readonly string[];
}

export interface SecretFile {
  readonly variable: string;
  /** The command gets the path in this variable. */
  readonly pathVariable: string;
  readonly path: string;
}

/** The types of tmpfs and ramfs in statfs(2). */
const memoryTypes: ReadonlySet<number> = new Set([0x0102_1994, 0x8584_58f6]);

/** The system closes the input of this script when `env-cli` ends, also after SIGKILL. */
const removerScript = "process.stdin.resume().on('close', () => fs.rmSync(process.argv[1], { recursive: true, force: true }))";

/** The files of `--secret-file`, in a private folder in memory that lasts as long as this process. */
export class SecretFiles {
  readonly files: readonly SecretFile[];
  readonly #folder: string;
  #remover: ChildProcess | null = null;

  /** Checks the options, and creates nothing. */
  constructor({ secretFile = [], secretDir, decode = [] }: SecretFileFlags, env: ProcessEnv) {
    if (secretFile.length === 0 && secretDir !== undefined) throw usageError('--secret-dir requires --secret-file');
    const names = secretFile.map(namesOf);
    assertDecodable(
      decode,
      names.map(({ variable }) => variable),
      '--secret-file',
    );
    if (new Set(names.map(({ pathVariable }) => pathVariable)).size < names.length)
      throw usageError('--secret-file: each file needs its own variable for its path');
    this.#folder = names.length === 0 ? '' : resolve(memoryFolder(secretDir, env), `env-cli-run-${randomUUID()}`);
    this.files = names.map((each, at) => {
      // The file systems of macOS and Windows ignore the case of names.
      const first = names.find(({ variable }) => variable.toUpperCase() === each.variable.toUpperCase())!;
      return { ...each, path: join(this.#folder, first.variable === each.variable ? each.variable : `${at}-${each.variable}`) };
    });
  }

  /** Replaces each file atomically. If the space does not suffice, all of them keep their content. */
  async write(contents: ReadonlyMap<string, string | Uint8Array>): Promise<void> {
    if (contents.size === 0) return;
    try {
      if (this.#remover === null) await this.#create();
      for (const [path, content] of contents) writeFileSync(`${path}~`, content, { mode: 0o600 });
      for (const path of contents.keys()) renameOverSync(`${path}~`, path);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw refusedError(`cannot write the secret files in ${this.#folder} (${code}). Name another folder with --secret-dir.`);
    }
  }

  remove(): void {
    if (this.#remover === null) return;
    rmSync(this.#folder, { recursive: true, force: true });
    this.#remover.kill('SIGKILL');
  }

  async #create(): Promise<void> {
    // The process list shows the name from now on, so the folder must exist before another user can create it.
    mkdirSync(this.#folder, { mode: 0o700 });
    // In its own session, the remover outlives a signal to the whole process group.
    this.#remover = spawn(process.execPath, ['--eval', removerScript, this.#folder], {
      detached: true,
      windowsHide: true,
      env: {},
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    await once(this.#remover, 'spawn');
  }
}

function namesOf(text: string): Omit<SecretFile, 'path'> {
  const [, pathVariable, variable] = /^(?:([A-Za-z_][\w.-]*)=)?([A-Za-z_][\w.-]*)$/.exec(text) ?? [];
  if (variable === undefined) throw usageError('--secret-file takes names of variables: NAME, or PATH_VARIABLE=NAME');
  return { variable, pathVariable: pathVariable ?? `${variable}_FILE` };
}

function memoryFolder(named: string | undefined, env: ProcessEnv): string {
  // Other systems do not report whether a volume is a RAM disk.
  if (process.platform !== 'linux') {
    if (named !== undefined && named !== '') return named;
    throw refusedError(
      '--secret-file writes to no disk, and this system has no folder in memory. Name a RAM disk with --secret-dir.',
    );
  }
  const candidates = named === undefined ? [env['XDG_RUNTIME_DIR'] ?? '', '/dev/shm'] : [named];
  const found = candidates.find(isWritableMemory);
  if (found !== undefined) return found;
  throw refusedError(
    `--secret-file writes to no disk, and ${candidates.at(-1)} is not a writable folder in memory. Name a tmpfs or a RAM disk with --secret-dir.`,
  );
}

function isWritableMemory(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
    return memoryTypes.has(statfsSync(folder).type);
  } catch {
    return false;
  }
}
