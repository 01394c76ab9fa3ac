import type { Client, MemberInfo, MemberListAnswer } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { type ClusterFolder, type FolderEdits, type FolderMember, markerEdit } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes, refusedError } from '../../../errors/cli-error.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import { updateClients } from '../client-addresses.ts';
import { withOptions } from '../edited-configuration.ts';
import { locationsOf } from '../init/locations.ts';
import type { JobFlags } from '../job-options.ts';
import { type Job, runJob } from '../job.ts';
import { surveyMachines } from '../machine-survey.ts';
import { requireMajority } from '../majority.ts';
import { checkedHost, machinesEdit } from '../moved-member.ts';
import { cancel, isCancellation } from './cancel-replacement.ts';
import { leftoverEdits, moveInheritedFiles, withInheritedFiles } from './inherited-files.ts';
import { packageUpdateFor } from './outdated-package.ts';
import {
  hasVote,
  membersAtLeader,
  requireCompleteFolder,
  requireKnownVoters,
  requireMasterKey,
  requireSurvival,
} from './replacement-checks.ts';
import { begunReplacement, locationChanges, planReplacement, type Replacement } from './replacement-plan.ts';
import { retireMachine } from './retire-machine.ts';
import { hasInstallationOf, uninstall } from './reused-machine.ts';
import { waitFor } from '../wait-for.ts';

export interface ReplaceFlags extends JobFlags {
  readonly location?: string;
  readonly force?: string;
}

interface Request {
  readonly id: number;
  readonly host: string;
  readonly location: string | undefined;
}

/** `env-cli cluster replace FOLDER ID HOST`. */
export async function replace(
  invocation: Invocation,
  path: string,
  id: number,
  machine: string,
  flags: ReplaceFlags,
): Promise<void> {
  const request = { id, host: checkedHost(machine), location: flags.location };
  if (flags.location !== undefined) locationsOf({ locations: [flags.location] }, 1);
  await runJob(invocation, { verb: 'replace', path, flags }, async (job) => {
    const { folder } = job;
    const begun = begunReplacement(folder);
    const all = withOldMember(folder, begun?.leaving[0]);
    const survey = await surveyMachines(
      job,
      all.members.map(({ host }) => host),
    );
    const client = await job.client({ folder: all });
    await requireMajority(job, client, survey, request);
    const known = await membersAtLeader(folder, client);
    const isMember = (memberId: number): boolean => known.members.some((member) => member.memberId === memberId);
    const there = folder.members.find(({ host }) => host === request.host);
    if (begun === null && !isMember(id) && !folder.has(`member-${id}`) && there !== undefined && there.id > id)
      return await printMessage(invocation.io, `Member ${id} is already removed, and ${there.host} has member ${there.id}.`);
    if (begun !== null && isCancellation(begun, known, request)) return await cancel(job, client, begun);

    const { replacement, edits } = await planOf(folder, known, request);
    const selection = { only: [replacement.joining.id], newMembers: [replacement.joining.id] };
    const installs = !hasVote(known, replacement.joining);
    const reused = replacement.leaving.findLast(({ host }) => host === request.host);
    const uninstalls = installs && reused !== undefined && (await hasInstallationOf(job, reused));
    const view = withInheritedFiles(folder.with(edits), replacement);
    if (begun === null && flags.overwrite !== true) requireCompleteFolder(job, survey.reached, [id]);
    if (uninstalls) await requireMasterKey(view, replacement.joining, client);
    const change = { memberId: replacement.joining.id, replaces: replacement.leaving[0]!.id, location: flags.location };
    if (installs) requireSurvival(known, [change], flags.force);
    const update = installs ? packageUpdateFor(folder, known.level) : null;
    const scope = { ...selection, folder: view, ...(update && { package: update.package }) };
    const plan = installs && !uninstalls ? await job.check(scope) : null;
    if (!(await job.confirm(plan, [...planLines(replacement), ...(update ? [update.line] : [])]))) return undefined;

    if (begun !== null) moveInheritedFiles(folder, begun);
    update?.write();
    if (Object.keys(edits).length > 0) {
      await job.step(`Writing ${replacement.joining.name} into the folder`);
      folder.write(edits);
      moveInheritedFiles(folder, replacement);
    }
    if (uninstalls) await uninstall(job, reused);
    if (installs) await job.apply({ ...selection, awaitsHealth: false });
    await changeMembers(job, client, replacement, flags.force ?? '');
    return await finish(job, replacement);
  });
}

/** The old member can be the only one that serves. */
function withOldMember(folder: ClusterFolder, old: FolderMember | undefined): ClusterFolder {
  const { members } = folder;
  return old === undefined || members.some(({ host }) => host === old.host)
    ? folder
    : folder.with(machinesEdit([...members, old]));
}

async function planOf(
  folder: ClusterFolder,
  known: MemberListAnswer,
  { id, host, location }: Request,
): Promise<{ readonly replacement: Replacement; readonly edits: FolderEdits }> {
  const begun = begunReplacement(folder);
  if (begun === null)
    return await planReplacement(folder, known, { from: replaceable(folder, known.members, id, host), host, location });
  const { leaving, joining } = begun;
  if (leaving[0]!.id === id && joining.host === host) {
    const file = `${joining.name}/member.toml`;
    const text = withOptions(folder.read(file), locationChanges(location));
    return { replacement: begun, edits: text === folder.read(file) ? {} : { [file]: text } };
  }
  if (leaving[0]!.id !== id || hasVote(known, joining)) {
    const command = `env-cli cluster replace ${shellWord(folder.path)} ${leaving[0]!.id} ${shellWord(joining.host)}`;
    throw new CliError(exitCodes.conflict, `another replacement is unfinished. First run: ${command}`);
  }
  requireFreeHost(folder, joining.id, host);
  return await planReplacement(folder, known, { from: joining, host, location });
}

function replaceable(folder: ClusterFolder, members: readonly MemberInfo[], id: number, host: string): FolderMember {
  const member = folder.members.find((each) => each.id === id);
  if (member === undefined) {
    const ids = folder.members.map((each) => each.id).join(', ');
    throw new CliError(exitCodes.notFound, `${folder.pathOf('machines')} has no member ${id}. Name one of ${ids}`);
  }
  requireFreeHost(folder, id, host);
  requireKnownVoters(folder, members);
  if (members.some(({ memberId, role }) => memberId === id && role === 'learner'))
    throw refusedError(
      `member ${id} is a learner, and this command replaces voters. Use 'env-cli member remove' and 'member add'`,
    );
  return member;
}

function requireFreeHost(folder: ClusterFolder, id: number, host: string): void {
  const other = folder.members.find((member) => member.host === host && member.id !== id);
  if (other !== undefined) throw refusedError(`${host} is the machine of member ${other.id}. Name an empty machine`);
}

function planLines({ leaving, joining, restarted }: Replacement): string[] {
  return [
    `Member ${joining.id} on ${joining.host} replaces member ${leaving[0]!.id} when it has caught up.`,
    ...leaving
      .filter(({ host }) => host !== joining.host)
      .map(({ id, host }) => `If ${host} is reachable, member ${id} is stopped there, and its keys are deleted.`),
    ...restarted.map((id) => `Member ${id} restarts with a new distributed.region_advertise.`),
  ];
}

async function changeMembers(
  job: Job,
  { cluster }: Client,
  { leaving, joining, peerAddress }: Replacement,
  force: string,
): Promise<void> {
  const [oldId, ...abandoned] = leaving.map(({ id }) => id) as [number, ...number[]];
  const ids = new Set((await cluster.level()).members.map(({ memberId }) => memberId));
  for (const id of abandoned.filter((each) => ids.has(each))) {
    await job.step(`Removing member ${id} of the earlier attempt`);
    await cluster.removeMember(id);
  }
  if (ids.has(oldId)) {
    await job.step(`Replacing member ${oldId} by member ${joining.id}`);
    await cluster.replaceMember({ memberId: oldId, newMemberId: joining.id, peerAddress }, { force });
  } else if (!ids.has(joining.id)) {
    await job.step(`Adding member ${joining.id}, because member ${oldId} is already removed`);
    await cluster.addMember({ memberId: joining.id, peerAddress }, { force });
  }
  const remaining = await job.client();
  const failure = `member ${joining.id} has not become a voter in place of member ${oldId}. The leader must reach it at ${peerAddress}`;
  await waitFor(job, failure, async () => {
    const roles = new Map((await remaining.cluster.level()).members.map(({ memberId, role }) => [memberId, role]));
    return !roles.has(oldId) && (roles.get(joining.id) ?? 'learner') !== 'learner';
  });
}

async function finish(job: Job, replacement: Replacement): Promise<void> {
  const { leaving, joining, restarted, earlierAddresses, suspended } = replacement;
  const { io } = job.invocation;
  for (const member of leaving)
    if (member.host !== joining.host) await printMessage(io, await retireMachine(job, member, job.folder.list(joining.name)));
  await job.step(`Removing ${leaving[0]!.name} from the folder and the contexts`);
  await updateClients(io, job.folder, earlierAddresses);
  job.folder.write({ ...leftoverEdits(replacement), ...markerEdit(suspended) });
  await printMessage(io, `Member ${joining.id} on ${joining.host} has replaced member ${leaving[0]!.id}.`);
  const { verb, words } = suspended ?? { verb: 'apply', words: [] };
  const command = `env-cli cluster ${[verb, job.folder.path, ...words].map((word) => shellWord(word)).join(' ')}`;
  if (suspended !== null) await printMessage(io, `An earlier job is unfinished. Run: ${command}`);
  else if (restarted.length > 0) {
    await printMessage(io, `Other members now restart with its address. If that fails or is interrupted, run: ${command}`);
    await job.apply({ only: restarted });
  }
}
