import { type Revision, toRevision } from '@env-cli/keyspace';
import type { ProtectedScope, RestoreFacts, Source, WantedContent } from '@env-cli/mirroring';
import { unreachable } from '@env-cli/support';

import type { Precedence } from './precedence.ts';
import type { DeliverySnapshot, EnvironmentContent, ImportSink, MirrorRecord, OutboxSource } from './ports.ts';
import {
  type CloudProvider,
  contentHash,
  type KeyedHash,
  type PartiallyRendered,
  type PlainVariable,
  type ReadCalls,
  type RenderedKey,
} from './provider.ts';
import type { SnapshotQueue } from './snapshot-queue.ts';

/** One mirror and its target, with everything that deliveries need. */
export interface DeliveryContext {
  readonly mirror: MirrorRecord;
  readonly provider: CloudProvider;
  readonly source: OutboxSource;
  readonly snapshots: SnapshotQueue;
  readonly precedence: Precedence;
  readonly imports: ImportSink;
  readonly hash: KeyedHash;
  /** The cluster ID and the epoch in the stamps of this cluster. */
  readonly cluster: { readonly clusterId: string; readonly epoch: number };
  /** Set if a person has asked to overwrite the target, including disabled keys and values that a restore has lost. */
  readonly isForced?: true;
}

/** The pending work for one environment, from one snapshot. */
export interface Job {
  /**
   * The reason for the delivery: an outbox row, a comparison of an earlier report, or keys at the target of an environment that
   * the mirror does not know.
   */
  readonly cause: 'due' | 'compare' | 'leftover';
  readonly kind: 'deliver' | 'withdraw';
  readonly revision: Revision;
  /** `enqueuedIndex` of the outbox row; 0 if there is none. */
  readonly enqueuedIndex: number;
  /** Whether the last report about this revision was a permanent failure. */
  readonly failedBefore: boolean;
  /** The revision of the last report; null if there is none. */
  readonly reportedRevision: number | null;
  /** As in the snapshot. */
  readonly restore: RestoreFacts | undefined;
  /** As in the snapshot. */
  readonly hasDelivered: boolean;
  /** As in the snapshot. */
  readonly isInherited: boolean;
  /** As in the snapshot. */
  readonly protections: readonly ProtectedScope[];
  /** Set for the leftovers of a protected environment. No administrator has asked for their withdrawal. */
  readonly isProtectedLeftover?: boolean;
  readonly source: Source;
  /** The variables from which the source was rendered. */
  readonly variables?: readonly PlainVariable[];
  /** See `EnvironmentContent`. */
  readonly unselected?: readonly string[] | undefined;
  readonly newSecrets?: readonly string[] | undefined;
  /** Variables whose keys must exist at the target, because the mirror has delivered them. */
  readonly delivered: ReadonlySet<string>;
  /** The keys that can only be written in part, by name. See `RenderedKey`. */
  readonly partial: ReadonlyMap<string, (calls: ReadCalls) => Promise<PartiallyRendered>>;
  /** The revision that last changed the environment; 0 if it does not exist. */
  readonly modifyRevision: number;
  /** The size of all values in the source, in bytes. */
  readonly valueBytes: number;
  /** Whether the source contains secrets. */
  readonly hasSecrets: boolean;
  /** See `EnvironmentContent`. */
  readonly earlierRevisions?: readonly number[] | undefined;
  /** See `EnvironmentContent`. */
  readonly secretOrigins?: readonly string[] | undefined;
}

/** The replicated state could not be read. This does not count as an attempt. */
export class SourceUnavailable extends Error {
  override readonly name = 'SourceUnavailable';
}

/** Reads the pending work for an environment; null if there is none. Rejects with {@link SourceUnavailable}. */
export async function jobOf(context: DeliveryContext, environment: string): Promise<Job | null> {
  const snapshot = await snapshotOf(context, environment);
  const { revision, due, held, content, isInherited = false, hasDelivered = false, protections = [] } = snapshot;
  if (content === null) return null;
  const failedBefore = held?.failed ?? false;
  const head = {
    failedBefore,
    hasDelivered,
    isInherited,
    protections,
    reportedRevision: held?.revision ?? null,
    restore: snapshot.restore,
  };
  const isDeleted = content.kind === 'absent' && content.isDeleted === true;
  if (due !== null) {
    const job = {
      cause: 'due',
      revision: toRevision(due.revision),
      enqueuedIndex: due.enqueuedIndex,
      ...head,
    } as const;
    return due.kind === 'withdraw' ? withdrawal(job, isDeleted) : delivery(context, environment, content, job);
  }
  if (held !== null) {
    const job = { cause: 'compare', revision: toRevision(held.revision), enqueuedIndex: 0, ...head } as const;
    if (content.kind !== 'absent') return delivery(context, environment, content, job);
    // The environment left the mirror. Without a failed withdrawal, the cluster will still create the outbox row.
    return failedBefore ? withdrawal(job, isDeleted) : null;
  }
  // The cluster has not created the outbox row yet, for example because the mirror is new.
  if (content.kind !== 'absent') return null;
  const job = withdrawal({ cause: 'leftover', revision: toRevision(revision), enqueuedIndex: 0, ...head });
  return { ...job, isProtectedLeftover: content.isProtected ?? false };
}

/** Whether a withdrawal needs no call. The keys keep their stamps, so the mirror still owns them if the environment returns. */
export function leavesTargetAlone({ mirror }: DeliveryContext, job: Job): boolean {
  return job.source.kind === 'left' && mirror.definition.onLeave === 'leave';
}

const nonePartial: Job['partial'] = new Map();
const noneDelivered: Job['delivered'] = new Set();

type JobHead = Pick<
  Job,
  | 'cause'
  | 'revision'
  | 'enqueuedIndex'
  | 'failedBefore'
  | 'hasDelivered'
  | 'isInherited'
  | 'protections'
  | 'reportedRevision'
  | 'restore'
>;

export async function snapshotOf(context: Pick<DeliveryContext, 'snapshots'>, environment: string): Promise<DeliverySnapshot> {
  try {
    return await context.snapshots.snapshot(environment);
  } catch (cause) {
    throw new SourceUnavailable('the state of an environment could not be read', { cause });
  }
}

function withdrawal(head: JobHead, isDeleted = false): Job {
  return {
    ...head,
    kind: 'withdraw',
    source: { kind: 'left', isDeleted },
    delivered: noneDelivered,
    partial: nonePartial,
    modifyRevision: 0,
    valueBytes: 0,
    hasSecrets: false,
  };
}

function delivery({ provider, hash }: DeliveryContext, environment: string, content: EnvironmentContent, head: JobHead): Job {
  const job = {
    ...head,
    kind: 'deliver',
    modifyRevision: 0,
    delivered: noneDelivered,
    partial: nonePartial,
    valueBytes: 0,
    hasSecrets: false,
  } as const;
  switch (content.kind) {
    case 'failed':
      return { ...job, source: content };
    case 'absent': {
      // An outbox row for a missing environment is a contradiction. It must not cause deletions.
      const problem = 'the outbox contains a delivery of an environment that does not exist. This is a fault in env-cli';
      return { ...job, source: { kind: 'failed', problem, refusals: [] } };
    }
    case 'present': {
      const rendered = provider.render(environment, content.variables);
      const partial = new Map(
        rendered.flatMap(({ key, content: of }) =>
          of.kind === 'refused' && of.skipped !== true && of.renderPartially !== undefined
            ? [[key, of.renderPartially] as const]
            : [],
        ),
      );
      const keys = rendered.map((key) => ({
        ...key,
        content: wantedContentOf(key.content, hash),
      }));
      const valueBytes = content.variables.reduce((sum, variable) => sum + variable.value.length, 0);
      const hasSecrets = content.variables.some(({ secret }) => secret);
      return {
        ...job,
        source: { kind: 'wanted', keys },
        variables: content.variables,
        unselected: content.unselected,
        newSecrets: content.newSecrets,
        // The reports can describe the target of another member. Such a provider knows itself which keys it has written.
        delivered: provider.limits.perMember ? noneDelivered : (content.delivered ?? noneDelivered),
        partial,
        modifyRevision: content.modifyRevision,
        valueBytes,
        hasSecrets,
        earlierRevisions: content.earlierRevisions,
        secretOrigins: content.secretOrigins,
      };
    }
    default:
      return unreachable(content);
  }
}

function wantedContentOf(content: RenderedKey['content'], hash: KeyedHash): WantedContent {
  if (content.kind === 'refused') {
    const { reason, refusals, skipped = false } = content;
    return { kind: 'refused', reason, refusals, skipped };
  }
  const { bytes, attributes = '' } = content;
  return { kind: 'value', bytes, attributes, hash: contentHash(hash, bytes, attributes) };
}
