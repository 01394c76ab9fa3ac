import { relative, resolve, sep } from 'node:path';
import { setTimeout } from 'node:timers/promises';

import type { Client } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { ClusterFolder, type FolderEdits } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes, refusedError } from '../../../errors/cli-error.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import { pendingHomeLines } from '../../../output/pending-homes.ts';
import { oneLine } from '../../../output/text.ts';
import { addressOf } from './cluster-plan.ts';
import { regionIn } from './region-plan.ts';

/** The parts of a job that a join uses. */
export interface JoiningJob {
  readonly folder: ClusterFolder;
  readonly invocation: Pick<Invocation, 'io'>;
  step(line: string): Promise<void>;
  client(options?: { readonly folder?: ClusterFolder }): Promise<Client>;
}

interface PendingJoin {
  /** For the plan. */
  readonly line: string;
  /** Needs running members. */
  run(): Promise<void>;
}

/** Names the folder of the other region, until this one has joined. The path is relative, so that both folders can move together. */
const joinFile = 'join-federation';
/** A region that was removed during a cut learns of this at its next connection. The time covers several attempts. */
const removalMsMax = 20_000;
const pollMs = 200;

/** The edit after which `cluster apply` adds the region in `path` to the federation of `other`. */
export function joinEdit(path: string, other: ClusterFolder): FolderEdits {
  return { [joinFile]: `${relative(path, other.path).replaceAll(sep, '/')}\n` };
}

/** Null if the folder asks for no join. Changes nothing, and refuses a join that cannot succeed. */
export async function pendingJoin(job: JoiningJob): Promise<PendingJoin | null> {
  const { folder } = job;
  if (!folder.has(joinFile)) return null;
  const other = otherFolderOf(folder);
  const [name, otherName] = [regionIn(folder), regionIn(other)];
  const skip = `To continue without the join, delete ${folder.pathOf(joinFile)}`;
  const client = await job.client({ folder: other });
  const { regions } = await client.regions.list().catch((error: Error) => {
    const next = `Nothing was changed. Run 'env-cli cluster apply ${shellWord(other.path)}' first. ${skip}`;
    throw new CliError(exitCodes.unavailable, `cannot call the region ${otherName} (${oneLine(error.message)}). ${next}`);
  });
  const isNew = folder.members.every((member) => folder.has(`${member.name}/new-cluster`));
  if (isNew && regions.some((region) => region.name === name))
    throw new CliError(
      exitCodes.conflict,
      `the federation already has a region ${name}. Nothing was changed. If that cluster is lost, run 'env-cli region remove ${shellWord(name)}' in ${otherName}. ${skip}`,
    );
  return { line: `The region ${name} joins the federation of ${otherName}.`, run: () => join(job, client, otherName) };
}

function otherFolderOf(folder: ClusterFolder): ClusterFolder {
  const path = resolve(folder.path, folder.read(joinFile).trim());
  const authority = 'certs/federation-ca.pem';
  const trusted = folder.read(authority);
  try {
    const other = ClusterFolder.open(path);
    if (other.read(authority) === trusted && other.clusterId !== folder.clusterId) return other;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
  }
  throw refusedError(
    `${path} is not the folder of another region of this federation. Nothing was changed. Write the path of such a folder into ${folder.pathOf(joinFile)}`,
  );
}

async function join(job: JoiningJob, other: Client, otherName: string): Promise<void> {
  const {
    folder,
    invocation: { io },
  } = job;
  const name = regionIn(folder);
  const addresses = regionAddressesOf(folder);
  // The file outlives a join if the command is killed, and in older copies of the folder.
  if (await wasRemoved(await job.client(), other)) {
    const command = ['env-cli region add', ...[name, ...addresses].map(shellWord)].join(' ');
    await printMessage(io, `The region ${name} was removed, and does not join again. To add it, run in ${otherName}: ${command}`);
  } else {
    await job.step(`Adding the region ${name} to the federation of ${otherName}.`);
    for (const line of pendingHomeLines(name, await other.regions.add(name, addresses))) await printMessage(io, line);
  }
  await job.step(`Deleting ${folder.pathOf(joinFile)}.`);
  folder.write({ [joinFile]: null });
}

async function wasRemoved(own: Client, other: Client): Promise<boolean> {
  const { region } = await own.regions.list();
  if (region === '' || (await other.regions.list()).regions.some(({ name }) => name === region)) return false;
  // Only this side knows of the join: the region was removed, or the join was interrupted between the two sides.
  for (const endMs = performance.now() + removalMsMax; performance.now() < endMs; await setTimeout(pollMs)) {
    if ((await own.regions.status()).alarms.some(({ kind }) => kind === 'removed')) return true;
  }
  return false;
}

/** The addresses that the members advertise to other regions. */
function regionAddressesOf(folder: ClusterFolder): readonly string[] {
  const addresses = folder.members.flatMap((member) => {
    const { options } = folder.configurationOf(member);
    const advertised = [options.get('distributed.region_advertise')]
      .flat()
      .join(',')
      .match(/[^,\s]+/g);
    const port = /:\d+$/.exec(String(options.get('distributed.region_listen')))?.[0];
    return advertised ?? addressOf(member.host, 'region').replace(/:\d+$/, (usual) => port ?? usual);
  });
  return [...new Set(addresses)];
}
