import { notesAboutAccess, readRestoredAccess } from '@env-cli/access';
import { type Client, EnvCliError } from '@env-cli/client';
import { notesAfterRestore, stateLabel } from '@env-cli/rotation';

import { markerEdit } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes } from '../../../errors/cli-error.ts';
import { printMessage } from '../../../output/io.ts';
import { oneLine } from '../../../output/text.ts';
import { replaceContextFiles } from '../../../settings/context-files.ts';
import { updateClients } from '../client-addresses.ts';
import { isGrowing } from '../growth.ts';
import type { Job } from '../job.ts';
import { contextTasks, distrustingContexts, outdatedContexts } from '../renew/own-contexts.ts';
import { growthLines } from './growth-checks.ts';
import { recoveredFile } from './newest-data.ts';
import type { Restore } from './restore-marker.ts';

/** The steps after the start of the members, and the tasks that remain. */
export async function finishRestore(job: Job, restore: Restore, replacesRules: boolean): Promise<void> {
  const { origin, description = origin, earlierAddresses, hasEarlierKey, aside, retired = '', unchecked = [] } = restore;
  const { folder } = job;
  const { io } = job.invocation;
  const admin = folder.adminName(job.flags.admin);
  await job.step('Updating the contexts');
  for (const [name, files] of outdatedContexts(io.env, folder, { admin, retired })) replaceContextFiles(io.env, name, files);
  await updateClients(io, folder, earlierAddresses);
  await rejoin(job);
  const client = await job.client();
  const access = await readRestoredAccess(client, io.now()).catch((error: unknown) => {
    if (!(error instanceof EnvCliError)) throw error;
    return null;
  });
  const notes = [...notesAboutAccess(replacesRules ? 'replaced' : access, restore.takenAtMs ?? null), ...(await notesOf(client))];
  // The last backup of a stopped server lacks no withdrawal and no token.
  const isWhole = isGrowing(folder) && !replacesRules;
  folder.write({ ...markerEdit(null), [recoveredFile]: null });
  const distrusting = distrustingContexts(io.env, folder, earlierAddresses);
  const lines = [
    `The cluster is restored from ${oneLine(description)}. Make sure that its old machines do not start again.`,
    ...unchecked.map((host) => `If ${host} returns, at once run: ${job.systemctlCommand(host, 'disable')}`),
    ...(aside?.hosts ?? []).map(
      (host) =>
        `${host} keeps its earlier data and keys in directories whose names end in ${aside!.suffix}. They also have its earlier audit log, which no backup contains. Delete them when you no longer need them.`,
    ),
    ...(retired === ''
      ? []
      : [`The cluster has a new CA. Give ${folder.pathOf('certs/ca.pem')} and new certificates to all clients.`]),
    ...(distrusting.length === 0
      ? []
      : [`If the CA of the folder was retired, replace it now: ${job.command('renew', '--new-ca')}`]),
    ...contextTasks(io.env, folder, admin, distrusting),
    ...(hasEarlierKey
      ? [`It uses the earlier master key of that backup. For a new one, run: ${job.command('rotate-master-key')}`]
      : []),
    ...notes,
  ];
  for (const line of isWhole ? growthLines(folder, description) : lines) await printMessage(io, line);
}

async function notesOf({ environments }: Client): Promise<readonly string[]> {
  const states = [];
  try {
    for await (const namespace of environments.namespaces())
      for await (const { name, variables } of environments.list({ namespace, selector: stateLabel, home: false }))
        states.push({ namespace, name, variables });
    return notesAfterRestore(states);
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    return [
      ...notesAfterRestore(states),
      `Not all rotations could be listed (${error.message}). Run each of your rotations now.`,
    ];
  }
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
