import type { WriteAnswer, WriteOptions } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { formatStuckMirrors } from '../mirrors/stuck-mirrors.ts';

export interface WaitFlags {
  readonly wait?: 'mirrored';
  readonly dryRun?: boolean;
}

/** The options of a write for `--wait` and `--dry-run`. */
export function writeModeOf({ wait, dryRun }: WaitFlags): Pick<WriteOptions, 'awaitMirrors' | 'dryRun'> {
  if (dryRun === true) return { dryRun };
  return wait === undefined ? {} : { awaitMirrors: {} };
}

/** Throws if a write waited for mirrors in vain. */
export function assertMirrored({ mirrorsBehind, mirrorsStuck }: WriteAnswer): void {
  if (mirrorsBehind.length === 0) return;
  const problem = 'the change was written, but not delivered to all mirrors';
  if (mirrorsStuck.length > 0) throw new CliError(exitCodes.refused, `${problem}. ${formatStuckMirrors(mirrorsStuck)}`);
  const commands = mirrorsBehind.map((name) => `'env-cli mirror status ${shellWord(name)}'`).join(' and ');
  throw new CliError(exitCodes.unavailable, `${problem} within 30 s. To see the reason, run ${commands}.`);
}

/** `--wait` for a verb with several writes. After the first wait in vain, later writes do not wait, because each could take 30 s. */
export class MirrorWait {
  readonly #flags: WaitFlags;
  #undelivered: WriteAnswer | null = null;

  constructor(flags: WaitFlags) {
    this.#flags = flags;
  }

  async write(send: (options: WriteOptions) => Promise<WriteAnswer>): Promise<WriteAnswer> {
    const response = await send(this.#undelivered === null ? writeModeOf(this.#flags) : {});
    if (this.#flags.wait !== undefined && response.mirrorsBehind.length > 0) this.#undelivered ??= response;
    return response;
  }

  assertMirrored(): void {
    if (this.#undelivered !== null) assertMirrored(this.#undelivered);
  }
}
