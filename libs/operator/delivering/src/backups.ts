/** `spec.backupPolicy` with its defaults. */
interface BackupPolicy {
  readonly intervalMs: number;
  readonly keepCount: number;
}

/** A copy of the delivered content. */
export interface Backup {
  /** From 1. */
  readonly slot: number;
  readonly hash: string;
  readonly atMs: number;
}

type BackupPlan =
  { readonly kind: 'current' | 'write'; readonly slot: number } | { readonly kind: 'wait'; readonly untilMs: number };

/** Unchanged content is never copied again, so time alone replaces no backup. */
export function planBackup(policy: BackupPolicy, backups: readonly Backup[], hash: string, nowMs: number): BackupPlan {
  const kept = backups.filter(({ slot }) => slot <= policy.keepCount).toSorted((a, b) => a.atMs - b.atMs);
  const newest = kept.at(-1);
  if (newest?.hash === hash) return { kind: 'current', slot: newest.slot };
  if (newest && nowMs < newest.atMs + policy.intervalMs) return { kind: 'wait', untilMs: newest.atMs + policy.intervalMs };
  const slots = Array.from({ length: policy.keepCount }, (_, at) => at + 1);
  return { kind: 'write', slot: slots.find((slot) => !kept.some((backup) => backup.slot === slot)) ?? kept[0]!.slot };
}
