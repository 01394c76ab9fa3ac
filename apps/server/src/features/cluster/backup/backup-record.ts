import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { comparePositions, highestMarked, type StoredBackup } from '@env-cli/provider-registry';
import { isMissing, replaceFileAsync, seal, unseal } from '@env-cli/store-lmdb';
import { MalformedBytes } from '@env-cli/support';

import { StartRefused } from '../../../base/options/exit-codes.ts';

/** The last backup that a member has begun to store. */
interface Begun {
  readonly index: number;
  /**
   * The latest time in the name of such a backup. Two copies of a data directory can reach the same index with different changes, but not the
   * same time. It is 0 if other members store backups too.
   */
  readonly takenAtMs: number;
}

/** What a member has written to one place. */
interface PlaceRecord extends Begun {
  /** The name of the last backup that it has stored. Empty if there is none, or if its loss is reported. */
  readonly stored: string;
  /**
   * One for each time that the place has lost its backups. The member has stored none between this backup and this time. If the disk returns with
   * such a backup, the data directory was an old copy.
   */
  readonly gaps: readonly (Begun & { readonly untilMs: number })[];
}

const fileName = 'stored-backups';
const kind = { magic: 'envcliBK', format: 1 };

/**
 * The file in the data directory that says which backups this member has written. An old copy of the directory has an old record, so
 * the later backups are not its own, however far its log grows while the place is unreachable.
 */
export class BackupRecord {
  readonly #path: string;
  #rank: number;
  readonly #places: Map<string, PlaceRecord>;
  #saved: Promise<void> = Promise.resolve();

  /** `locations` are the places of the options. Throws {@link StartRefused}. */
  constructor(dataDir: string, locations: readonly string[]) {
    this.#path = join(dataDir, fileName);
    const { rank, places } = readRecord(this.#path);
    this.#rank = rank;
    // The backups may have moved to a new place.
    const highest = (key: keyof Begun): number => Math.max(0, ...Array.from(places.values(), (place) => place[key]));
    const moved = { index: highest('index'), takenAtMs: highest('takenAtMs'), stored: '', gaps: [] };
    this.#places = new Map(locations.map((location) => [location, places.get(location) ?? moved]));
  }

  /** The rank of this member's history. It is the epoch, unless a standalone restore or an administrator has set it. */
  rankAt(epoch: number): number {
    return this.#rank || epoch;
  }

  at(location: string): PlaceRecord {
    return this.#places.get(location)!;
  }

  /** The newest state in a list that this member's history, which has this epoch, neither contains nor supersedes. */
  newerIn(location: string, backups: readonly StoredBackup[], epoch: number): ReturnType<typeof highestMarked<StoredBackup>> {
    const [place, rank] = [this.at(location), this.rankAt(epoch)];
    return highestMarked(
      backups.filter(({ mark, takenAtMs }) => {
        if (mark === null) return false;
        const begun = place.gaps.find(({ untilMs }) => takenAtMs < untilMs) ?? place;
        const isLater = mark.rank === rank && begun.takenAtMs > 0 && takenAtMs > begun.takenAtMs;
        return isLater || comparePositions(mark, { rank, index: begun.index }) > 0;
      }),
    );
  }

  /** Durable when it resolves. */
  update(location: string, change: Partial<PlaceRecord>): Promise<void> {
    this.#places.set(location, { ...this.at(location), ...change });
    return this.#save();
  }

  /** Durable when it resolves. */
  raiseRank(rank: number): Promise<void> {
    this.#rank = Math.max(this.#rank, rank);
    return this.#save();
  }

  #save(): Promise<void> {
    const save = (): Promise<void> =>
      replaceFileAsync(
        this.#path,
        seal(kind, (writer) => {
          writer.u64(this.#rank).varint(this.#places.size);
          for (const [location, { index, takenAtMs, stored, gaps }] of this.#places) {
            writer.text(location).u64(index).u64(takenAtMs).text(stored).varint(gaps.length);
            for (const gap of gaps) writer.u64(gap.index).u64(gap.takenAtMs).u64(gap.untilMs);
          }
        }),
      );
    return (this.#saved = this.#saved.then(save, save));
  }
}

function readRecord(path: string): { readonly rank: number; readonly places: ReadonlyMap<string, PlaceRecord> } {
  try {
    return unseal(kind, readFileSync(path), (reader) => ({
      rank: reader.u64(),
      places: new Map(
        Array.from({ length: reader.varint() }, () => [
          reader.text(),
          {
            index: reader.u64(),
            takenAtMs: reader.u64(),
            stored: reader.text(),
            gaps: Array.from({ length: reader.varint() }, () => ({
              index: reader.u64(),
              takenAtMs: reader.u64(),
              untilMs: reader.u64(),
            })),
          },
        ]),
      ),
    }));
  } catch (error) {
    if (isMissing(error)) return { rank: 0, places: new Map() };
    const cause = error instanceof MalformedBytes ? error.message : (error as NodeJS.ErrnoException).code;
    throw new StartRefused(
      'data',
      `${path} cannot be read (${cause}). Check the disk. If the file is damaged, delete it. The next start then takes the backups for newer, and prints how to continue`,
    );
  }
}
