import { setTimeout as pause } from 'node:timers/promises';

import { featureLevelMin, positionOf } from '@env-cli/environments';

import type { Log } from '../base/observability/log.ts';
import type { OptionValues } from '../base/options/table.ts';
import { internalProposal } from '../calls/requests/internal-proposal.ts';
import { destinationsOf } from '../features/cluster/backup/backup-schedules.ts';
import { KeptBackups } from '../features/cluster/backup/kept-backups.ts';
import { BootstrapFiles, readFirstEntry } from '../member/bootstrap/first-entry.ts';
import { type Member, MemberUnavailable } from '../member/member.ts';

const checkIntervalMs = 50;
const backupRetryMs = 5_000;
const attemptMs = 10_000;

const waitsForLeader = `the member waits for a leader that raises the feature level to ${featureLevelMin} (docs/guide/upgrading.md)`;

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
  const kept = new KeptBackups(member, {
    destinations: destinationsOf(member, options),
    options,
    log,
    nowMs: () => performance.now(),
  });
  signal.addEventListener('abort', () => void kept.stop(), { once: true });
  let reported = '';
  for (let view = member.view(); view.featureLevel < featureLevelMin; view = member.view()) {
    const backupProblem = view.role === 'leader' ? await raiseAfterBackup(member, kept) : null;
    const problem = backupProblem ?? (view.role === 'leader' || view.featureLevel === 0 ? '' : waitsForLeader);
    if (problem !== reported && problem !== '') log[backupProblem === null ? 'info' : 'error'](problem);
    onWaiting((reported = problem));
    await pause(backupProblem === null ? checkIntervalMs : backupRetryMs, undefined, { signal });
  }
  onWaiting('');
}

/** Returns why no place has stored the backup. The next check repeats an attempt that has failed for another reason. */
async function raiseAfterBackup(member: Member, kept: KeptBackups): Promise<string | null> {
  try {
    const need = { freshness: { kind: 'strong' }, appliedIndex: 0, deadline: performance.now() + attemptMs } as const;
    const { featureLevel } = await member.read(need, positionOf);
    if (featureLevel >= featureLevelMin) return null;
    const problem = await kept.storeBeforeRaise(featureLevel);
    if (problem !== null) return `the member needs feature level ${featureLevelMin}, but ${problem}`;
    const raise = internalProposal({ kind: 'raise-level', featureLevel: featureLevelMin }, { principal: 'feature levels' });
    await member.propose(raise, performance.now() + attemptMs);
  } catch (error) {
    if (!(error instanceof MemberUnavailable) || error.code === 'stopping') throw error;
  }
  return null;
}
