import { setTimeout as pause } from 'node:timers/promises';

import { featureLevelMin, positionOf } from '@env-cli/environments';

import type { Log } from '../base/observability/log.ts';
import type { OptionValues } from '../base/options/table.ts';
import { stateBytes } from '../base/storage.ts';
import { internalProposal } from '../calls/requests/internal-proposal.ts';
import { BackupSchedules, schedulesOptionsOf } from '../features/cluster/backup/backup-schedules.ts';
import { heldProblem } from '../features/cluster/backup/history-guard.ts';
import { BootstrapFiles, readFirstEntry } from '../member/bootstrap/first-entry.ts';
import { type Member, MemberUnavailable } from '../member/member.ts';

const checkIntervalMs = 50;
const backupRetryMs = 5_000;
const attemptMs = 10_000;

const waitsForLeader = `the member waits for a leader that raises the feature level to ${featureLevelMin} (docs/upgrading.md)`;

/**
 * Resolves when the state has reached the floor, so that no later part of the member sees a lower level. A leader raises the level
 * itself, also if an operator holds it (docs/decisions/0030-feature-levels.md). `onWaiting` receives the reason for a delay.
 */
export async function reachLevelFloor(
  member: Member,
  options: OptionValues,
  log: Log,
  { signal, onWaiting }: { readonly signal: AbortSignal; readonly onWaiting: (problem: string) => void },
): Promise<void> {
  // Such a cluster never had a lower level, so its members need not wait for their first entry.
  if (readFirstEntry(new BootstrapFiles(options['server.data_dir']).firstEntry!).featureLevel >= featureLevelMin) return;
  let reported = '';
  for (let view = member.view(); view.featureLevel < featureLevelMin; view = member.view()) {
    const backupProblem = view.role === 'leader' ? await raiseAfterBackup(member, options, log) : null;
    const problem = backupProblem ?? (view.role === 'leader' || view.featureLevel === 0 ? '' : waitsForLeader);
    if (problem !== reported && problem !== '') log[backupProblem === null ? 'info' : 'error'](problem);
    onWaiting((reported = problem));
    await pause(backupProblem === null ? checkIntervalMs : backupRetryMs, undefined, { signal });
  }
  onWaiting('');
}

/** Returns why no place has stored the backup. The next check repeats an attempt that has failed for another reason. */
async function raiseAfterBackup(member: Member, options: OptionValues, log: Log): Promise<string | null> {
  try {
    const need = { freshness: { kind: 'strong' }, appliedIndex: 0, deadline: performance.now() + attemptMs } as const;
    if ((await member.read(need, positionOf)).featureLevel >= featureLevelMin) return null;
    const storageBytes = (): number => stateBytes(options['server.data_dir']);
    const schedules = new BackupSchedules(member, schedulesOptionsOf(member, options, storageBytes, log));
    // The stop only repeats a failure that the outcomes show.
    const outcomes = await schedules.takeNow().finally(() => schedules.stop().catch(() => undefined));
    if (outcomes === null) return null;
    const failures = outcomes.flatMap((each) => ('problem' in each ? [failureText(each)] : []));
    if (failures.length > 0 && failures.length === outcomes.length)
      return (
        `the upgrade to feature level ${featureLevelMin} waits for a backup, which is the only way back. ${failures.join('; ')}. ` +
        'To go on without that place, remove it from the options, and name another one in backup.directory'
      );
    const raise = internalProposal({ kind: 'raise-level', featureLevel: featureLevelMin }, { principal: 'feature levels' });
    await member.propose(raise, performance.now() + attemptMs);
  } catch (error) {
    if (!(error instanceof MemberUnavailable) || error.code === 'stopping') throw error;
  }
  return null;
}

/** The usual advice for a newer backup needs the API, which has not started. */
function failureText({ destination, problem }: { readonly destination: string; readonly problem: string }): string {
  return `${destination}: ${problem === heldProblem ? 'a backup has a newer state than this cluster, so restore that one' : problem}`;
}
