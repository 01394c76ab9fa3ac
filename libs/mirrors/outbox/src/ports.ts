import type { Revision } from '@env-cli/keyspace';
import type {
  CustodyChange,
  DeliveryStatus,
  MirrorDefinition,
  NameRange,
  ProtectedScope,
  RestoreFacts,
  Stamp,
  StoredBinding,
  VariableRefusal,
} from '@env-cli/mirroring';

import type { ImportedVariable, OtherDelivery, PlainVariable } from './provider.ts';

/**
 * The replicated state for the outbox worker. Each read uses one snapshot of the leader that contains everything committed before
 * the call (freshness `strong`). If a call rejects, the worker repeats it later.
 */
export interface OutboxSource {
  /**
   * All mirrors of all namespaces, including paused and deleted ones, but not those that follow a home in another region. If the
   * caller expects `none`, an empty result may lack changes that it has not been notified of yet.
   */
  mirrors(expected?: 'none'): Promise<readonly MirrorRecord[]>;
  /**
   * At most `limit` outbox rows of a mirror, sorted by environment. Starts after the environment `after`; null: from the first
   * row.
   */
  due(mirror: number, after: string | null, limit: number): Promise<readonly DueRow[]>;
  /** Delivery rows of a mirror, as `due`. */
  held(mirror: number, after: string | null, limit: number): Promise<readonly HeldRow[]>;
  /**
   * Everything about environments of a mirror, from one snapshot and in their order. Can return fewer than requested if the read
   * takes long, but at least one.
   */
  snapshots(mirror: number, environments: readonly string[]): Promise<readonly DeliverySnapshot[]>;
  /** Those of these stamps of the cluster whose objects a mirror must not compare or change, because its owner may not reveal them. */
  withheld(mirror: number, stamps: readonly Stamp[]): Promise<readonly Stamp[]>;
  /** The selected variables of an environment at an earlier revision. Null: the history does not contain them. */
  earlier(mirror: number, environment: string, revision: number): Promise<readonly PlainVariable[] | null>;
  /**
   * The names of all selected variables that an environment has had since its last complete delivery, or else since the creation of the mirror,
   * as far as the history has them. Null: it has no state of the environment.
   * With `leadingTo`, only the states between the last restore, fill or move and this revision count. A client has then removed each
   * name that the revision lacks.
   */
  recentNames(mirror: number, environment: string, leadingTo?: number): Promise<readonly string[] | null>;
  /** What the last complete delivery and a later failed one have written, in this order, as far as the history has it. */
  reported(mirror: number, environment: string): Promise<readonly ReportedContent[]>;
  /** The time of the last complete delivery of an environment, in milliseconds since 1970. Null: there was none. */
  deliveredMs(mirror: number, environment: string): Promise<number | null>;
  /** Whether another mirror of the same namespace has delivered the newest revision of an environment. */
  deliveryOf(mirror: number, otherName: string, environment: string): Promise<OtherDelivery>;
  /** The environments in a range that a mirror selects, or has not withdrawn yet. It is complete unless there are more than about `limit`. */
  namesIn(
    mirror: number,
    range: NameRange,
    limit: number,
  ): Promise<{ readonly names: readonly string[]; readonly isComplete: boolean }>;
}

export interface ReportedContent {
  readonly variables: readonly PlainVariable[];
  /** Null for the complete delivery. */
  readonly failure: DeliveryStatus | null;
}

/** A mirror in the replicated state. */
export interface MirrorRecord {
  /** The ID in the keys of the mirror's rows. It is never reused. */
  readonly id: number;
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  /** The mirror has existed since this time at least, in milliseconds since 1970. Absent: unknown. */
  readonly sinceMs?: number;
  /** Whether an operator deleted the mirror. It selects nothing, and the delete brake does not apply. */
  readonly deleting: boolean;
  /** A sentence about the right that the owner of the mirror lacks. While it is present, the mirror delivers nothing. */
  readonly missingRight?: string;
  /** Only for a mirror that follows the home: the id of the federation and the epoch of the home, for its stamps. */
  readonly home?: { readonly clusterId: string; readonly epoch: number };
  /** Set if an operator took the target back. Stamps have this epoch, unless that of the cluster is higher. */
  readonly takenEpoch?: number;
  /** Set between a restore of the cluster and its first write. */
  readonly isRestored?: true;
}

/** The pending work for an environment. */
export interface DueRow {
  readonly environment: string;
  readonly kind: 'deliver' | 'withdraw';
  readonly revision: number;
  /** The log index of the entry that wrote the row. The report of the delivery contains it. */
  readonly enqueuedIndex: number;
}

/** The last report about an environment. */
export interface HeldRow {
  readonly environment: string;
  /** The revision at the target, or the revision that could not be delivered if `failed` is true. */
  readonly revision: number;
  /** Whether the environment is a dead letter. */
  readonly failed: boolean;
}

/** One environment of a mirror in one snapshot. */
export interface DeliverySnapshot {
  /** The newest revision in the snapshot. */
  readonly revision: number;
  /** Null: nothing is pending. */
  readonly due: DueRow | null;
  /** Null: nothing was reported yet, or the environment was withdrawn. */
  readonly held: HeldRow | null;
  /** Set if the mirror has completed a delivery of the environment, and has not withdrawn it since. Never set for a placed one. */
  readonly hasDelivered?: boolean;
  /** Null: this region, or the owner of the mirror, must not change the keys of the environment. */
  readonly content: EnvironmentContent | null;
  /** Set if the target can still hold values of an earlier home. They are not drift, even below the stamp of an interrupted write. */
  readonly isInherited?: boolean;
  /** Set if the target can have values that a restore has lost. */
  readonly restore?: RestoreFacts;
  /** Set if objects at the target would be abandoned, and the cluster does not know of any. */
  readonly isUnrecorded?: boolean;
  /** The environment that the place of the mirror is kept for. Null: there is none. Absent: the feature level is too low to store one. */
  readonly binding?: StoredBinding | null;
  /** The definition in this snapshot. A worker with another one is about to be replaced, and must not deliver. */
  readonly definition?: MirrorDefinition;
  /** The protections of all namespaces. Absent: there are none. */
  readonly protections?: readonly ProtectedScope[];
}

/** The content of an environment for a mirror. An error while reading it is `failed`, never `absent`. */
export type EnvironmentContent =
  | {
      readonly kind: 'present';
      /** The variables that the mirror delivers. */
      readonly variables: readonly PlainVariable[];
      /** The names of the others. Absent: there are none. */
      readonly unselected?: readonly string[];
      /** The result of `newSecretsOf`, for a mirror of plain variables. */
      readonly newSecrets?: readonly string[];
      /** The revision that last changed the environment. */
      readonly modifyRevision: number;
      /** The revisions of the last few states before this one. Only a new home with the drift policy `report` needs them. */
      readonly earlierRevisions?: readonly number[];
      /** The result of `deliveredVariablesOf`. */
      readonly delivered?: ReadonlySet<string>;
      /** The other environments whose secrets it contains, for the audit log. */
      readonly secretOrigins?: readonly string[];
    }
  /**
   * The environment does not exist, the mirror does not select it, or the mirror is being deleted. `isDeleted`: the mirror would select
   * it, but a client has deleted it. `isProtected`: it exists, and has a protection.
   */
  | { readonly kind: 'absent'; readonly isDeleted?: boolean; readonly isProtected?: boolean }
  /** The environment could not be read or decrypted. `refusals` names the variables that cause this, without values. */
  | { readonly kind: 'failed'; readonly problem: string; readonly refusals: readonly VariableRefusal[] };

/** The result of a delivery. It becomes the command `delivered`, `withdrawn` or `delivery-failed`. */
export interface DeliveryReport {
  readonly kind: 'delivered' | 'withdrawn' | 'failed';
  readonly mirror: number;
  readonly environment: string;
  /** The revision of the outbox row, or of the delivery row if there was no outbox row. */
  readonly revision: Revision;
  /** `enqueuedIndex` of the outbox row; 0 if there was none. The report does not remove a row that was written again. */
  readonly enqueuedIndex: number;
  /** The keyed hash of the content at the target, at most 64 bytes. Empty unless `kind` is `delivered`. */
  readonly contentHash: Uint8Array;
  /** The version that the store assigned, if the environment is one key; otherwise empty. At most 1,024 bytes in UTF-8. */
  readonly remoteVersion: string;
  /** The reason of a failure, or the variables that the policy skips. `encodeStatus(status)` is the `detail` of the command. */
  readonly status: DeliveryStatus;
}

/** Proposes the reports of the worker. */
export interface ReportSink {
  /**
   * Proposes at most `reportsPerProposal` reports, and resolves when they are applied. If it rejects, the outbox rows stay, and
   * the next attempt finds the target up to date. The state machine ignores reports of earlier terms.
   */
  propose(term: number, reports: readonly DeliveryReport[]): Promise<void>;
  /** Records a change of the custody of a mirror, such as a fence or a binding. Resolves with false if that is not possible now. */
  record(mirror: MirrorRecord, change: CustodyChange): Promise<boolean>;
}

/** Changes that another program made at a target, for a write to the environment. */
export interface ImportRequest {
  readonly mirror: number;
  readonly environment: string;
  /** The revision of the environment that was compared. The import writes nothing if it has changed. */
  readonly modifyRevision: number;
  /** The values at the target. New variables become secrets. An import never removes variables. */
  readonly variables: readonly ImportedVariable[];
}

/**
 * The result of an import:
 *
 * - `written`: the environment has a new revision, which is pending.
 * - `unchanged`: the cluster already has these values in another format.
 * - `conflict`: the environment changed since the comparison.
 * - `refused`: the cluster refused the write. `reason` contains no value.
 */
export type ImportResult =
  { readonly kind: 'written' | 'unchanged' | 'conflict' } | { readonly kind: 'refused'; readonly reason: string };

/** Proposes the imports of the worker. */
export interface ImportSink {
  /** Proposes a write. Rejects if the cluster cannot be reached. The worker then tries again. */
  import(request: ImportRequest): Promise<ImportResult>;
}

/** The clock, timers, random numbers and the load of the member, so that tests can control them. */
export interface Host {
  /** A monotonic time in milliseconds. */
  nowMs(): number;
  /** Calls `callback` once, after at least `delayMs`. Returns a function that cancels the timer. */
  after(delayMs: number, callback: () => void): () => void;
  /** A random number in [0, 1). */
  random(): number;
  /** The processor time that this member has used, in milliseconds. */
  cpuMs(): number;
  /** Whether clients have written on this member since the previous call, or wait for a write. */
  hasWrites(): boolean;
  /** Whether this member has had hardly any free time since the previous call. */
  isBusy(): boolean;
}

/** Receives events for the log and the metrics. No event contains a value. */
export interface OutboxObserver {
  /** An attempt to deliver, withdraw or repair an environment ended. */
  attempted(event: AttemptEvent): void;
  /** A mirror or its withdrawals have stopped, and an operator must act. */
  alarm(event: { readonly mirror: MirrorRecord; readonly reason: string }): void;
  /** A temporary error outside of deliveries, such as a failed read, proposal or scan. */
  transientError(event: { readonly mirror: MirrorRecord | null; readonly doing: string; readonly error: unknown }): void;
}

/** An object of a mirror that another program has changed or deleted. */
export interface Drift {
  readonly key: string;
  /** The variables that differ. Empty if something else differs, such as the format. */
  readonly variables: readonly string[];
  readonly deleted: boolean;
  /** False: the policy keeps the change. */
  readonly repaired: boolean;
}

export interface AttemptEvent {
  readonly mirror: MirrorRecord;
  readonly environment: string;
  readonly revision: number;
  readonly outcome: 'delivered' | 'withdrawn' | 'retry' | 'failed' | 'stopped';
  /** The status of the environment after the attempt. */
  readonly status: DeliveryStatus;
  /** Number of attempts at this revision, including this one. */
  readonly attempts: number;
  /** Number of steps that succeeded at the target. 0 if the target was up to date. */
  readonly steps: number;
  /** Number of calls to the target, by meter. Absent for a comparison that has changed nothing, because it is part of a scan. */
  readonly calls?: ReadonlyMap<string, number>;
  /** The drift that the attempt has repaired or kept. Absent if it has not read the target. */
  readonly drift?: readonly Drift[] | undefined;
  /** Whether the delivered environment contains secrets. */
  readonly hasSecrets: boolean;
  /** See `EnvironmentContent`. */
  readonly secretOrigins?: readonly string[] | undefined;
  readonly elapsedMs: number;
}
