import { EnvCliError } from '@env-cli/client';

import { certificatesIn } from '../../../certificates/pem.ts';
import type { ClusterFolder, FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import type { MemberConfiguration } from '../../../cluster-folder/member-configuration.ts';
import { CliError, exitCodes, refusedError } from '../../../errors/cli-error.ts';
import { oneLine } from '../../../output/text.ts';
import { isSignedBy } from '../authorities.ts';
import { isHost } from '../init/cluster-plan.ts';
import type { Job } from '../job.ts';
import { configurationOn, type Reached, surveyMachines } from '../machine-survey.ts';
import { hostIn } from '../moved-member.ts';
import type { MachineState } from '../plan.ts';
import { decoded, fileBytesMax, type Files, unsentNames } from '../wanted-state.ts';

export interface InstalledMember extends FolderMember {
  readonly found: MachineState;
  readonly configuration: MemberConfiguration;
  readonly files: Files;
}

export interface FoundMembers {
  /** In the order of their ids. Never empty. */
  readonly installed: readonly InstalledMember[];
  /** The members whose machines are unreachable, empty, or of a retired CA. */
  readonly missing: readonly FolderMember[];
  /** The cluster itself has listed its members. */
  readonly isConfirmed: boolean;
}

/** Finds the members, beginning at `hosts`. `viewOf` returns a folder with which a client can connect to these members, or null. */
export async function searchMembers(
  job: Job,
  hosts: readonly string[],
  viewOf: (installed: readonly InstalledMember[]) => ClusterFolder | null,
): Promise<FoundMembers> {
  const first = await installedOn(job, hosts, null);
  if (first.length === 0) {
    const [failure] = (await surveyMachines(job, hosts)).unreached;
    const text = `no member was found on ${hosts.join(', ')}. Nothing was changed. Name a present machine with --machines`;
    throw failure === undefined ? refusedError(text) : new CliError(exitCodes.unavailable, `${text}\n${failure.error.message}`);
  }
  const { clusterId } = first[0]!.configuration;
  const confirmed = await listedByCluster(job, viewOf(first));
  const listed = confirmed ?? first.flatMap(({ configuration }) => listedIn(configuration));
  // The name under which ssh reaches a machine can differ from its address in the cluster.
  const others = listed.filter(
    ({ id, host }) => !hosts.includes(host) && !first.some((each) => each.id === id && each.found.isRunning),
  );
  const all = oneForEachId([
    ...first,
    ...(await installedOn(
      job,
      others.map(({ host }) => host),
      clusterId,
    )),
  ]);
  const installed = all.filter(({ id }) => confirmed?.some((each) => each.id === id) ?? true);
  const members = confirmed ?? unconfirmedMembers(job.folder, all.at(-1)!);
  const missing = members.filter(({ id, host }) => !installed.some((each) => each.id === id || each.host === host));
  return { installed, missing, isConfirmed: confirmed !== null };
}

/** The list of a first member lacks later replacements. That of a member that has joined also has the one that it has replaced. */
function unconfirmedMembers(folder: ClusterFolder, { id, host, configuration, found }: InstalledMember): readonly FolderMember[] {
  const isFirst = configuration.options.get('server.bootstrap') === true;
  const known = folder.has('machines') ? folder.members : [];
  const isCurrent = !isFirst || folder.sentStates.includes(found.record.digest ?? '');
  if (isCurrent && known.some((each) => each.id === id && each.host === host)) return known;
  return isFirst ? listedIn(configuration) : [];
}

/** Refuses members of several clusters, unless `clusterId` selects one. */
async function installedOn(job: Job, hosts: readonly string[], clusterId: string | null): Promise<InstalledMember[]> {
  const { reached, unreached } = await surveyMachines(job, hosts);
  const denied = unreached.find(({ error }) => error.isAlive);
  if (denied !== undefined) throw denied.error;
  // A replaced member keeps its configuration, but not its key.
  const complete = reached.filter(({ found }) => found.configuration !== null && 'member-key.pem' in found.hashes);
  const own = complete.filter((each) => clusterId === null || configurationOn(each).clusterId === clusterId);
  const members = await Promise.all(own.map((each) => read(job, each)));
  const other = members.find(({ configuration }) => configuration.clusterId !== members[0]!.configuration.clusterId);
  if (other === undefined) return oneForEachId(members);
  throw refusedError(
    `${members[0]!.host} and ${other.host} belong to different clusters. Nothing was changed. Correct --machines`,
  );
}

async function read(job: Job, reached: Reached): Promise<InstalledMember> {
  const { host, found } = reached;
  const configuration = configurationOn(reached);
  const names = Object.keys(found.hashes).filter((name) => !unsentNames.test(name));
  const files = await (await job.machine(host)).call<Record<string, string>>('installedFiles', { names, bytesMax: fileBytesMax });
  const id = configuration.memberId;
  if (!Number.isSafeInteger(id) || id < 1)
    throw refusedError(`${host}:/etc/env-cli/member.toml has an invalid member_id. Correct the file`);
  for (const name of Object.keys(files)) requireInside(host, `member-${id}/${name}`);
  return { id, name: `member-${id}`, host, found, configuration, files: decoded(files) };
}

/** The names come from a machine, and must not lead out of the folder. */
export function requireInside(host: string, path: string): void {
  if (path.split('/').some((part) => ['', '.', '..'].includes(part) || /[\\:]/.test(part)))
    throw refusedError(`${host} has the file ${oneLine(path)}, whose name a folder cannot have. Nothing was changed. Rename it`);
}

/** Omits members that have missed a change of the CA, and the disabled survivor of a restore, which has the id of its successor. */
function oneForEachId(members: readonly InstalledMember[]): InstalledMember[] {
  const weightOf = ({ found }: InstalledMember): number => Number(found.isRunning) * 2 + Number(found.isEnabled);
  const isOutdated = ({ found }: InstalledMember): boolean =>
    members.some(({ found: other }) => !isSignedBy(found.certificate, other.authorities) && issuedMs(other) > issuedMs(found));
  const sorted = members.filter((each) => !isOutdated(each)).toSorted((a, b) => a.id - b.id || weightOf(b) - weightOf(a));
  return sorted.filter(({ id }, at) => id !== sorted[at - 1]?.id);
}

function issuedMs({ certificate }: MachineState): number {
  return Date.parse(certificatesIn(certificate)[0]?.validFrom ?? '') || 0;
}

/** A member knows the list without a leader. */
async function listedByCluster(job: Job, folder: ClusterFolder | null): Promise<readonly FolderMember[] | null> {
  if (folder === null) return null;
  try {
    const { members } = await (await job.client({ folder })).cluster.members();
    return members.flatMap(({ memberId, peerAddress }) => memberAt(memberId, peerAddress));
  } catch (error) {
    if (error instanceof EnvCliError) return null;
    throw error;
  }
}

function listedIn({ options }: MemberConfiguration): FolderMember[] {
  const entries = String((options.get('server.members') as string | string[] | undefined) ?? '').split(',');
  return entries.flatMap((entry) => memberAt(Number(entry.split('=')[0]), entry.split('=')[1]?.trim() ?? ''));
}

function memberAt(id: number, address: string): FolderMember[] {
  return id > 0 && isHost(hostIn(address)) ? [{ id, name: `member-${id}`, host: hostIn(address) }] : [];
}
