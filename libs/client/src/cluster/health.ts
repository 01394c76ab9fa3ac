import { durationMs, timestampDate } from '@bufbuild/protobuf/wkt';
import type { MemberHealth as WireHealth } from '@env-cli/wire';

/** What a member knows about its machine, its files and its backups. */
export interface MemberHealth {
  /** The clock of the member. */
  readonly time: Date;
  /** The disk of the data directory. Null if the member cannot measure it. */
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number } | null;
  /** The earliest end for each use: `member`, `ca`, `client-ca`, `region` or `region-ca`. */
  readonly certificates: readonly { readonly use: string; readonly endTime: Date }[];
  /** The schedules. Only the leader reports `newestTime`, and the `problem` of a failed last attempt. */
  readonly backups: readonly {
    readonly destination: string;
    readonly intervalMs: number;
    readonly newestTime: Date | null;
    readonly problem: string;
  }[];
  /** Why the member could not get the master key at its next start. Empty if it knows no reason. */
  readonly masterKeyProblem: string;
  /** Whether the member delivers to no mirror while it is the leader. */
  readonly mirrorsDisabled: boolean;
  /** Certificates that end within 30 days, and backups that fail or are overdue. */
  readonly warnings: readonly { readonly kind: string; readonly description: string; readonly command: string }[];
}

export function healthOf(health: WireHealth): MemberHealth {
  return {
    time: timestampDate(health.time!),
    disk: health.diskBytes === 0n ? null : { freeBytes: Number(health.diskFreeBytes), totalBytes: Number(health.diskBytes) },
    certificates: health.certificates.map(({ use, endTime }) => ({ use, endTime: timestampDate(endTime!) })),
    backups: health.backups.map(({ destination, interval, newestTime, problem }) => ({
      destination,
      intervalMs: durationMs(interval!),
      newestTime: newestTime === undefined ? null : timestampDate(newestTime),
      problem,
    })),
    masterKeyProblem: health.masterKeyProblem,
    mirrorsDisabled: health.mirrorsDisabled,
    warnings: health.warnings.map(({ kind, description, command }) => ({ kind, description, command })),
  };
}
