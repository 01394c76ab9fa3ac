import { generateSecret } from '@env-cli/client';
import { type RotationState, stopTexts } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, inputName } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { type Io, printData, printMessage } from '../../output/io.ts';
import { collectEvidence } from './evidence.ts';
import type { Action, Request, Step } from './next-step.ts';
import { copyRegionsOf, requireSameProtection } from './placement.ts';
import { readNamedFile, setupSql } from './postgres-setup.ts';
import { formatStatus, formatStep, statusOf } from './rotation-status.ts';
import { parseRotationFile, type RotationFile } from './rotation-file.ts';
import { type Ports, previewRotation, runRotation } from './rotator.ts';
import { readStored } from './stored.ts';
import type { Target } from './target.ts';

export type RotateFlags = { readonly file: string } & Readonly<
  Partial<Record<'status' | 'dryRun' | 'printSetup' | 'now' | 'retire' | 'unretire' | 'repair', boolean>>
>;

/** `env-cli rotate`. */
export async function rotate(invocation: Invocation, flags: RotateFlags): Promise<void> {
  const { io } = invocation;
  const file = parseRotationFile(inputName(flags.file), await readText(io, flags.file, inputLimits.settings));
  if (flags.printSetup === true) {
    if (file.target.kind !== 'postgres') throw usageError('--print-setup needs a file with the field postgres');
    const sql = setupSql(file.target, file.users, await readNamedFile(io, file.target.passwordFile));
    if (!(await printAsData(invocation, { sql }))) await printData(io, sql);
    return;
  }
  const statusCommand = `env-cli rotate -f ${shellWord(flags.file)} --status`;
  invocation.attempt = { environment: file.environment, checkCommand: statusCommand };
  const { step, state, done } = await run(invocation, file, flags);
  if (step.kind === 'refuse') throw refusedError(`${step.problem}. Nothing was changed.`);
  const status = statusOf(file, { step, state, done }, io.now().getTime());
  if (!(await printAsData(invocation, status))) await printData(io, formatStatus(status));
  const subject = `the rotation of ${file.environment}`;
  if (step.kind === 'stop') {
    const cause = `${stopTexts[step.cause]}${step.detail === '' ? '' : ` (${step.detail})`}`;
    const repair = `env-cli rotate -f ${shellWord(flags.file)} --repair${flags.now === true ? ' --now' : ''}`;
    throw refusedError(`${subject} has stopped: ${cause}. Remove the cause, or publish a new password with '${repair}'.`);
  }
  if (step.kind === 'wait' && status.trouble?.kind === 'stuck' && flags.unretire !== true)
    throw refusedError(
      `${subject} is stuck: ${status.trouble.problem}. End the listed uses, or disable the old login with --retire.`,
    );
}

async function run(
  invocation: Invocation,
  file: RotationFile,
  flags: RotateFlags,
): Promise<{ readonly step: Step; readonly state: RotationState | null; readonly done: readonly Action[] }> {
  const { io, settings } = invocation;
  const { now: isUrgent = false, repair: isRepair = false, retire, unretire, status, dryRun } = flags;
  const request: Request =
    isUrgent || isRepair
      ? { kind: 'start', isUrgent, isRepair }
      : { kind: retire ? 'retire' : unretire ? 'unretire' : 'schedule' };
  return await withClient(invocation, async (client) => {
    const copies = await copyRegionsOf(client, settings.namespace, file);
    await requireSameProtection(client, file);
    const target = await openTarget(io, file, isUrgent);
    const done: Action[] = [];
    const ports: Ports = {
      target,
      read: () => readStored(client, file, isRepair),
      collectEvidence: () => collectEvidence(invocation, client, file, copies),
      nowMs: () => io.now().getTime(),
      newPassword: () => generateSecret().value,
      report: async (step, { published }) => {
        done.push(step.kind);
        await printMessage(io, formatStep(file, step, published));
      },
    };
    try {
      if (status === true || dryRun === true) {
        const { step, facts } = await previewRotation(file, request, ports, dryRun === true);
        return { step, state: step.kind === 'wait' || step.kind === 'stop' ? step.state : facts.state, done };
      }
      const step = await runRotation(file, request, ports);
      return { step, state: step.state, done };
    } finally {
      await target.close();
    }
  });
}

async function openTarget(io: Io, { target, users }: RotationFile, isUrgent: boolean): Promise<Target> {
  if (target.kind === 'command') return new (await import('./command-target.ts')).CommandTarget(target, io.env);
  return await (await import('./postgres.ts')).Postgres.open(io, target, users, isUrgent);
}
