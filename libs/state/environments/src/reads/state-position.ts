import { readClusterIdentity, readProgress, type ReadTables, type Revision, type RevisionGap } from '@env-cli/keyspace';

import type { Refusal } from '../results/command-refusal.ts';

/** The position of a state in the log, for tokens, response headers and the status. */
export interface StatePosition {
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /** The newest revision. */
  readonly revision: Revision;
  /** The oldest revision that can be read. */
  readonly floor: Revision;
  /** Revisions that a restore skipped. They cannot be read. */
  readonly gaps: readonly RevisionGap[];
  /** Displayed cluster time in milliseconds since 1970. It never decreases. */
  readonly peopleTimeMs: number;
  /** Size of the state as the quota counts it. 0 until the state of an earlier version was measured. */
  readonly stateBytes: number;
  /** The time for the expiry of sessions: milliseconds since the bootstrap, without downtime. */
  readonly clusterTimeMs: number;
  /** 16 bytes. Null before the bootstrap. */
  readonly clusterId: Uint8Array | null;
  /** 0 before the bootstrap. */
  readonly epoch: number;
  /** 0 before the bootstrap. */
  readonly featureLevel: number;
}

export function positionOf(tables: ReadTables): StatePosition {
  const { appliedIndex, appliedTerm, revision, floor, gaps, peopleTimeMs, clusterTimeMs, stateBytes } = readProgress(tables);
  const identity = readClusterIdentity(tables);
  return {
    appliedIndex,
    appliedTerm,
    revision,
    floor,
    gaps,
    peopleTimeMs,
    clusterTimeMs,
    stateBytes: Math.max(stateBytes, 0),
    clusterId: identity?.clusterId ?? null,
    epoch: identity?.epoch ?? 0,
    featureLevel: identity?.featureLevel ?? 0,
  };
}

/** Refuses a revision that was compacted, skipped, or does not exist yet. */
export function refusalOfRevision(
  requested: Revision,
  { revision, floor, gaps }: Pick<StatePosition, 'revision' | 'floor' | 'gaps'>,
): Refusal | null {
  if (requested < floor) return { code: 'compacted', asked: requested, oldest: floor };
  if (requested > revision) return { code: 'future-revision', asked: requested, newest: revision };
  const gap = gaps.find(({ below, above }) => requested > below && requested < above);
  return gap === undefined ? null : { code: 'compacted', asked: requested, oldest: gap.above };
}
