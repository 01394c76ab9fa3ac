import type { Client, MemberListAnswer } from '@env-cli/client';

import { type ClusterFolder, type FolderMember, markerEdit } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes, refusedError, usageError } from '../../../errors/cli-error.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import { formatCount } from '../../../output/text.ts';
import { apiAddressesOf, extendClients } from '../client-addresses.ts';
import { distinctHostsOf } from '../init/cluster-plan.ts';
import { locationsOf } from '../init/locations.ts';
import type { JobFlags } from '../job-options.ts';
import { type Job, runJob } from '../job.ts';
import { type Survey, surveyMachines } from '../machine-survey.ts';
import { requireMajority } from '../majority.ts';
import { machinesEdit, peerAddressOf } from '../moved-member.ts';
import { leftoverEdits } from '../rebuild/inherited-files.ts';
import { packageUpdateFor } from '../rebuild/outdated-package.ts';
import {
  hasVote,
  membersAtLeader,
  requireCompleteFolder,
  requireKnownVoters,
  requireSurvival,
} from '../rebuild/replacement-checks.ts';
import { retireMachine } from '../rebuild/retire-machine.ts';
import { waitFor } from '../wait-for.ts';
import {
  type Addition,
  additionMarkerEdit,
  type AdditionRequest,
  additionWords,
  begunAddition,
  planAddition,
} from './addition-plan.ts';

export interface AddFlags extends JobFlags {
  readonly machines?: readonly string[];
  readonly locations?: readonly string[];
  readonly force?: string;
  readonly cancel?: boolean;
}

const cancelWords = ['--cancel'];

/** `env-cli cluster add FOLDER`. */
export async function add(invocation: Invocation, path: string, flags: AddFlags): Promise<void> {
  const request = requestOf(flags);
  await runJob(invocation, { verb: 'add', path, flags }, async (job) => {
    const { folder } = job;
    const begun = begunAddition(folder);
    if (request === null && begun === null)
      return await printMessage(invocation.io, `${folder.path} has no unfinished addition. Nothing was changed.`);
    if (request !== null && begun !== null) requireSameRequest(job, request);
    const before = withoutMembers(folder, begun ?? []);
    const survey = await surveyMachines(
      job,
      before.members.map(({ host }) => host),
    );
    const client = await job.client({ folder: before });
    await requireMajority(job, client, survey, null);
    const known = await membersAtLeader(folder, client);
    if (request === null) return await cancel(job, client, begun!, flags.force ?? '');

    const voters = folder.members.filter((member) => hasVote(known, member));
    if (begun === null && request.hosts.every((host) => voters.some((voter) => voter.host === host)))
      return await printMessage(invocation.io, `The cluster already has a voter on ${request.hosts.join(' and on ')}.`);
    const { joining, view, write } =
      begun === null ? await begin(job, known, survey, request) : { joining: begun, view: folder, write: () => {} };
    const pending = joining.filter((member) => !hasVote(known, member));
    const ids = pending.map(({ id }) => id);
    const changes = joining.map(({ id }, at) => ({ memberId: id, replaces: null, location: request.locations[at] }));
    if (begun === null) requireSurvival(known, changes, flags.force);
    const update = ids.length > 0 ? packageUpdateFor(folder, known.level) : null;
    const scope = { only: ids, newMembers: ids };
    const plan = ids.length > 0 ? await job.check({ ...scope, folder: view, ...(update && { package: update.package }) }) : null;
    const voterCount = known.members.filter(({ role }) => role !== 'learner').length + ids.length;
    const lines = [
      ...joining.map(
        ({ id, host }) => `Member ${id} on ${host} becomes a voter when it has caught up. No other member restarts.`,
      ),
      ...voterLines(voterCount),
      ...(update ? [update.line] : []),
    ];
    const doubt = 'two voters stop when either one fails. Nothing was changed. Name two machines, or add --yes';
    if (!(await job.confirm(plan, lines, begun === null && voterCount === 2 ? doubt : null))) return undefined;

    update?.write();
    if (begun === null) await job.step(`Writing ${joining.map(({ name }) => name).join(', ')} into the folder`);
    write();
    if (ids.length > 0) await join(job, client, pending, flags.force ?? '').catch((error: unknown) => offerCancel(job, error));
    await job.step('Updating the contexts');
    await extendClients(invocation.io, folder, apiAddressesOf(before));
    folder.write(markerEdit(null));
    return await printMessage(invocation.io, `The cluster has ${formatCount(voterCount, 'voter')}.`);
  });
}

/** Null for `--cancel`. */
function requestOf({ machines, locations = [], cancel: cancels = false }: AddFlags): AdditionRequest | null {
  if (cancels === (machines !== undefined) || (cancels && locations.length > 0))
    throw usageError('name the new machines with --machines, or use --cancel without --machines and --locations');
  if (machines === undefined) return null;
  const hosts = distinctHostsOf(machines);
  locationsOf({ locations }, hosts.length);
  return { hosts, locations };
}

function requireSameRequest(job: Job, request: AdditionRequest): void {
  const { words } = job.folder.marker!;
  if (words.join(' ') === additionWords(request).join(' ')) return;
  const other = words[0] === cancelWords[0] ? '' : `, or '${job.command('add', ...cancelWords)}'`;
  throw new CliError(exitCodes.conflict, `another addition is unfinished. First run '${job.command('add', ...words)}'${other}`);
}

function withoutMembers(folder: ClusterFolder, left: readonly FolderMember[]): ClusterFolder {
  return folder.with(machinesEdit(folder.members.filter(({ id }) => !left.some((member) => member.id === id))));
}

/** Makes the refusals of a new addition, and changes nothing. */
async function begin(job: Job, known: MemberListAnswer, { reached }: Survey, request: AdditionRequest): Promise<Addition> {
  const { folder } = job;
  const taken = folder.members.find(({ host }) => request.hosts.includes(host));
  if (taken !== undefined) throw refusedError(`${taken.host} is the machine of member ${taken.id}. Name only empty machines`);
  requireKnownVoters(folder, known.members);
  const voters = folder.members.filter((member) => hasVote(known, member));
  // Only a reachable machine shows whether the folder has all its files.
  const model = voters.find(({ host }) => reached.some((each) => each.host === host)) ?? voters[0]!;
  const { options } = folder.configurationOf(model);
  if (request.locations.length === 0 && (options.has('location.region') || options.has('location.zone')))
    throw usageError('the members have locations. Name that of each new machine with --locations');
  if (job.flags.overwrite !== true) requireCompleteFolder(job, reached, [model.id]);
  return await planAddition(folder, known, model, request);
}

/** What a number of voters means for failures. */
export function voterLines(count: number): string[] {
  const spare = Math.floor((count - 1) / 2);
  const survives = spare === 0 ? 'survives no failure' : `survives the loss of ${spare}`;
  return [
    `The cluster then has ${count} voters, needs ${count - spare} of them, and ${survives}.`,
    ...(count % 2 === 0
      ? [
          `Warning: ${count} voters survive no more failures than ${count - 1}, and each write needs one more. Add another machine.`,
        ]
      : []),
  ];
}

async function join(job: Job, { cluster }: Client, members: readonly FolderMember[], force: string): Promise<void> {
  const ids = members.map(({ id }) => id);
  await job.apply({ only: ids, newMembers: ids, awaitsHealth: false });
  const all = members.map((to) => ({ memberId: to.id, peerAddress: peerAddressOf(job.folder, { from: to, to }) }));
  const present = new Set((await cluster.level()).members.map(({ memberId }) => memberId));
  const absent = all.filter(({ memberId }) => !present.has(memberId));
  if (absent.length > 0) {
    await job.step(`Adding ${absent.map(({ memberId }) => `member ${memberId}`).join(' and ')} to the cluster`);
    // One change for all, because the first member alone can end the survival of a site.
    await (absent.length === 1 ? cluster.addMember(absent[0]!, { force }) : cluster.changeMembers({ add: absent }, { force }));
  }
  for (const [at, member] of members.entries()) {
    await job.step(`Waiting until member ${member.id} votes`);
    const failure = `member ${member.id} has not become a voter. The leader must reach it at ${all[at]!.peerAddress}`;
    await waitFor(job, failure, async () => hasVote(await cluster.level(), member));
  }
}

async function offerCancel(job: Job, error: unknown): Promise<never> {
  await printMessage(job.invocation.io, `The addition is unfinished. To undo it, run: ${job.command('add', ...cancelWords)}`);
  throw error;
}

/** Removes all members of the unfinished addition, also those that vote by now. Can be repeated. */
async function cancel(job: Job, { cluster }: Client, joining: readonly FolderMember[], force: string): Promise<void> {
  const { folder, invocation } = job;
  const lines = joining.map(({ id, host }) => `Member ${id} on ${host} is removed and stopped, and its keys are deleted.`);
  if (!(await job.confirm(null, lines))) return;
  // A removed id cannot join again, so the addition must not continue from here on.
  folder.write(additionMarkerEdit(joining, cancelWords));
  const { members } = await cluster.level();
  const remove = joining.map(({ id }) => id).filter((id) => members.some(({ memberId }) => memberId === id));
  if (remove.length > 0) {
    await job.step(`Removing ${remove.map((id) => `member ${id}`).join(' and ')} from the cluster`);
    await (remove.length === 1 ? cluster.removeMember(remove[0]!, { force }) : cluster.changeMembers({ remove }, { force }));
  }
  for (const member of joining) await printMessage(invocation.io, await retireMachine(job, member, folder.list(member.name)));
  const remaining = withoutMembers(folder, joining).members;
  folder.write({ ...machinesEdit(remaining), ...leftoverEdits({ leaving: joining }), ...markerEdit(null) });
  await printMessage(invocation.io, 'The addition is cancelled.');
}
