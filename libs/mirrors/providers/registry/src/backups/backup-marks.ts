/**
 * A small file `.BACKUP.eEPOCH-rRANK-iINDEX-mMEMBER-kKEY` beside each backup has facts about it. They are in its name, because members have no
 * right to read objects. They are not in the name of the backup, because scripts know that form.
 */
import type { NamedBackup } from './backup-name.ts';

/** Orders the states of one cluster. Revisions cannot: a removal raises none, and the restore of an earlier backup lowers them. */
interface HistoryPosition {
  /** Orders histories. Like an epoch, it grows with the time of the last restore, or of the last command to overrule. */
  readonly rank: number;
  /** The last log index in the state. */
  readonly index: number;
}

export interface HistoryMark extends HistoryPosition {
  readonly epoch: number;
  /** The member that has stored the backup. */
  readonly memberId: number;
  /** Hexadecimal digits that change with the master key. Empty if the cluster does not encrypt. */
  readonly keyTag: string;
}

export interface MarkedBackup extends NamedBackup {
  /** Null if a version before 0.9.0 wrote the backup, or if it was copied without its mark. */
  readonly mark: HistoryMark | null;
}

const pattern = /^\.(.+\.backup)\.e(\d{1,16})-r(\d{1,16})-i(\d{1,16})-m(\d{1,10})-k([0-9a-f]*)$/;

export function markName(backup: string, { epoch, rank, index, memberId, keyTag }: HistoryMark): string {
  return `.${backup}.e${epoch}-r${rank}-i${index}-m${memberId}-k${keyTag}`;
}

/** The name of the backup that a file belongs to. Versions before 0.9.0 wrote marks of the form `.BACKUP.key-TAG`. */
export function backupOfMark(name: string): string | undefined {
  return (pattern.exec(name) ?? /^\.(.+\.backup)\.key-[0-9a-f]+$/.exec(name))?.[1];
}

/** The marks in a list of file names, by the names of their backups. */
export function marksIn(names: readonly string[]): Map<string, HistoryMark> {
  const marks = names.flatMap((name): [string, HistoryMark][] => {
    const [, backup, epoch, rank, index, memberId, keyTag = ''] = pattern.exec(name) ?? [];
    return backup === undefined
      ? []
      : [[backup, { epoch: Number(epoch), rank: Number(rank), index: Number(index), memberId: Number(memberId), keyTag }]];
  });
  // A failed upload and its repetition can have the same name. The later mark counts.
  return new Map(marks.toSorted(([, a], [, b]) => comparePositions(a, b)));
}

/** Positive if `a` is the newer state. */
export function comparePositions(a: HistoryPosition, b: HistoryPosition): number {
  return a.rank - b.rank || a.index - b.index;
}

/** The backup with the highest position among those that have a mark. */
export function highestMarked<Backup extends MarkedBackup>(
  backups: readonly Backup[],
): (Backup & { readonly mark: HistoryMark }) | undefined {
  return backups
    .filter((backup): backup is Backup & { readonly mark: HistoryMark } => backup.mark !== null)
    .toSorted((a, b) => comparePositions(b.mark, a.mark) || b.takenAtMs - a.takenAtMs)[0];
}

/** The backup of one cluster with the newest state. A backup without a mark must be later, and have no lower revision. */
export function newestState<Backup extends MarkedBackup>(backups: readonly Backup[]): Backup | undefined {
  const marked = highestMarked(backups);
  const [unmarked] = backups
    .filter(({ mark }) => mark === null)
    .filter(({ takenAtMs, revision }) => marked === undefined || (takenAtMs > marked.takenAtMs && revision >= marked.revision))
    .toSorted((a, b) => b.takenAtMs - a.takenAtMs);
  return unmarked ?? marked;
}
