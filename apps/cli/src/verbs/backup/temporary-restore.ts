import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import type { BackupFacts } from '@env-cli/snapshot-file';

import { refusedError } from '../../errors/cli-error.ts';
import { installationRoot } from '../../installation.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { withInterruption } from '../../processes/interruption.ts';
import { trialModule } from '../program/start.ts';

/** The output of `env-cli-server internal-drill`. */
export interface Restored {
  readonly backup: BackupFacts;
  readonly region: string | null;
  /** Empty for a key command, and null if the backup is not encrypted. */
  readonly masterKey: string | null;
  readonly openedValues: { readonly present: number; readonly history: number; readonly conflicts: number };
}

/** Restores a backup with the program of a member, and deletes the result. `variables` contains the options of that program. */
export async function restoreTemporarily(io: Io, file: string, variables: Io['env']): Promise<Restored> {
  const node = await nodeOfMembers(io);
  const program = join(installationRoot(), 'apps/server/bin/env-cli-server.js');
  return await withInterruption(io, { endsAtSecondSignal: false }, async (signal) => {
    const directory = await mkdtemp(join(tmpdir(), 'env-cli-drill-')).catch(({ code }: NodeJS.ErrnoException) => {
      throw refusedError(`cannot create a folder in ${tmpdir()} (${code}). Set TMPDIR to another directory`);
    });
    try {
      const child = spawn(node, [program, 'internal-drill', file, '--data-dir', directory], {
        env: variables,
        stdio: ['ignore', 'pipe', 'pipe'],
        windowsHide: true,
      });
      if (signal.aborted) child.kill();
      signal.addEventListener('abort', () => child.kill());
      const [output, problem] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
      if (child.exitCode === 0) return JSON.parse(output) as Restored;
      if (child.signalCode !== null) throw refusedError('the drill was interrupted, and its files were deleted. Run it again');
      throw refusedError(problem.replace(/^env-cli-server: /m, '').trim());
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  });
}

async function nodeOfMembers(io: Io): Promise<string> {
  const { memberNode } = await trialModule('a drill');
  try {
    return memberNode((message) => void printMessage(io, message));
  } catch (error) {
    throw refusedError((error as Error).message);
  }
}
