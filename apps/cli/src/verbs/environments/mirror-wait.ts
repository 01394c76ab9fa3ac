import type { ChangeRequest, WriteAnswer, WriteOptions } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { formatDependents } from '../../output/link-text.ts';
import { formatStuckMirrors, hiddenMirror } from '../mirrors/stuck-mirrors.ts';
import type { SubmitFlags } from '../requests/submission.ts';

export interface WaitFlags extends SubmitFlags {
  /** The reason of an emergency. */
  readonly emergency?: string;
  readonly wait?: 'mirrored' | 'resolved';
  readonly freeze?: boolean;
  readonly atomic?: boolean;
}

/** The options of a write for these flags. */
export function writeModeOf({ wait, dryRun, freeze, atomic, request, at, emergency }: WaitFlags): WriteOptions {
  const common = {
    ...(freeze && { freezeDependents: true }),
    ...(atomic && { atomic }),
    ...(emergency !== undefined && { emergency: true, reason: emergency }),
  };
  if (dryRun === true) return { ...common, dryRun };
  if (request === true || at !== undefined) return { ...common, request: true, ...(at && { at }) };
  return { ...common, ...(wait === 'mirrored' && { awaitMirrors: {} }), ...(wait === 'resolved' && { awaitResolved: {} }) };
}

/** Reports the dependents of a write. Throws if it waited in vain. */
export async function endWrite({ io, output, settings }: Invocation, response: WriteAnswer, flags: WaitFlags): Promise<void> {
  if (response.preview !== undefined) return;
  const note = response.dependents && formatDependents(response.dependents, settings.namespace);
  if (note && output === 'table') await printMessage(io, note);
  const error = waitErrorOf(response, flags);
  if (error !== null) throw error;
  if (response.mirrorsStuck.length > 0) await printMessage(io, formatStuckMirrors(response.mirrorsStuck));
}

function waitErrorOf({ mirrorsBehind, mirrorsStuck, dependents }: WriteAnswer, { wait }: WaitFlags): CliError | null {
  if (wait === 'resolved' && dependents?.pending === true) {
    const message =
      "the change was written, but the wait for its dependents failed. To see their states, run 'env-cli uses SOURCE'.";
    return new CliError(exitCodes.unavailable, message);
  }
  if (wait === undefined || mirrorsBehind.length === 0) return null;
  const problem = 'the change was written, but not delivered to all mirrors';
  if (mirrorsStuck.some(({ reason }) => reason !== 'unchecked'))
    return new CliError(exitCodes.refused, `${problem}. ${formatStuckMirrors(mirrorsStuck)}`);
  const commands = mirrorsBehind
    .filter((name) => name !== hiddenMirror)
    .map((name) => `'env-cli mirror status ${shellWord(name)}'`)
    .join(' and ');
  const next = commands === '' ? 'You cannot see the mirror, so ask an administrator' : `To see the reason, run ${commands}`;
  return new CliError(exitCodes.unavailable, `${problem} within 30 s. ${next}.`);
}

/** `--wait` for a verb with several writes. After the first wait in vain, later writes do not wait, because each could take 30 s. */
export class MirrorWait {
  /** The sum for all writes. */
  readonly dependents = { changed: 0, frozen: 0, pending: false };
  /** The requests that the writes have submitted. */
  readonly requests: ChangeRequest[] = [];
  readonly #flags: WaitFlags;
  #error: CliError | null = null;
  #warning = '';

  constructor(flags: WaitFlags) {
    this.#flags = flags;
  }

  async write(send: (options: WriteOptions) => Promise<WriteAnswer>): Promise<WriteAnswer> {
    const { wait: _wait, ...withoutWait } = this.#flags;
    const response = await send(writeModeOf(this.#error === null ? this.#flags : withoutWait));
    if (response.preview !== undefined) return response;
    if (response.request !== undefined) this.requests.push(response.request);
    this.#error ??= waitErrorOf(response, this.#flags);
    this.#warning ||= formatStuckMirrors(response.mirrorsStuck);
    this.dependents.changed += response.dependents?.changed ?? 0;
    this.dependents.frozen += response.dependents?.frozen ?? 0;
    this.dependents.pending ||= response.dependents?.pending ?? false;
    return response;
  }

  /** Like `endWrite`. The data output of an import has no dependents, so the note appears with each output format. */
  async end({ io, settings }: Invocation): Promise<void> {
    const note = formatDependents(this.dependents, settings.namespace);
    if (note !== '') await printMessage(io, note);
    this.assertMirrored();
    await this.warn(io);
  }

  assertMirrored(): void {
    if (this.#error !== null) throw this.#error;
  }

  async warn(io: Invocation['io']): Promise<void> {
    if (this.#warning !== '') await printMessage(io, this.#warning);
  }
}
