import { setTimeout as pause } from 'node:timers/promises';

import { keyBytes } from '@env-cli/encryption';
import { restartObstacle, type RollMember } from '@env-cli/operating';

import type { ClusterFolder } from '../../cluster-folder/cluster-folder.ts';
import { idOfKey } from '../../cluster-folder/master-keys.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { noMember, orderOf, rollLimitsOf } from '../../rolling-update/rolling-update.ts';
import { checkCertificates, hasExpired } from './certificate-checks.ts';
import type { JobConnections } from './job-connections.ts';
import { printable } from './machine.ts';
import { requireOpenPort } from './majority.ts';
import type { MemberPlan, Plan } from './plan.ts';

export interface ClusterScope {
  readonly folder: ClusterFolder;
  readonly newMembers: readonly number[];
  readonly outage: boolean;
}

/** The member that an interrupted job has restarted needs a moment. */
const recoveryMsMax = 20_000;
export const healthPollMs = 250;

export const idOf = ({ wanted }: MemberPlan): number => wanted.member.id;

/** If not, a restart of the member costs nothing. */
export function isServing({ found }: MemberPlan, now: Date): boolean {
  return found.isRunning && !hasExpired(found.certificate, now);
}

/** Refuses changes that the running cluster would not survive. */
export async function checkCluster(job: JobConnections, members: readonly MemberPlan[], scope: ClusterScope): Promise<Plan> {
  const { folder, newMembers } = scope;
  const old = members.filter((each) => !newMembers.includes(idOf(each)));
  const serving = old.filter((each) => isServing(each, job.invocation.io.now()));
  const size = folder.members.filter(({ id }) => !newMembers.includes(id)).length;
  const idle = [...newMembers, ...old.filter((each) => !serving.includes(each)).map(idOf)];
  const restarted = serving.filter(({ action }) => action !== 'none').map(idOf);
  // Only the machines prove an outage. A cluster that does not respond here can still serve its clients.
  const canBeDown = size === 1 || old.length - serving.length >= size / 2;
  const observer = job.observer(folder);
  checkCertificates(members, []);
  let seen = scope.outage || size === 0 ? [] : await observer.survey();
  if (scope.outage || (canBeDown && seen.length === 0)) {
    if (job.flags.overwrite !== true) requireSameMasterKeys(old);
    return { members, isOutage: true, interruptsService: size === 1 && restarted.length > 0, omitted: [] };
  }
  checkCertificates(members, serving);
  if (seen.length === 0)
    await requireOpenPort(
      job,
      serving.map(({ wanted }) => wanted.member),
    );
  const deadlineMs = performance.now() + Math.min(recoveryMsMax, rollLimitsOf(job.flags).waitMs);
  const obstacleOf = (): string | null => (restarted.length === 0 ? null : rollObstacle(seen, restarted, idle));
  while (obstacleOf() !== null && performance.now() < deadlineMs) {
    await pause(healthPollMs);
    seen = await observer.survey();
  }
  if (obstacleOf() !== null) {
    const why = seen.length === 0 ? await missingLeaderReason(job, folder) : obstacleOf();
    const silent = serving.find((each) => seen.find(({ memberId }) => memberId === idOf(each))?.appliedIndex === null);
    const journal = silent === undefined ? '' : `. ${await journalOf(job, silent)}`;
    throw new CliError(
      exitCodes.unavailable,
      `the cluster cannot spare a member: ${why}. See 'env-cli cluster status'${journal}`,
    );
  }
  if (seen.length > 0) {
    requireMembership(job, old, seen);
    await requireMasterKey(job, folder, members);
  } else if (job.flags.overwrite !== true) requireSameMasterKeys(old);
  const omitted = seen
    .filter(({ memberId }) => newMembers.length === 0 && !folder.members.some(({ id }) => id === memberId))
    .map(({ memberId }) => memberId);
  return {
    members,
    isOutage: false,
    interruptsService: restarted.length > 0 && seen.filter(({ role }) => role !== 'learner').length < 3,
    omitted,
  };
}

/** Idle members start before the first restart. One unhealthy member is acceptable if it is the first to restart. */
export function rollObstacle(seen: readonly RollMember[], restarted: readonly number[], idle: readonly number[]): string | null {
  const others = seen.filter(({ memberId, role }) => role === 'leader' || !idle.includes(memberId));
  return restartObstacle(others, orderOf(others, restarted)[0]?.memberId ?? noMember);
}

export async function missingLeaderReason(job: JobConnections, folder: ClusterFolder): Promise<string> {
  const { cluster } = await job.client({ folder });
  return await cluster.members().then(
    () => 'no leader responds to this machine',
    (error: Error) => `no leader responds to the administrator of the folder (${error.message})`,
  );
}

export async function journalOf(job: JobConnections, { wanted: { member } }: MemberPlan): Promise<string> {
  const machine = await job.machine(member.host);
  return `The journal on ${member.host} ends with:\n  ${printable(await machine.call<string>('journal'))}`;
}

function requireMembership(job: JobConnections, members: readonly MemberPlan[], seen: readonly RollMember[]): void {
  const removed = members.map(idOf).find((id) => !seen.some(({ memberId }) => memberId === id));
  if (removed !== undefined)
    throw refusedError(
      `the cluster has no member ${removed}. Use the newest copy of the folder, or run '${job.command('fetch')}'`,
    );
}

async function requireMasterKey(job: JobConnections, folder: ClusterFolder, members: readonly MemberPlan[]): Promise<void> {
  const withKey = members.filter(({ wanted }) => 'master.key' in wanted.files);
  const losing = job.flags.overwrite === true ? undefined : members.find(({ removed }) => removed.includes('master.key'));
  if (withKey.length === 0 && losing === undefined) return;
  const { masterKey, keyHolders } = await (await job.client({ folder })).cluster.keys();
  if (masterKey === '' || keyHolders.length > 0) return;
  if (losing !== undefined)
    throw refusedError(
      `${losing.wanted.member.name} has no master.key, but the cluster still uses the master key ${masterKey}. Put the file back. If a command now returns that key, add --overwrite, which keeps a copy on the machine`,
    );
  for (const { wanted } of withKey) {
    const bytes = wanted.files['master.key']!;
    const lines = bytes.length === keyBytes ? [bytes.toString('base64')] : String(bytes).split('\n');
    if (!lines.some((line) => /^[\w+/]{43}=$/.test(line.trim()) && idOfKey(line) === masterKey))
      throw refusedError(
        `${wanted.member.name}/master.key lacks the master key ${masterKey} of the cluster. Run '${job.command('fetch')}', which keeps the other key for earlier backups`,
      );
  }
}

function requireSameMasterKeys(members: readonly MemberPlan[]): void {
  const other = members.find(
    ({ found, sent, removed }) => 'master.key' in found.hashes && [...sent, ...removed].includes('master.key'),
  );
  if (other !== undefined)
    throw refusedError(
      `${other.wanted.member.name}/master.key differs from the file on ${other.wanted.member.host}, and no leader can confirm the key. If the folder is right, add --overwrite, which keeps a copy on the machine`,
    );
}
