import type { StoredEnvironment } from './content.ts';
import { declarerOf, hasOneAuthor, marks } from './marks.ts';

/** Whether the environment asks for its deletion. `objects` has all objects as `NAMESPACE/NAME`, and `definition` is the uid of their CRD. */
export function isWithdrawn(environment: StoredEnvironment, objects: ReadonlySet<string>, definition: string): boolean {
  const { labels } = environment;
  const declarer = declarerOf(environment);
  if (declarer === null || objects.has(`${declarer.namespace}/${declarer.name}`)) return false;
  // A rollback to the first revision restores an environment without this label.
  if (!(marks.created in labels)) return false;
  return labels[marks.withdrawal] === 'delete' && labels[marks.definition] === definition && hasOneAuthor(environment);
}

export interface BrakeCounts {
  /** Existing environments that objects declare, including the withdrawn ones. */
  readonly declared: number;
  readonly withdrawn: number;
  /** Deletions within the last hour. */
  readonly recent: number;
}

/** The delete brake, as for mirrors. `percent` is the text of an annotation. 0 and any wrong text forbid all deletions. */
export function brakeAllows({ declared, withdrawn, recent }: BrakeCounts, percent: string = '50'): boolean {
  const share = /^\d+$/.test(percent) ? Number(percent) : 0;
  const deleted = withdrawn + recent;
  // One is always allowed. Otherwise the last environment could never be deleted.
  return share > 0 && (deleted <= 1 || deleted * 100 <= (declared + recent) * share);
}

const minuteMs = 60_000;
const windowMinutes = 60;

/** The deletions within the last hour in a ledger, which has the form `MINUTE:COUNT,…`. */
export function recentDeletions(ledger: string, nowMs: number): number {
  return [...countsByMinute(ledger, nowMs).values()].reduce((sum, count) => sum + count, 0);
}

export function withDeletions(ledger: string, count: number, nowMs: number): string {
  const counts = countsByMinute(ledger, nowMs);
  const minute = Math.ceil(nowMs / minuteMs);
  counts.set(minute, (counts.get(minute) ?? 0) + count);
  return [...counts].map((entry) => entry.join(':')).join(',');
}

function countsByMinute(ledger: string, nowMs: number): Map<number, number> {
  const entries = [...ledger.matchAll(/(\d{1,10}):(\d{1,10})/g)].map(
    ([, minute, count]) => [Number(minute), Number(count)] as const,
  );
  return new Map(entries.filter(([minute]) => minute > nowMs / minuteMs - windowMinutes));
}
