import { changesAfter } from '@env-cli/environments';
import { readClusterIdentity, readProgress, readRoster, type ReadTables } from '@env-cli/keyspace';
import { FederationReader } from '@env-cli/regions';
import { formatTime } from '@env-cli/support';

import type { AuditCoverage } from '../../calls/audit/audit.ts';

/** The verbs of the records that come from the history. */
export const historyVerbs: readonly string[] = ['', 'write', 'delete', 'grant'];

const clockSkewMsMax = 60_000;

const timeOf = (ms: number): string => formatTime(new Date(ms));

/** The records since `sinceMs` that the files of this member lack, as sentences. */
export function logGaps(tables: ReadTables, memberId: number, coverage: AuditCoverage, sinceMs: number): string[] {
  const isRestored = (readClusterIdentity(tables)?.epoch ?? 1) > 1;
  const start = sinceMs < coverage.startMs ? aboutStart(memberId, coverage, isRestored) : null;
  return [
    ...(start === null ? [] : [start]),
    ...(coverage.hasUnwritten ? [`Records of member ${memberId} are missing, because it could not write its audit log.`] : []),
  ];
}

function aboutStart(
  memberId: number,
  { startMs, earlierStartMs, hasDeleted }: AuditCoverage,
  isRestored: boolean,
): string | null {
  const none = `Member ${memberId} has no records from before ${timeOf(startMs)}, because`;
  if (hasDeleted) return `${none} it has deleted older ones.`;
  const copied = `The records of member ${memberId} from before its restore come from copies`;
  if (earlierStartMs !== null) return `${copied}, which start at ${timeOf(earlierStartMs)} and can lack the last records.`;
  return isRestored ? `${none} the cluster was restored from a backup.` : null;
}

export function historyGaps(tables: ReadTables, verb: string, sinceMs: number): string[] {
  const { floor } = readProgress(tables);
  if (floor === 0 || !historyVerbs.includes(verb)) return [];
  const oldest = changesAfter(tables, floor, { rowsMax: 1, bytesMax: 1 });
  const startMs = (oldest.kind === 'changes' ? oldest.changes[0]?.head.modifyTimeMs : undefined) ?? Date.now();
  return sinceMs < startMs ? [`Writes from before ${timeOf(startMs)} can be missing, because the history was compacted.`] : [];
}

/** Writes have the time of the state, which stays ahead after a wrong clock. */
export function futureGaps(tables: ReadTables, verb: string, untilMs: number): string[] {
  const { peopleTimeMs } = readProgress(tables);
  if (!historyVerbs.includes(verb) || peopleTimeMs < Math.max(untilMs, Date.now() + clockSkewMsMax)) return [];
  return [`Writes can be missing, because a wrong clock has dated them up to ${timeOf(peopleTimeMs)}. Search without an end.`];
}

/** The logs that no search of this cluster reaches. The state does not show whether they concern a given time. */
export function otherLogs(tables: ReadTables): string[] {
  const { members, memberIdLast } = readRoster(tables);
  const federation = new FederationReader().read(tables);
  return [
    ...(memberIdLast > members.length ? ['If a member was removed or replaced, its records are only in its files.'] : []),
    ...(federation === null ? [] : [`This is the audit log of the region ${federation.name}. Each region has its own.`]),
  ];
}
