/** A backup file and the data in its name. */
export interface NamedBackup {
  readonly name: string;
  /** The first digits of the cluster id. */
  readonly cluster: string;
  readonly revision: number;
  /** Time of the backup in milliseconds since 1970, with a resolution of one second. */
  readonly takenAtMs: number;
}

/** Number of digits of the cluster id in a name. It distinguishes the backups of several clusters in one folder. */
const clusterDigits = 8;

/** The start of the names of all backups of a cluster. An empty id stands for all clusters. */
export function nameStartOf(clusterId: string): string {
  return `env-cli-${clusterId.slice(0, clusterDigits)}`;
}

/** Returns a file name such as `env-cli-3f9a01bc-20261126T153012Z-r0000000000004711.backup`. Names sort by time. */
export function backupName(clusterId: string, takenAtMs: number, revision: number): string {
  const time = new Date(takenAtMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return `${nameStartOf(clusterId)}-${time}-r${String(revision).padStart(16, '0')}.backup`;
}

const pattern = /^env-cli-([0-9a-f]{8})-(\d{4})(\d{2})(\d{2})T(\d{2})(\d{2})(\d{2})Z-r(\d{16})\.backup$/;

/** Returns the backups of a cluster in a list of file names, newest first. */
export function backupsIn(names: readonly string[], clusterId: string): NamedBackup[] {
  return names
    .flatMap((name) => {
      const [, cluster, year, month, day, hour, minute, second, revision] = pattern.exec(name) ?? [];
      if (cluster === undefined || !name.startsWith(nameStartOf(clusterId))) return [];
      const takenAtMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
      return Number.isNaN(takenAtMs) ? [] : [{ name, cluster, revision: Number(revision), takenAtMs }];
    })
    .toSorted((a, b) => b.takenAtMs - a.takenAtMs || b.revision - a.revision);
}

const clockSkewMsMax = 300_000;

/** Whether the clock of the writer was wrong, or that of the reader is. The order of such a backup is unknown. */
export function isFromFuture({ takenAtMs }: NamedBackup, nowMs: number): boolean {
  return takenAtMs > nowMs + clockSkewMsMax;
}
