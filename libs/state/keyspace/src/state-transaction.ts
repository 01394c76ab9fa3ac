import { assert, ByteWriter } from '@env-cli/support';

import { CachedTable } from './cached-table.ts';
import { changesPerRevisionMax, rowsOfChange } from './change-log.ts';
import { sweepChanges } from './compaction.ts';
import type { DraftBuffers } from './draft-buffers.ts';
import { EnvironmentDraft, type NetChange, type WriteStamp } from './environment-draft.ts';
import { EnvironmentRows } from './environment-rows.ts';
import { HashedTables } from './hashed-tables.ts';
import { metaKeys, readClusterIdentity, readHashes, writeHashes } from './meta.ts';
import type { PropertySection } from './property-section.ts';
import { encodeProgress, type StateProgress, sizeUnknown } from './state-progress.ts';
import { finish as finishHash, hashRow } from './row-hash.ts';
import { type SessionCache, Sessions } from './sessions.ts';
import type { Revision } from './revision.ts';
import { changeKey } from './row-keys.ts';
import { countSize, sizeOfRow } from './state-size.ts';
import type { ReadTables, Tables } from './tables.ts';

const { imul } = Math;

type MetaRow = Exclude<keyof typeof metaKeys, 'progress' | 'hashes'>;

/**
 * The tables during a transaction of the apply loop. Rows are cached and written at the end. The written rows depend only on the
 * entries, not on their grouping into transactions.
 */
export class StateTransaction {
  readonly progress: StateProgress;
  readonly environments: EnvironmentRows;
  readonly sessions: Sessions;
  readonly mirrors: CachedTable;
  readonly outbox: CachedTable;
  readonly deliveries: CachedTable;
  readonly access: CachedTable;
  readonly conflicts: CachedTable;
  readonly shared: CachedTable;
  readonly links: CachedTable;
  readonly policies: CachedTable;
  readonly requests: CachedTable;
  /** The clock of the leader for the present entry. Unlike `peopleTimeMs`, it returns from a jump. */
  entryStampMs = 0;
  /** True if the transaction changed the rows `members` or `cluster`. */
  clusterChanged = false;
  readonly #accessVersionBefore: number;
  readonly #tables: Tables;
  readonly #hashed: HashedTables;
  readonly #buffers: DraftBuffers;
  /** The cluster has at least this feature level. */
  #knownLevel = 0;

  /**
   * `progress` must be the result of `readProgress` for these tables. `sessionCache` holds sessions from earlier transactions; no
   * other writer may have changed the tables since. No other transaction may use `buffers` until this one is finished.
   */
  constructor(tables: Tables, progress: StateProgress, sessionCache: SessionCache, buffers: DraftBuffers) {
    this.#buffers = buffers;
    buffers.beginTransaction();
    this.#tables = tables;
    this.progress = progress;
    this.#accessVersionBefore = progress.accessVersion;
    if (progress.stateBytes === sizeUnknown) progress.stateBytes = countSize(tables);
    this.#hashed = new HashedTables(tables, readHashes(tables));
    this.environments = new EnvironmentRows(this.#hashed, progress);
    this.mirrors = new CachedTable(this.#hashed, 'mirrors', progress);
    this.outbox = new CachedTable(this.#hashed, 'outbox', progress);
    this.deliveries = new CachedTable(this.#hashed, 'deliveries', progress);
    this.access = new CachedTable(this.#hashed, 'access', progress);
    this.conflicts = new CachedTable(this.#hashed, 'conflicts', progress);
    this.shared = new CachedTable(this.#hashed, 'shared', progress);
    this.links = new CachedTable(this.#hashed, 'links', progress);
    this.policies = new CachedTable(this.#hashed, 'policies', progress);
    this.requests = new CachedTable(this.#hashed, 'requests', progress);
    this.sessions = new Sessions(this.#hashed, this.progress, sessionCache);
  }

  /** Whether the transaction changed the access rules. */
  get accessChanged(): boolean {
    return this.progress.accessVersion !== this.#accessVersionBefore;
  }

  /** The tables, for range reads. Flush the caches first. */
  get tables(): ReadTables {
    return this.#hashed;
  }

  /** Begins a write. The drafts of the previous one are no longer valid. */
  beginWrite(): void {
    this.#buffers.beginWrite();
  }

  /** Begins the changes of the present write to an environment. */
  draft(namespace: string, name: string, stamp: WriteStamp): EnvironmentDraft {
    return new EnvironmentDraft(namespace, name, this.environments.get(namespace, name), stamp, this.#buffers);
  }

  /** Assigns the next revision to the changes of one write. */
  commit(changes: readonly NetChange[]): void {
    assert(
      changes.length > 0 && changes.length <= changesPerRevisionMax,
      'a revision changes at least one environment and at most the maximum',
    );
    const revision = (this.progress.revision + 1) as Revision;
    for (let ordinal = 0; ordinal < changes.length; ordinal++) {
      const net = changes[ordinal]!;
      assert(net.stamp.revision === revision, 'a change contains the revision of its write');
      assert(this.#canStore(net.propertiesAfter), 'properties are written only at their feature level');
      const { environment, change } = rowsOfChange(this.#buffers.rows, net, { revision, ordinal });
      const key = changeKey(revision, ordinal);
      this.#hashed.put('changes', key, change, undefined);
      this.progress.stateBytes += sizeOfRow('changes', key, change);
      this.environments.put(environment);
    }
    this.progress.revision = revision;
  }

  /** Deletes at most `rowsMax` rows below the compaction floor. Returns their number. */
  sweepChanges(rowsMax: number): number {
    return sweepChanges(this.#hashed, this.environments, this.progress, rowsMax);
  }

  /** Writes a row of `meta` and adds it to the hash chain. */
  putMeta(row: MetaRow, value: Uint8Array): void {
    this.clusterChanged ||= row === 'members' || row === 'cluster';
    this.#tables.put('meta', metaKeys[row], value);
    const { low, high } = hashRow(metaKeys[row], value);
    this.#link(low);
    this.#link(high);
  }

  /**
   * Marks an entry as applied and adds it to the hash chain. The index is an argument and not shared state, so that it cannot be
   * stored without the changes of the entry (bug 24 in docs/internals/raft.md).
   */
  endEntry(index: number, term: number): void {
    const { progress } = this;
    assert(index === progress.appliedIndex + 1, 'entries are applied in order');
    progress.appliedIndex = index;
    progress.appliedTerm = term;
    const { hashes } = this.#hashed;
    const { revision, floor, peopleTimeMs, clusterTimeMs, stateBytes } = progress;
    for (const integer of [index, term, revision, floor, peopleTimeMs, clusterTimeMs, stateBytes]) {
      this.#link(integer | 0);
      this.#link(Math.floor(integer / 0x1_0000_0000));
    }
    if (progress.accessVersion > 0) {
      this.#link(progress.accessVersion | 0);
      this.#link(progress.accessFloor | 0);
    }
    this.#link(hashes.low('changes'));
    this.#link(hashes.high('changes'));
  }

  /** Writes all cached rows, so that range reads and hashes are correct. */
  flush(): void {
    this.environments.flush();
    this.mirrors.flush();
    this.outbox.flush();
    this.deliveries.flush();
    this.access.flush();
    this.conflicts.flush();
    this.shared.flush();
    this.links.flush();
    this.policies.flush();
    this.requests.flush();
    this.sessions.flush();
  }

  /** The current hashes: 8 bytes per table, then 8 bytes of the hash chain. */
  hashes(): Uint8Array {
    this.flush();
    const writer = new ByteWriter(64);
    this.#hashed.hashes.encode(writer);
    return writer
      .u32(this.progress.chainLow >>> 0)
      .u32(this.progress.chainHigh >>> 0)
      .take();
  }

  /** Writes everything at the end of the transaction. */
  finish(): void {
    this.flush();
    this.#tables.put('meta', metaKeys.progress, encodeProgress(this.#buffers.parts, this.progress));
    writeHashes(this.#tables, this.#hashed.hashes);
  }

  /** A member that does not know a property cannot read the row. The level of the command must have prevented this. */
  #canStore(properties: PropertySection): boolean {
    if (properties.isEmpty || properties.level <= this.#knownLevel) return true;
    this.#knownLevel = readClusterIdentity(this.#tables)?.featureLevel ?? 0;
    return properties.level <= this.#knownLevel;
  }

  #link(word: number): void {
    const { progress } = this;
    const low = imul(progress.chainLow ^ word, 0xcc9e2d51);
    progress.chainLow = (low << 15) | (low >>> 17);
    progress.chainHigh = finishHash((progress.chainHigh + progress.chainLow) | 0);
  }
}
