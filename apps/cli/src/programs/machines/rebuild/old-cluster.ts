import { shellWord } from '@env-cli/support';

import type { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes } from '../../../errors/cli-error.ts';
import { oneLine } from '../../../output/text.ts';
import type { Job } from '../job.ts';
import { belongsTo, type Reached, type Survey, surveyMachines } from '../machine-survey.ts';
import { isMajority, strongReadFailure } from '../majority.ts';
import { probeMember } from '../member-probe.ts';
import { hostIn, peerAddressOf, portIn } from '../moved-member.ts';

/** What a restore knows about the machines of the cluster that it replaces. */
export interface OldCluster {
  /** The machines that have a member of this cluster, with or without data. */
  readonly survivors: readonly Reached[];
  /** The machines that ssh has not reached, so their members can run, or start again. */
  readonly unchecked: Survey['unreached'];
  /** Their addresses for clients. */
  readonly uncheckedAddresses: readonly string[];
  /** The addresses that have not responded at all. */
  readonly silent: readonly string[];
  /** The members that are not known to be lost could elect a leader. */
  readonly canHaveMajority: boolean;
}

/** Refuses if the old cluster serves, or has a running member that the restore cannot stop. Changes nothing. */
export async function examineOldCluster(
  job: Job,
  folder: ClusterFolder,
  { addresses, otherHosts }: { readonly addresses: readonly string[]; readonly otherHosts: readonly string[] },
): Promise<OldCluster> {
  const hostOf = (address: string): string =>
    folder.members.find((member) => folder.configurationOf(member).apiAddress === address)?.host ?? hostIn(address);
  const [survey, results] = await Promise.all([
    surveyMachines(job, [...addresses.map(hostOf), ...otherHosts]),
    Promise.all(addresses.map((address) => probeMember(address))),
  ]);
  const survivors = survey.reached.filter((each) => belongsTo(folder.clusterId, each));
  const unchecked = survey.unreached.filter(({ host }) => addresses.map(hostOf).includes(host));
  const isUnchecked = (host: string): boolean => unchecked.some((each) => each.host === host);
  const responding = addresses.filter((_, at) => results[at] === 'member');
  const running = survivors.filter(({ found }) => found.isRunning && found.hasData).map(({ host }) => host);
  if ((responding.length > 0 && (await hasLeader(job, folder))) || (await knowLeader(job, survivors)))
    throw leaderConflict(job, survivors, unchecked);
  if (isMajority(running.length, folder.members))
    throw conflict(
      `the cluster still responds: a majority of its members runs, on ${running.join(', ')}. Nothing was changed. To find out why it does not serve, run 'env-cli doctor'. ${drillAdvice(job)}. To give it up, first run ${stopCommands(job, running)}`,
    );
  const seen = [...responding.map(hostOf).filter(isUnchecked), ...(await seenByMachines(job, folder, survey))];
  const unstoppable = unchecked.find(({ host }) => seen.includes(host));
  if (unstoppable !== undefined)
    throw conflict(
      `the cluster still responds on ${unstoppable.host}, and the restore cannot stop that member or take its data. Nothing was changed.\n${unstoppable.error.message}`,
    );
  return {
    survivors,
    unchecked,
    uncheckedAddresses: addresses.filter((address) => isUnchecked(hostOf(address))),
    silent: addresses.filter((address, at) => results[at] === 'silent' && isUnchecked(hostOf(address))),
    canHaveMajority: isMajority(survivors.filter(({ found }) => found.hasData).length + unchecked.length, folder.members),
  };
}

/** A machine can return while the restore waits for a person, or installs packages. */
export async function requireStillDown(job: Job, { survivors, unchecked, uncheckedAddresses }: OldCluster): Promise<void> {
  const results = await Promise.all(uncheckedAddresses.map((address) => probeMember(address)));
  if (await knowLeader(job, survivors)) throw leaderConflict(job, survivors, unchecked);
  const returned = uncheckedAddresses.filter((_, at) => results[at] === 'member');
  if (returned.length > 0)
    throw conflict(`a member responds again at ${returned.join(', ')}. No member was changed. Run the command again`);
}

/** For a restore that continues. Returns the addresses that have not responded. */
export async function requireStopped(job: Job, addresses: readonly string[]): Promise<readonly string[]> {
  const results = await Promise.all(addresses.map((address) => probeMember(address)));
  const responding = addresses.filter((_, at) => results[at] === 'member');
  const { reached, unreached } = await surveyMachines(job, responding.map(hostIn));
  const own = reached.filter((each) => belongsTo(job.folder.clusterId, each)).map(({ host }) => host);
  if (own.length > 0)
    throw conflict(
      `the old cluster still responds on ${own.join(', ')}, and its data can be newer. Nothing was changed. To continue without it, run ${stopCommands(job, own)}, and then the command again`,
    );
  const [unknown] = unreached;
  if (unknown !== undefined)
    throw conflict(
      `a member responds on ${unknown.host}, and can belong to the old cluster. Nothing was changed.\n${unknown.error.message}`,
    );
  return addresses.filter((_, at) => results[at] === 'silent');
}

export function silenceLines(silent: readonly string[]): string[] {
  return silent.length === 0
    ? []
    : [`Warning: ${silent.join(', ')} did not respond. A member can still serve other clients there.`];
}

export function uncheckedLines({ unchecked, silent }: OldCluster): string[] {
  return [
    ...unchecked.map(({ host, error }) => `Not checked: ${host} (${oneLine(error.problem.split('\n')[0]!)}).`),
    ...silenceLines(silent),
    ...(unchecked.length === 0
      ? []
      : ['The restore takes no data from these machines. Make sure that they are off, and stay off.']),
  ];
}

async function hasLeader(job: Job, folder: ClusterFolder): Promise<boolean> {
  if (!folder.has(`certs/user-${folder.wantedAdmin(job.flags.admin)}.pem`)) return false;
  const client = await job.client({ folder });
  return (await strongReadFailure(client)) === null && (await client.cluster.status()).clusterId === folder.clusterId;
}

/** An old copy of the folder can lack both the other machines of a healthy cluster and a certificate that it accepts. */
async function knowLeader(job: Job, survivors: readonly Reached[]): Promise<boolean> {
  const running = survivors.filter(({ found }) => found.isRunning);
  return (await Promise.all(running.map(async ({ host }) => (await job.machine(host)).call<boolean>('knowsLeader')))).includes(
    true,
  );
}

/** Proposes no command for a machine that ssh has not shown to be part of the cluster. */
function leaderConflict(job: Job, survivors: readonly Reached[], unchecked: OldCluster['unchecked']): CliError {
  const running = survivors.filter(({ found }) => found.isRunning).map(({ host }) => host);
  const commands = running.length === 0 ? '' : `: ${stopCommands(job, running)}`;
  const others = unchecked.length === 0 ? '' : `. ssh has not reached ${unchecked.map(({ host }) => host).join(', ')}`;
  return conflict(
    `the cluster still responds, and has a leader. No member was changed. For a lost machine, run '${job.command('replace', 'ID', 'HOST')}'. ${drillAdvice(job)}. To give up the cluster, first stop all its members${commands}${others}`,
  );
}

function drillAdvice({ folder }: Job): string {
  return `To test a backup, run 'env-cli backup drill ${shellWord(folder.path)}'`;
}

/** The unreached hosts whose members respond to one of the reached machines. */
async function seenByMachines(job: Job, folder: ClusterFolder, { reached, unreached }: Survey): Promise<string[]> {
  const members = folder.members.filter(({ host }) => unreached.some((each) => each.host === host));
  const seen = await Promise.all(
    reached.flatMap(({ host }) =>
      members.map(async (member) => {
        const port = portIn(peerAddressOf(folder, { from: member, to: member }));
        return (await (await job.machine(host)).call<boolean>('hasMember', { host: member.host, port })) ? [member.host] : [];
      }),
    ),
  );
  return seen.flat();
}

function stopCommands(job: Job, hosts: readonly string[]): string {
  return hosts.map((host) => `'${job.systemctlCommand(host, 'disable')}'`).join(', ');
}

function conflict(message: string): CliError {
  return new CliError(exitCodes.conflict, message);
}
