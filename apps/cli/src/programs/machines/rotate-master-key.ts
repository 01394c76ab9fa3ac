import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

import { EnvCliError } from '@env-cli/client';
import { keyBytes } from '@env-cli/encryption';

import { printStored, refuseFailures, storeBackups } from '../../backups/store-now.ts';
import { type ClusterFolder, type FolderEdits, markerEdit } from '../../cluster-folder/cluster-folder.ts';
import { idOfKey, keptKeysFolder, masterKeysIn } from '../../cluster-folder/master-keys.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { requireAllMembers } from './all-members.ts';
import type { JobFlags } from './job-options.ts';
import { type Job, runJob } from './job.ts';

const verb = 'rotate-master-key';
/** A member reads its keys each second. */
const adoptionMsMax = 30_000;
const pollMs = 200;

const planLines = [
  `The folder keeps the old and the new master key in ${keptKeysFolder}.`,
  'Each member restarts twice: with both keys, and after the rotation with only the new key.',
  'The leader then stores a backup with the new key.',
];

/** `env-cli cluster rotate-master-key FOLDER`. At each moment, the folder and every machine have the key in use. */
export async function rotateWithFolder(invocation: Invocation, path: string, flags: JobFlags): Promise<void> {
  await runJob(invocation, { verb, path, flags }, async (job) => {
    const { folder } = job;
    const begunId = folder.marker?.data?.['key'];
    const line = begunId === undefined ? randomBytes(keyBytes).toString('base64') : lineOf(folder, begunId);
    const id = idOfKey(line);
    const edits = begunId === undefined ? editsForBothKeys(folder, await keyInUse(job), line) : {};
    if (!(await job.confirm(await job.check({ folder: folder.with(edits) }), planLines))) return;
    if (begunId === undefined) {
      await job.step('Writing the new master key to the folder');
      folder.write({ ...edits, ...markerEdit({ verb, words: [], data: { key: id } }) });
    }
    await job.apply();
    await rotateTo(job, id);
    await awaitAdoption(job, id);
    if (folder.members.some(({ name }) => folder.read(`${name}/master.key`) !== `${line}\n`)) {
      await job.step('Removing the old master key from the files of the members');
      folder.write(keyFilesOf(folder, [line]));
      await job.apply();
    }
    // After an interruption here, the marker prevents a second rotation.
    await storeBackupWithKey(job);
    folder.write(markerEdit(null));
    await printMessage(invocation.io, `The cluster uses the master key ${id}.`);
    await printMessage(
      invocation.io,
      `Back up the folder now: new backups need this key. ${folder.pathOf(keptKeysFolder)} also has the keys of earlier backups.`,
    );
  });
}

/** The leader does this by itself too. After this call, a drill cannot pass with a copy of the folder that lacks the new key. */
async function storeBackupWithKey(job: Job): Promise<void> {
  await job.step('Storing a backup with the new master key');
  try {
    const backups = await storeBackups(await job.client());
    await printStored(job.invocation, backups);
    refuseFailures(backups);
  } catch (error) {
    if (!(error instanceof CliError || error instanceof EnvCliError)) throw error;
    // A failed command would be repeated, and would rotate the key again.
    await printMessage(job.invocation.io, `Warning: the newest backup can still have the old master key: ${error.message}`);
  }
}

async function keyInUse(job: Job): Promise<string> {
  // Names a wrong folder or an unreachable machine better than a failed call does.
  await job.check();
  await requireAllMembers(job, job.folder);
  const { masterKey, keyHolders } = await (await job.client()).cluster.keys();
  if (masterKey !== '' && keyHolders.length === 0) return lineOf(job.folder, masterKey);
  throw refusedError(
    `${masterKey === '' ? 'a key command' : 'a key service'} holds the master key, so no file needs a change. Nothing was changed. Run 'env-cli cluster rotate-master-key' without the folder`,
  );
}

function lineOf({ path }: ClusterFolder, id: string): string {
  const key = masterKeysIn(path).get(id);
  if (key !== undefined) return key.line;
  throw refusedError(
    `${path} lacks the master key ${id}. Nothing was changed. Use the newest copy of the folder, or copy /etc/env-cli/master.key from a machine to ${keptKeysFolder}/${id}.key`,
  );
}

function editsForBothKeys(folder: ClusterFolder, present: string, next: string): FolderEdits {
  const known = [...masterKeysIn(folder.path).values()].map(({ line }) => line);
  const kept = [...known, next].map((line) => [`${keptKeysFolder}/${idOfKey(line)}.key`, `${line}\n`] as const);
  return { ...Object.fromEntries(kept), ...keyFilesOf(folder, [present, next]) };
}

function keyFilesOf({ members }: ClusterFolder, lines: readonly string[]): FolderEdits {
  return Object.fromEntries(members.map(({ name }) => [`${name}/master.key`, `${lines.join('\n')}\n`]));
}

async function rotateTo(job: Job, id: string): Promise<void> {
  const { cluster } = await job.client();
  if ((await cluster.keys()).masterKey === id) return;
  await job.step('Encrypting the data keys with the new master key');
  try {
    await cluster.rotateMasterKey();
  } catch (error) {
    // The call of an interrupted run can have succeeded in the meantime.
    if (!(error instanceof EnvCliError && error.reason === 'MASTER_KEY_SAME')) throw error;
  }
}

/** A member needs the old key until it has applied the rotation. */
async function awaitAdoption(job: Job, id: string): Promise<void> {
  const endMs = performance.now() + adoptionMsMax;
  for (const member of job.folder.members) {
    const { cluster } = await job.client({ endpoint: job.folder.configurationOf(member).apiAddress });
    for (;;) {
      const { masterKey, header } = await cluster.keys();
      if (masterKey === id && header?.memberId === member.id) break;
      if (performance.now() > endMs)
        throw new CliError(
          exitCodes.unavailable,
          `member ${member.id} does not confirm the master key ${id}. Check 'env-cli cluster status', and run the command again`,
        );
      await sleep(pollMs);
    }
  }
}
