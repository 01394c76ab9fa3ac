import { generateSecret } from '@env-cli/client';
import { type StopCause, stopTexts } from '@env-cli/rotation';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, inputName } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatCount, oneLine } from '../../output/text.ts';
import { connectionFlagsOf } from '../../settings/connection-flags.ts';
import { collectEvidence } from './evidence.ts';
import { repairEffect } from './next-step.ts';
import { copyRegionsOf, requireSameProtection } from './placement.ts';
import type { Action, Facts, Request } from './plan.ts';
import { markOf, readNamedFile, setupSql } from './postgres-setup.ts';
import { formatStatus, formatStep, type RunResult, statusOf } from './rotation-status.ts';
import { parseRotationFile, type RotationFile } from './rotation-file.ts';
import { type Outcome, type Ports, previewRotation, runRotation } from './rotator.ts';
import { findSplitUses } from './split-uses.ts';
import { originOf, readStored } from './stored.ts';
import type { Target } from './target.ts';

export type RotateFlags = { readonly file: string } & Readonly<
  Partial<Record<'status' | 'dryRun' | 'printSetup' | 'now' | 'retire' | 'unretire' | 'repair', boolean>>
>;

/** `env-cli rotate`. */
export async function rotate(invocation: Invocation, flags: RotateFlags): Promise<void> {
  const { io, settings } = invocation;
  const file = parseRotationFile(inputName(flags.file), await readText(io, flags.file, inputLimits.settings));
  if (flags.printSetup === true) {
    if (file.target.kind !== 'postgres') throw usageError('--print-setup needs a file with the field postgres');
    const sql = setupSql(file.target, file.users, {
      password: await readNamedFile(io, file.target.passwordFile),
      mark: markOf(settings.namespace, file.state, file.target),
    });
    if (!(await printAsData(invocation, { sql }))) await printData(io, sql);
    return;
  }
  const namespace = settings.origins.namespace.kind === 'flag' ? ` --namespace ${shellWord(settings.namespace)}` : '';
  const command = `env-cli rotate -f ${shellWord(flags.file)}${namespace}${connectionFlagsOf(settings)}`;
  invocation.attempt = { environment: file.environment, checkCommand: `${command} --status` };
  const result = await run(invocation, file, flags, command);
  const { step, facts } = result;
  if (step.kind === 'refuse') throw refusedError(`${step.problem}. Nothing was changed.`);
  const status = statusOf(file, result, io.now().getTime());
  if (!(await printAsData(invocation, status))) await printData(io, formatStatus(status, command));
  for (const note of notesOf(file, result)) await printMessage(io, note);
  const subject = `the rotation of ${file.environment}`;
  if (step.kind === 'stop') {
    const cause = `${stopTexts[step.cause]}${step.detail === '' ? '' : ` (${step.detail})`}`;
    throw refusedError(`${subject} has stopped: ${cause}. ${adviceAtStop(file, step, facts, flags, command)}`);
  }
  if (step.kind === 'block')
    throw refusedError(`${subject} cannot continue: ${oneLine(step.obstacles[0]!)}. The published login is unchanged.`);
  if (step.kind !== 'wait' || flags.unretire === true) return;
  if (status.isUrgent && status.phase === 'draining')
    throw refusedError(
      `sessions of the old password can remain. End them, and run '${command}'. To stop the search for them, add --retire.`,
    );
  if (status.trouble?.kind === 'waiting') await printMessage(io, `Warning: ${status.trouble.problem}.`);
  if (status.trouble?.kind === 'stuck' && step.waits.some(({ kind }) => kind !== 'drain')) {
    const advice =
      status.phase === 'prepared'
        ? 'Check the listed servers'
        : `End the listed uses, or disable the old login with '${command} --retire'`;
    throw refusedError(`${subject} is stuck: ${status.trouble.problem}. ${advice}.`);
  }
}

function adviceAtStop(
  file: RotationFile,
  { cause }: { readonly cause: StopCause },
  facts: Facts,
  flags: RotateFlags,
  command: string,
): string {
  // Another password would fail in the same way.
  if (cause === 'install-failed') return `Remove the cause, and run '${command}'.`;
  const isUrgent = flags.now === true;
  const repair = `'${command} --repair${isUrgent ? ' --now' : ''}'`;
  const isFirst = facts.state === null;
  const afterLoss = isFirst
    ? 'If another rotation file has these users, name two others in the field users. Otherwise,'
    : 'To continue,';
  const start = cause === 'lost-step' ? afterLoss : 'Remove the cause, or';
  return `${start} run ${repair}. It ${repairEffect(file, facts, isUrgent)}.`;
}

/** What the rotator cannot see. It says so when it changes a login. */
function notesOf({ target }: RotationFile, { done, state, facts }: RunResult & Outcome): string[] {
  if (target.kind !== 'postgres') return [];
  const { unnamedReplicas = 0 } = facts.target;
  const isUrgent = state?.mode === 'urgent' && done.length > 0;
  const notes: string[] = [];
  if (unnamedReplicas > 0 && done.length > 0)
    notes.push(
      `Warning: the server has ${formatCount(unnamedReplicas, 'replica')} that the rotator has not checked${isUrgent ? ', where sessions of the old password remain' : ''}. Name each one in postgres.replicas${isUrgent ? ', and repeat --now' : ''}.`,
    );
  if (isUrgent)
    for (const database of new Set((target.poolers.length > 0 ? target.poolers : [target]).map((each) => each.database)))
      notes.push(
        `A pooler keeps the sessions of its clients. In the console of each PgBouncer, end them with: KILL "${database}"; RESUME "${database}";`,
      );
  return notes;
}

async function run(
  invocation: Invocation,
  file: RotationFile,
  flags: RotateFlags,
  command: string,
): Promise<RunResult & Outcome> {
  const { io, settings } = invocation;
  const { now: isUrgent = false, repair: isRepair = false, retire, unretire, status, dryRun } = flags;
  const request: Request =
    isUrgent || isRepair
      ? { kind: 'start', isUrgent, isRepair }
      : { kind: retire ? 'retire' : unretire ? 'unretire' : 'schedule' };
  return await withClient(invocation, async (client) => {
    const copies = await copyRegionsOf(client, settings.namespace, file);
    await requireSameProtection(client, file);
    const plan = { ...file, origin: await originOf(client, file) };
    const target = await openTarget(invocation, plan, command);
    const done: Action[] = [];
    const ports: Ports = {
      target,
      read: () => readStored(client, file, isRepair),
      collectEvidence: () => collectEvidence(invocation, client, file, copies),
      findSplitUses: () => findSplitUses(client, file),
      nowMs: () => io.now().getTime(),
      newPassword: () => generateSecret().value,
      report: async (step, facts) => {
        done.push(step.kind);
        if (step.kind === 'prepare' && isRepair) await printMessage(io, `The repair ${repairEffect(file, facts, isUrgent)}.`);
        for (const line of formatStep(file, step, facts)) await printMessage(io, line);
      },
    };
    try {
      if (status === true || dryRun === true) {
        const { step, facts } = await previewRotation(plan, request, ports, dryRun === true);
        const state = step.kind === 'wait' || step.kind === 'stop' || step.kind === 'block' ? step.state : facts.state;
        return {
          step,
          facts,
          state,
          done,
          effect: isRepair && step.kind === 'prepare' ? repairEffect(file, facts, isUrgent) : null,
        };
      }
      const outcome = await runRotation(plan, request, ports);
      return { ...outcome, state: outcome.step.state, done, effect: null };
    } finally {
      await target.close();
    }
  });
}

async function openTarget(
  { io, settings }: Invocation,
  { target, users, state, origin }: RotationFile & { readonly origin: string },
  command: string,
): Promise<Target> {
  if (target.kind === 'command') return new (await import('./command-target.ts')).CommandTarget(target, io.env);
  const mark = markOf(settings.namespace, state, target, origin);
  return await (await import('./postgres.ts')).Postgres.open(io, target, { users, mark, command });
}
