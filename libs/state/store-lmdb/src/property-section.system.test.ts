import { expect, test } from '@jest/globals';
import {
  DraftBuffers,
  encodeClusterIdentity,
  environmentKeyBytes,
  PropertySection,
  readChange,
  readLive,
  readProgress,
  type ReadTables,
  type Revision,
  StateTransaction,
  type Tables,
} from '@env-cli/keyspace';
import { checkBackup, type SnapshotHeader, type StorePosition } from '@env-cli/snapshot-file';

import { installSnapshot } from './install-snapshot.ts';
import { newSpoolPath, spool } from './spool.ts';
import type { Store } from './store.ts';
import { openTestState, owner } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

const key = environmentKeyBytes('default', 'a');
const revision = 1 as Revision;
const origin = Uint8Array.of(0xa1, 0xa2);
const backup = { takenAtMs: 1, memberId: 1, version: '9.0.0' };

function readPosition(tables: ReadTables): StorePosition {
  const progress = readProgress(tables);
  const { appliedIndex, appliedTerm } = progress;
  return { appliedIndex, appliedTerm, revision: progress.revision, stateHashes: new Uint8Array() };
}

function createEnvironment(tables: Tables): void {
  const transaction = new StateTransaction(tables, readProgress(tables), new Map(), new DraftBuffers());
  const identity = { clusterId: owner.clusterId, epoch: 1, featureLevel: 4, hashKey: new Uint8Array(32) };
  transaction.putMeta('cluster', encodeClusterIdentity(identity));
  const draft = transaction.draft('default', 'a', { revision, timeMs: 1, principal: 'alice', reason: new Uint8Array(0) });
  draft.create();
  draft.properties = PropertySection.none.with('origin', origin);
  transaction.commit([draft.net()!]);
  transaction.endEntry(1, 1);
  transaction.finish();
}

/** Runs `work` with a store that has the environment in its write buffer. */
async function withStore(work: (store: Store) => Promise<void>): Promise<void> {
  const store = await openTestState(temporaryDirectory(), { readPosition });
  try {
    store.transact(createEnvironment);
    await work(store);
  } finally {
    await store.abandon();
  }
}

async function fileOf(store: Store, mark: SnapshotHeader['backup']): Promise<string> {
  const path = newSpoolPath(temporaryDirectory());
  const pin = store.pin();
  try {
    await spool(path, pin.tables, { clusterId: owner.clusterId, position: readPosition(pin.tables), backup: mark });
  } finally {
    pin.release();
  }
  return path;
}

test('the properties of an environment and of its change pass through the write buffer and a snapshot', async () => {
  const directory = temporaryDirectory();
  await (await openTestState(directory, { readPosition })).abandon();
  await withStore(async (store) => {
    await installSnapshot(directory, await fileOf(store, null), { owner, readPosition });
  });
  const copy = await openTestState(directory, { readPosition });
  const sections = copy.transact((tables) => [
    readLive('default', 'a', tables.get('environments', key)!)!.properties,
    readChange(tables, { revision, ordinal: 0 })!.propertiesAfter,
  ]);
  await copy.abandon();
  expect(sections.map((section) => [...section.get('origin')!])).toEqual([[...origin], [...origin]]);
});

test('a backup with properties is intact, and one with a section of a later version is refused', async () => {
  await withStore(async (store) => {
    await expect(checkBackup(await fileOf(store, backup))).resolves.toMatchObject({ environments: 1, featureLevel: 4 });
    store.transact((tables) => {
      const row = tables.get('environments', key)!;
      // The version is followed by the code and the length of the property.
      tables.put('environments', key, row.with(Buffer.from(row).indexOf(origin) - 3, 2));
    });
    await expect(checkBackup(await fileOf(store, backup))).rejects.toThrow('unknown version');
  });
});
