import { shellWord } from '@env-cli/support';

import { type ClusterFolder, type FolderEdits, markerEdit } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes, refusedError } from '../../../errors/cli-error.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import type { JobFlags } from '../job-options.ts';
import { type Job, runJob } from '../job.ts';
import { buildNameOf } from '../node-change.ts';
import { omissionWarnings, type Plan } from '../plan.ts';
import { isSamePackage, type Package, packagePathOf, readPackage } from '../wanted-state.ts';
import { readOwnPackage, writeMemberPackages, writePackage } from './folder-packages.ts';
import { awaitFloor, needsOutage, outageFlag, outageLine } from './outage.ts';
import { unitEdits, unitOf } from './unit-merge.ts';
import { requireFloorUnreached, requireWayBack, takeBackup, wayBackText } from './way-back.ts';

export interface UpgradeFlags extends JobFlags {
  readonly rollback?: boolean;
  readonly allowOutage?: boolean;
}

const verb = 'upgrade';
const previousDirectory = 'previous-package';

/** `env-cli cluster upgrade FOLDER [--rollback | --allow-outage]`. */
export function upgrade(invocation: Invocation, path: string, flags: UpgradeFlags): Promise<void> {
  return runJob(invocation, { verb, path, flags }, (job) =>
    flags.rollback === true ? rollBack(job) : moveForward(job, path, flags),
  );
}

async function moveForward(job: Job, path: string, { allowOutage = false }: UpgradeFlags): Promise<void> {
  const { folder } = job;
  const say = (line: string): Promise<void> => printMessage(job.invocation.io, line);
  const own = readOwnPackage();
  // A continued job has saved the earlier package, and has taken its backup.
  const present = folder.marker === null ? presentPackage(folder) : null;
  const continuesOutage = folder.marker?.words.includes(outageFlag) === true;
  const plan = await job.check({ folder: folder.with(editsFor(folder, own, []).edits), package: own, outage: continuesOutage });
  requireNoNewer(
    own,
    [present, ...plan.members.map(({ found }) => found.package)].map((each) => each?.version ?? own.version),
  );
  const beginsOutage = !continuesOutage && changesInstalledPackage(plan) && (await needsOutage(job, plan, allowOutage));
  const outage = beginsOutage || continuesOutage;
  const { edits, notes } = editsFor(folder, own, outage ? [outageFlag] : []);
  // The backup of an unfinished rolling upgrade can be old.
  const needsBackup = present === null ? beginsOutage && !plan.isOutage : changesInstalledPackage(plan);
  if (present !== null && !needsBackup && isSamePackage(present, own))
    await say(
      `The cluster already has version ${buildNameOf(own)}, as this program does. For a newer build, first install it on this machine.`,
    );
  if (needsBackup && plan.isOutage)
    throw new CliError(
      exitCodes.unavailable,
      `an upgrade begins with a backup, and the cluster does not run. First run 'env-cli cluster apply ${shellWord(path)}', or 'cluster renew' for expired certificates`,
    );
  const lines = [...notes, ...(needsBackup ? ['A backup is written to the folder first.'] : []), ...(outage ? [outageLine] : [])];
  // The flag has accepted the interruption.
  if (!(await job.confirm({ ...plan, interruptsService: plan.interruptsService && !outage }, lines))) return;
  await job.sendPackages(plan);
  if (needsBackup) {
    await job.step('Taking a backup.');
    await say(`The backup ${await takeBackup(job)} is verified.`);
  }
  if (present !== null && isSamePackage(present, own) && !needsBackup) await job.apply();
  else {
    await job.step(`Writing version ${buildNameOf(own)} to the folder.`);
    if (present !== null && !isSamePackage(present, own)) writePackage(folder, previousDirectory, present);
    await changeTo(job, own, edits, outage).catch((error: unknown) => {
      if (!(error instanceof CliError) || outage || !folder.has(previousDirectory)) throw error;
      throw new CliError(error.exitCode, `${error.message}\nTo return to the earlier version, add --rollback`);
    });
  }
  await reportVersion(job, own, plan);
  if (folder.has(previousDirectory))
    await say(wayBackText(path, readPackage(folder.pathOf(previousDirectory)), await (await job.client()).cluster.level()));
}

async function rollBack(job: Job): Promise<void> {
  const { folder } = job;
  if (!folder.has(previousDirectory))
    throw refusedError(`${folder.path} has no earlier version. Use the folder with which you ran 'env-cli cluster upgrade'`);
  const previous = readPackage(folder.pathOf(previousDirectory));
  await requireFloorUnreached(job, previous.version);
  const { edits, notes } = editsFor(folder, previous, ['--rollback']);
  const plan = await job.check({ folder: folder.with(edits), package: previous, repairs: true });
  const checkLevel = async (): Promise<void> => {
    // A failed upgrade can leave no leader. Each member then checks the level of its data at its start.
    if (plan.isOutage && folder.marker !== null) return;
    requireWayBack(folder, previous.version, await (await job.client()).cluster.level());
  };
  await checkLevel();
  if (!(await job.confirm(plan, notes))) return;
  await job.sendPackages(plan);
  await checkLevel();
  await job.step(`Writing version ${buildNameOf(previous)} to the folder.`);
  await changeTo(job, previous, edits);
  await reportVersion(job, previous, plan);
}

async function reportVersion({ invocation }: Job, installed: Package, plan: Plan): Promise<void> {
  const members = plan.omitted.length === 0 ? 'All members' : 'The members of the folder';
  for (const line of [`${members} run version ${buildNameOf(installed)}, and are healthy.`, ...omissionWarnings(plan)])
    await printMessage(invocation.io, line);
}

async function changeTo(job: Job, wanted: Package, edits: FolderEdits, outage = false): Promise<void> {
  job.folder.write(edits);
  writeMemberPackages(job.folder, wanted);
  await job.apply({ package: wanted, outage });
  if (outage) await awaitFloor(job);
  job.folder.write(markerEdit(null));
}

function presentPackage(folder: ClusterFolder): Package {
  return readPackage(packagePathOf(folder, folder.members[0]!));
}

function changesInstalledPackage({ members }: Plan): boolean {
  return members.some(({ action, changesPackage }) => changesPackage && action !== 'install');
}

/** The marker names the origin of the units, because the packages of the folder change after them. */
function editsFor(folder: ClusterFolder, wanted: Package, words: readonly string[]): { edits: FolderEdits; notes: string[] } {
  const { edits, notes } = unitEdits(folder, folder.marker?.data?.['unit'] ?? unitOf(presentPackage(folder)), wanted);
  return { edits: { ...markerEdit({ verb, words, data: { unit: unitOf(wanted) } }), ...edits }, notes };
}

function requireNoNewer(own: Package, versions: readonly string[]): void {
  const newer = versions.find((version) => version.split('-')[0]!.localeCompare(own.version, 'en', { numeric: true }) > 0);
  if (newer !== undefined)
    throw refusedError(
      `the cluster has version ${newer}, and this program only ${own.version}. Install the newer package, or add --rollback`,
    );
}
