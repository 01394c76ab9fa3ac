import { mkdirSync, readdirSync, rmSync } from 'node:fs';

import type { LevelAnswer } from '@env-cli/client';
import { type BackupKeys, backupKeysOf, masterKeyFile, MasterKeyProblem, openBackupSecrets } from '@env-cli/encryption';
import { featureLevelMin } from '@env-cli/operating';
import { BackupRefused, checkBackup } from '@env-cli/snapshot-file';
import { hexOf, shellWord } from '@env-cli/support';

import { createFile } from '../../../backups/new-file.ts';
import type { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { masterKeysIn } from '../../../cluster-folder/master-keys.ts';
import { type CliError, refusedError } from '../../../errors/cli-error.ts';
import type { Job } from '../job.ts';
import { surveyMachines } from '../machine-survey.ts';
import { isMajority } from '../majority.ts';
import { buildNameOf } from '../node-change.ts';
import type { PackageFacts } from '../wanted-state.ts';

const directory = 'backups';
const namePrefix = 'before-upgrade-';
/** The level must not rise between the last check and the first restart. */
const rollbackMsMin = 60_000;

/** Returns the path of a verified backup in the folder. */
export async function takeBackup(job: Job): Promise<string> {
  const { folder, invocation } = job;
  mkdirSync(folder.pathOf(directory), { recursive: true, mode: 0o700 });
  const partial = readdirSync(folder.pathOf(directory)).filter((name) => name.startsWith(`.new-${namePrefix}`));
  for (const name of partial) rmSync(folder.pathOf(`${directory}/${name}`));
  const path = folder.pathOf(`${directory}/${namePrefix}${invocation.io.now().toISOString().replaceAll(':', '')}.backup`);
  const { cluster } = await job.client();
  await createFile(path, { replace: false }, async (append) => {
    for await (const chunk of await cluster.backup()) await append(chunk);
  });
  try {
    let keys = null as BackupKeys | null;
    await checkBackup(
      path,
      () => {},
      (meta) => (keys = backupKeysOf(meta)),
    );
    // A key service has no key in the folder.
    const key = keys === null ? undefined : masterKeysIn(folder.path).get(hexOf(keys.keyring.masterKey));
    if (key !== undefined) await openBackupSecrets(path, keys!, masterKeyFile(key.file, 'backup'));
    return path;
  } catch (error) {
    rmSync(path);
    throw error instanceof BackupRefused || error instanceof MasterKeyProblem ? refusedError(error.message) : error;
  }
}

/** The second number of a version is its highest feature level. */
export function levelOf(version: string): number {
  return Number(version.split('.')[1]);
}

type Level = Pick<LevelAnswer, 'level' | 'levelMax' | 'held' | 'raisesInMs'>;

export function requireWayBack(folder: ClusterFolder, version: string, { level, raisesInMs }: Level): void {
  if (level > levelOf(version)) throw noWayBack(folder, `the feature level has risen to ${level}`, version);
  if (raisesInMs !== null && raisesInMs < rollbackMsMin)
    throw refusedError(
      `the feature level rises in ${Math.ceil(raisesInMs / 1000)} s. Run 'env-cli cluster level --hold' now, and then this command again`,
    );
}

/** A majority of upgraded members raises the level to the floor at once. It can have done so even if no leader responds now. */
export async function requireFloorUnreached(job: Job, version: string): Promise<void> {
  if (levelOf(version) >= featureLevelMin) return;
  const { members } = job.folder;
  const { reached } = await surveyMachines(
    job,
    members.map(({ host }) => host),
  );
  const upgraded = reached.filter(({ found }) => found.package !== null && levelOf(found.package.version) > featureLevelMin);
  if (isMajority(upgraded.length, members))
    throw noWayBack(job.folder, `the upgraded members raise the feature level to ${featureLevelMin}`, version);
}

function noWayBack(folder: ClusterFolder, reason: string, version: string): CliError {
  const name = folder.list(directory).findLast((each) => each.startsWith(namePrefix));
  const backup = name === undefined ? 'a backup from before the upgrade' : folder.pathOf(`${directory}/${name}`);
  return refusedError(
    `${reason}, which version ${version} cannot read. The only way back is to restore ${backup} on empty machines, which loses all later writes. See docs/guide/upgrading.md`,
  );
}

export function wayBackText(path: string, previous: PackageFacts, { level, levelMax, held, raisesInMs }: Level): string {
  const { version } = previous;
  if (level > levelOf(version)) return `The feature level is ${level}, so no member can return to ${version}.`;
  const way = `'env-cli cluster upgrade ${shellWord(path)} --rollback' returns to ${buildNameOf(previous)}`;
  if (levelMax <= levelOf(version)) return `${way}.`;
  if (held) return `${way} while the feature level is held. To use the new features, run 'env-cli cluster level --release'.`;
  const when = raisesInMs === null ? 'by default in 10 minutes' : `in ${Math.floor(raisesInMs / 1000)} s`;
  return `${way} until the feature level rises, ${when}. For more time, run 'env-cli cluster level --hold'.`;
}
