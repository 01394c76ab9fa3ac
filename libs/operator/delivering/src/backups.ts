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

const clockSkewMsMax = 300_000;

/** Unchanged content is never copied again, so time alone replaces no backup. */
export function planBackup(policy: BackupPolicy, backups: readonly Backup[], hash: string, nowMs: number): BackupPlan {
  const all = backups.filter(({ slot }) => slot <= policy.keepCount).toSorted((a, b) => a.atMs - b.atMs);
  // A backup from a clock that was ahead counts as the oldest one, so that it does not delay the next ones.
  const past = all.filter(({ atMs }) => atMs <= nowMs + clockSkewMsMax);
  const kept = [...all.slice(past.length), ...past];
  const newest = past.at(-1);
  const current = [newest, all.at(-1)].find((backup) => backup?.hash === hash);
  if (current) return { kind: 'current', slot: current.slot };
  if (newest && nowMs < newest.atMs + policy.intervalMs) return { kind: 'wait', untilMs: newest.atMs + policy.intervalMs };
  const slots = Array.from({ length: policy.keepCount }, (_, at) => at + 1);
  return { kind: 'write', slot: slots.find((slot) => !kept.some((backup) => backup.slot === slot)) ?? kept[0]!.slot };
}
