import { EnvCliError } from '@env-cli/client';
import type { BackupFacts } from '@env-cli/snapshot-file';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes, refusedError } from '../../../../errors/cli-error.ts';
import type { Invocation } from '../../../../invocation.ts';
import { printMessage } from '../../../../output/io.ts';
import { formatAge, formatCount, oneLine } from '../../../../output/text.ts';
import { replaceContextFiles } from '../../../../settings/context-files.ts';
import { withBackupFile } from '../../../backup/stored-backups.ts';
import { type ClusterFolder, type FolderEdits, markerEdit } from '../cluster-folder.ts';
import { FolderBackups } from '../folder-backups.ts';
import type { JobFlags } from '../job-options.ts';
import { type Job, runJob } from '../job.ts';
import { outdatedContexts } from '../renew/own-contexts.ts';
import { apiAddressesOf, updateClients } from './client-addresses.ts';
import { leftoverEdits, moveInheritedFiles, withInheritedFiles } from './inherited-files.ts';
import type { Move } from './moved-member.ts';
import { requireStopped } from './old-cluster.ts';
import { packageUpdateFor } from './outdated-package.ts';
import { begunReplacement } from './replacement-plan.ts';
import { restoreMachine } from './restore-machine.ts';
import { expiredCertificateEdits, masterKeyEdits, movesOf, restoredMemberEdits } from './restore-plan.ts';

export interface RestoreFlags extends JobFlags {
  readonly from?: string;
  readonly machines?: readonly string[];
  readonly accessAdmin?: string;
}

interface Request {
  readonly source: string;
  readonly moves: readonly Move[];
  readonly accessAdmin: string | undefined;
  /** Another request begins a new restore. */
  readonly words: readonly string[];
}

/** The marker of the job contains it, so that all machines get the same backup. */
interface Restore {
  readonly origin: string;
  readonly digest: string;
  readonly earlierAddresses: readonly string[];
  readonly hasEarlierKey: boolean;
  /** All machines have had their data. A member may have voted since, so none gets the backup again. */
  readonly isWritten: boolean;
}

/** `env-cli cluster restore FOLDER`. */
export async function restore(invocation: Invocation, path: string, given: RestoreFlags): Promise<void> {
  const { accessAdmin } = given;
  const flags = accessAdmin === undefined ? given : { ...given, admin: accessAdmin };
  await runJob(invocation, { verb: 'restore', path, flags }, async (job) => {
    const { folder } = job;
    folder.adminName(flags.admin);
    const source = flags.from ?? new FolderBackups(folder).url();
    const moves = movesOf(folder, flags.machines);
    const words = ['--from', source, '--machines', moves.map(({ to }) => to.host).join(',')];
    if (accessAdmin !== undefined) words.push('--access-admin', accessAdmin);
    const request = { source, moves, accessAdmin, words };
    const begun = begunRestore(folder);
    const isSame = begun !== null && folder.marker!.words.join(' ') === words.join(' ');
    if (await (isSame ? resume(job, request, begun) : begin(job, request))) await finish(job, begunRestore(folder)!);
  });
}

function begunRestore({ marker }: ClusterFolder): Restore | null {
  return marker?.verb === 'restore' ? (JSON.parse(marker.data!['restore']!) as Restore) : null;
}

/** Returns false for a dry run. */
async function begin(job: Job, request: Request): Promise<boolean> {
  const { source, moves, words } = request;
  const replacement = begunReplacement(job.folder);
  const folder = replacement === null ? job.folder : withInheritedFiles(job.folder, replacement);
  const earlierAddresses = [
    ...new Set([...((replacement ?? begunRestore(folder))?.earlierAddresses ?? []), ...apiAddressesOf(folder)]),
  ];
  await requireStopped(earlierAddresses);
  for (const move of moves) await requireEmpty(job, move);
  const backups = new FolderBackups(folder);
  return await withBackupFile(job.invocation, source, backups.sourceOptions(), async (file, origin) => {
    const backup = await backups.check(file);
    const keyEdits = masterKeyEdits(folder, backups.keyOf(backup, origin));
    const hasEarlierKey = Object.keys(keyEdits).length > 0;
    const begun: Restore = { origin, digest: backup.facts.digest, earlierAddresses, hasEarlierKey, isWritten: false };
    const edits: FolderEdits = {
      ...keyEdits,
      ...(await expiredCertificateEdits(folder, folder.adminName(job.flags.admin), job.invocation.io.now())),
      ...(await restoredMemberEdits(folder, moves)),
      ...markerEdit({ verb: 'restore', words, data: { restore: JSON.stringify(begun) } }),
    };
    const update = packageUpdateFor(job.folder, backup.facts.featureLevel);
    const plan = await job.check({
      folder: folder.with(edits),
      newMembers: idsOf(request),
      ...(update && { package: update.package }),
    });
    if (!(await job.confirm(plan, [...planLines(origin, backup.facts, request), ...(update ? [update.line] : [])]))) return false;
    await job.step('Writing the machines and their certificates into the folder');
    if (replacement !== null) moveInheritedFiles(job.folder, replacement);
    update?.write();
    job.folder.write({ ...edits, ...(replacement && leftoverEdits(replacement)) });
    await install(job, request, file);
    return true;
  });
}

/** Returns false for a dry run. */
async function resume(job: Job, request: Request, { origin, digest, earlierAddresses, isWritten }: Restore): Promise<boolean> {
  const { folder } = job;
  await requireStopped(earlierAddresses.filter((address) => !apiAddressesOf(folder).includes(address)));
  if (isWritten) await requireData(job);
  const newMembers = idsOf(request);
  if (!(await job.confirm(await job.check({ newMembers }), [`The restore of ${oneLine(origin)} continues.`]))) return false;
  if (isWritten) {
    await job.apply({ newMembers });
    return true;
  }
  const backups = new FolderBackups(folder);
  await withBackupFile(job.invocation, origin, backups.sourceOptions(), async (file) => {
    if ((await backups.check(file)).facts.digest !== digest)
      throw refusedError(
        `${origin} has changed since the restore began. Put the first file back, or use another name and empty machines`,
      );
    await install(job, request, file);
  });
  return true;
}

async function requireData(job: Job): Promise<void> {
  for (const { id, host } of job.folder.members) {
    if ((await (await job.machine(host)).inspect()).hasData) continue;
    throw refusedError(
      `${host} has lost the restored data of member ${id}. If the cluster has a leader, run 'env-cli cluster replace ${shellWord(job.folder.path)} ${id} ${shellWord(host)}'. Otherwise delete ${job.folder.pathOf('unfinished-job.json')}, and restore on empty machines`,
    );
  }
}

function idsOf({ moves }: Request): number[] {
  return moves.map(({ to }) => to.id);
}

async function requireEmpty(job: Job, { to: { host } }: Move): Promise<void> {
  const { configuration, hasData } = await (await job.machine(host)).inspect();
  if (!hasData && configuration === null) return;
  const found = hasData ? 'the data of a member' : 'an installed member';
  throw new CliError(exitCodes.conflict, `${host} has ${found}. Nothing was changed. Name empty machines with --machines`);
}

function planLines(origin: string, { revision, environments, takenAtMs }: BackupFacts, { accessAdmin }: Request): string[] {
  return [
    `The members start from ${oneLine(origin)}.`,
    `It has ${formatCount(environments, 'environment')} at revision ${revision}, and was taken ${formatAge(new Date(takenAtMs), new Date())}.`,
    'Mirrors overwrite their targets with the values of the backup.',
    accessAdmin === undefined
      ? 'The access rules are those of the backup, including rights that were revoked since. --access-admin NAME discards them.'
      : `All access rules are replaced by the administrator ${accessAdmin}.`,
  ];
}

function install(job: Job, request: Request, file: string): Promise<void> {
  return job.apply({
    newMembers: idsOf(request),
    beforeStart: async (member) => {
      await restoreMachine(job, member, file, request.accessAdmin);
      if (member.id !== idsOf(request).at(-1)) return;
      const data = { restore: JSON.stringify({ ...begunRestore(job.folder), isWritten: true }) };
      job.folder.write(markerEdit({ verb: 'restore', words: request.words, data }));
    },
  });
}

async function finish(job: Job, { origin, earlierAddresses, hasEarlierKey }: Restore): Promise<void> {
  const { folder } = job;
  const { io } = job.invocation;
  await job.step('Updating the contexts');
  await updateClients(io, folder, earlierAddresses);
  const outdated = outdatedContexts(io.env, folder, { admin: folder.adminName(job.flags.admin), retired: '' });
  for (const [name, files] of outdated) replaceContextFiles(io.env, name, files);
  await rejoin(job);
  folder.write(markerEdit(null));
  await printMessage(io, `The cluster is restored from ${oneLine(origin)}. Make sure that its old machines do not start again.`);
  if (hasEarlierKey)
    await printMessage(
      io,
      `It uses the earlier master key of that backup. For a new one, run: env-cli cluster rotate-master-key ${shellWord(folder.path)}`,
    );
}

async function rejoin(job: Job): Promise<void> {
  const { regions } = await job.client();
  if ((await regions.list()).regions.length === 0) return;
  const { region, alarms } = await regions.status();
  if (!alarms.some((alarm) => alarm.kind === 'restored' && alarm.region === region)) return;
  await job.step(`Rejoining the federation as the region ${region}`);
  try {
    await regions.rejoin();
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    const next = "Run the command again. If another region is lost too, first run 'env-cli region rejoin --alone' in this one";
    throw new CliError(exitCodes.unavailable, `the members run, but ${region} has not rejoined (${error.message}). ${next}`);
  }
}
