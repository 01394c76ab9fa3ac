import { type Client, EnvCliError, type Mirror, type MirrorForecast } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { confirmDeletion, type ConfirmFlags, withNamespace } from '../../arguments/confirm.ts';
import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { formatCount, oneLine } from '../../output/text.ts';
import { formatForecast, readForecast } from '../../mirrors/forecast.ts';
import { awaitPendingWork, type WaitLimits } from './pending-work.ts';

export interface DeletionFlags extends ConfirmFlags {
  readonly abandon?: boolean;
  readonly release?: boolean;
}

const deliveryWait: WaitLimits = { totalMsMax: 30_000 };
const briefWait: WaitLimits = { totalMsMax: 5_000 };
/** Large environments share the rate limit of a store, so minutes can pass before one of them is done. */
const releaseWait: WaitLimits = { stalledMsMax: 300_000 };

const lostData = 'its data at the target, except for adopted objects';

const tagsStay =
  'The tags of env-cli stay too. A later mirror of this cluster, with any name, adopts the objects whose values are equal.' +
  ' With --follow-home, it needs the same name.';

/** `env-cli mirror delete NAME`. Only with `--release` is an unfinished deletion an error, because scripts rely on the exit code 0. */
export async function remove(invocation: Invocation, name: string, flags: DeletionFlags): Promise<void> {
  const { abandon = false, release = false } = flags;
  const { io } = invocation;
  const asks = flags.yes !== true;
  const forecast = abandon
    ? null
    : await withClient(invocation, async (client) => {
        const mirror = await visibleMirror(client, name);
        if (mirror.regions === 'follow-home') await printMessage(io, 'Run the same command in each region that has this mirror.');
        // The programs keep reading a released store, so it first gets the pending changes.
        const isAwaited = release && !mirror.deleting && mirror.pendingCount > 0;
        await warnOfUndelivered(io, isAwaited ? (await awaitPendingWork(io, client, name, deliveryWait))?.mirror : mirror);
        // A running deletion would go on deleting objects during the forecast of its release.
        if (leavesData(mirror, flags) || (release && mirror.deleting)) return null;
        const read = await readForecast(invocation, client, { kind: 'delete', name, release }, asks ? 'question' : 'change');
        if (needsAdministrator(read.error)) throw read.error;
        return read.forecast;
      });
  if (asks && forecast !== null) await printMessage(io, formatForecast(forecast));
  const data = forecast === null || release ? '. Its data stays at the target' : `, and ${lostData}`;
  await confirmDeletion(invocation, flags, `the mirror ${withNamespace(invocation, name)}${data}`);
  const { response, rest } = await withClient(invocation, async (client) => ({
    response: await client.mirrors.delete(name, { abandon, release }),
    rest: await awaitDeletion(invocation, client, name, flags),
  }));
  const isData = await printAsData(invocation, { ...response, deleted: rest === null, ...(forecast && { forecast }) });
  if (!isData && !asks && forecast !== null) await printMessage(io, formatForecast(forecast));
  if (rest !== null && release) throw new CliError(rest.exitCode, `mirror ${name} ${rest.text}`);
  const remains = forecast === null && !release ? ` Its data remains at the target.\n${tagsStay}` : '';
  if (!isData) await printMessage(io, `Mirror ${name} ${rest?.text ?? 'is deleted.'}${remains}`);
}

/** `env-cli mirror delete NAME --dry-run`. */
export async function previewDeletion(invocation: Invocation, name: string, flags: DeletionFlags): Promise<void> {
  const { release = false } = flags;
  const forecast = await withClient(invocation, async (client): Promise<MirrorForecast | null> => {
    const mirror = await visibleMirror(client, name);
    await warnOfUndelivered(invocation.io, mirror);
    if (leavesData(mirror, flags)) return null;
    const read = await readForecast(invocation, client, { kind: 'delete', name, release }, 'dry-run');
    if ((release && read.error !== null) || needsAdministrator(read.error)) throw read.error;
    return read.forecast;
  });
  const deletesData = forecast !== null && !release;
  if (await printAsData(invocation, { dryRun: true, name, deletesData, ...(forecast && { forecast }) })) return;
  const data = deletesData ? lostData : 'leave its data at the target';
  const unchecked = forecast?.done ? '' : ' A dry run does not check your right to delete.';
  const details = forecast === null ? tagsStay : formatForecast(forecast);
  await printMessage(
    invocation.io,
    `This would delete the mirror ${name}, and ${data}.\n${details}\nNothing was changed.${unchecked}`,
  );
}

/** The deletion itself would get the same refusal. */
function needsAdministrator(error: EnvCliError | null): error is EnvCliError {
  return error?.reason === 'ACCESS_DENIED' && error.details.metadata['verb'] === 'administer';
}

async function warnOfUndelivered(io: Io, mirror: Mirror | undefined): Promise<void> {
  if (mirror === undefined || mirror.deleting || mirror.pendingCount + mirror.failedCount === 0) return;
  const counts = `${mirror.pendingCount} pending and ${mirror.failedCount} failed`;
  await printMessage(
    io,
    `Warning: the deletion drops undelivered changes (${counts}). Objects that stay keep their values, also those of removed variables.`,
  );
}

async function visibleMirror(client: Client, name: string): Promise<Mirror> {
  const mirror = (await client.mirrors.list({ consistency: 'strong' })).mirrors.find((each) => each.name === name);
  if (mirror !== undefined) return mirror;
  throw new CliError(
    exitCodes.notFound,
    `you can see no mirror ${oneLine(name)}. To list the mirrors, run 'env-cli mirror list'.`,
  );
}

/** Whether the deletion makes no call to the target. A release in progress also has the policy `leave`. */
function leavesData({ withdrawal, deleting }: Mirror, { abandon = false, release = false }: DeletionFlags): boolean {
  return abandon || (withdrawal === 'leave' && !release && !deleting);
}

/** Null if the mirror is gone. Otherwise `text` follows its name. */
async function awaitDeletion({ io, settings }: Invocation, client: Client, name: string, { abandon, release }: DeletionFlags) {
  const command = (verb: string, flag = ''): string => `'env-cli mirror ${verb} ${shellWord(name)}${flag}'`;
  const byDefault = release ? releaseWait : briefWait;
  let mirror: Mirror | undefined;
  try {
    const look = await awaitPendingWork(
      io,
      client,
      name,
      settings.origins.timeout.from === 'default' ? byDefault : { totalMsMax: settings.timeoutMs },
    );
    mirror = look?.mirror;
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    return {
      exitCode: exitCodes.unavailable,
      text: `is being deleted, but its state could not be read. Run ${command('status')}.`,
    };
  }
  if (mirror?.deleting !== true) return null;
  const { paused, pendingCount, failedCount, deletionNote } = mirror;
  const note = deletionNote ? `\n${oneLine(deletionNote)}` : '';
  if (paused && !abandon)
    return { exitCode: exitCodes.refused, text: `is not deleted yet, because it is paused. Run ${command('resume')}.${note}` };
  if (pendingCount > 0 || failedCount === 0 || abandon) {
    const pending = `${formatCount(pendingCount, 'environment')} pending`;
    return {
      exitCode: exitCodes.unavailable,
      text: `is not deleted yet: ${pending}. To see the progress and errors, run ${command('status')}.${note}`,
    };
  }
  // Members before 0.9.0 have no note.
  const leave = note || `\nTo leave the remaining objects, run ${command('delete', ' --abandon')}.`;
  const tags = release ? '' : ' In a store, --release also removes their tags.';
  const next = `Fix the errors that ${command('status')} shows, and run ${command('retry')}.${leave}${tags}`;
  return { exitCode: exitCodes.refused, text: `is not deleted yet: ${formatCount(failedCount, 'environment')} failed. ${next}` };
}
