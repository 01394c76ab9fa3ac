import { rmSync } from 'node:fs';
import { describePosition, samePosition, SnapshotDamaged, SnapshotReader, type StorePosition } from '@env-cli/snapshot-file';
import { equalBytes } from '@env-cli/support';

import { DataDirectoryRefused } from './data-directory-refused.ts';
import { type BuildOptions, buildState, switchState } from './state-directory.ts';

/**
 * Replaces the state with a snapshot. Verifies all blocks, builds a new state with a checkpoint beside the old one, makes it
 * durable, and then updates `CURRENT`. After a crash either the old or the new state is valid.
 *
 * Afterwards the caller must reset its log to begin after the position, close the old store and its readers, and call
 * `openState`, which deletes the old state. Throws {@link DataDirectoryRefused} (`snapshot-damaged`, `other-cluster`); the old
 * state then remains valid.
 */
export async function installSnapshot(
  dataDirectory: string,
  snapshotPath: string,
  options: BuildOptions,
): Promise<StorePosition> {
  const source = await rethrowDamage(snapshotPath, () => SnapshotReader.open(snapshotPath));
  try {
    const { header } = source;
    if (header.backup !== null) throw damaged(snapshotPath, 'it is a backup');
    if (!equalBytes(header.clusterId, options.owner.clusterId)) {
      const next = 'Fetch a snapshot from a member of this cluster.';
      throw new DataDirectoryRefused('other-cluster', snapshotPath, 'the snapshot belongs to another cluster', next);
    }
    const built = await buildState(dataDirectory, options, (transact) =>
      rethrowDamage(snapshotPath, async () => {
        for await (const rows of source.blocks()) {
          transact((tables) => {
            for (const { table, key, value } of rows) tables.append(table, key, value);
          });
        }
      }),
    );
    if (!samePosition(built.position, header.position)) {
      rmSync(built.path, { recursive: true, force: true });
      const what = `its rows are at ${describePosition(built.position)}, but its header names ${describePosition(header.position)}`;
      throw damaged(snapshotPath, what);
    }
    switchState(built.path);
    return built.position;
  } finally {
    await source.close();
  }
}

async function rethrowDamage<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof SnapshotDamaged ? damaged(path, error.message, error) : error;
  }
}

function damaged(path: string, what: string, cause?: unknown): DataDirectoryRefused {
  return new DataDirectoryRefused(
    'snapshot-damaged',
    path,
    what,
    'The file is discarded, and a member of the cluster sends another one.',
    cause,
  );
}
