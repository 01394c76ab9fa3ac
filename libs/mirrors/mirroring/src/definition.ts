import type { LabelSelector } from './selector.ts';

/**
 * What happens to the keys of an environment that leaves the mirror: they are deleted, left with their stamps, or released without
 * their stamps. Only the deletion of a mirror sets `release`, from feature level 6.
 */
export type LeavePolicy = 'delete' | 'leave' | 'release';

/** From this level on, a mirror can select one environment by its name. */
export const exactScopeLevel = 9;

/** How a mirror treats a store that was in use before it. */
export interface Adoption {
  /** Whether it also adopts and writes keys that another system manages. */
  readonly managed: boolean;
  /** Whether it encrypts an adopted key when a variable in it is a secret. Readers of the key must then decrypt it. */
  readonly encrypt: boolean;
  /**
   * The start of all selected names that the store omits. With `team/`, the store has `team/prod` as `prod`. Without a final `/`, it is the
   * environment of the objects whose names contain none.
   */
  readonly omittedPrefix: string;
  /** Sorted names of environments in the store that the cluster spells differently, such as `Billing/Prod`. */
  readonly spellings: readonly string[];
}

/** What happens to changes that other programs make at the target. */
export type DriftPolicy = 'overwrite' | 'report' | 'import';

/** One object per variable, or one JSON object per environment. */
export type MirrorLayout = 'per-variable' | 'blob';

/** An option of the provider. A definition holds its options sorted by key, without duplicates. */
export interface MirrorOption {
  readonly key: string;
  readonly value: string;
}

/**
 * A mirror: which environments it selects, and where it writes them. The mirror and its environments are in the same namespace.
 */
export interface MirrorDefinition {
  /** `[a-z0-9][a-z0-9._-]*`, at most 64 bytes. Unique in its namespace. */
  readonly name: string;
  /** The mirror selects environments whose name starts with `prefix` (empty: all) and whose labels match `labels`. */
  readonly prefix: string;
  /** Set if `prefix` is the whole name of the only environment. Needs {@link exactScopeLevel}. */
  readonly isExact?: true;
  readonly labels: LabelSelector;
  /** The name of the provider: `file`, `aws-ssm`, … */
  readonly provider: string;
  /**
   * The part of the target that the mirror owns: the provider and further segments, separated by `/`, such as `file/srv/envs` or
   * `aws-ssm/123456789012/eu-west-1/payments`. Two keys overlap if they are equal, or if one starts with the other and a `/`. The
   * cluster refuses a mirror whose key overlaps the key of another mirror in any namespace, except as `mirrorsCollide` allows.
   */
  readonly targetKey: string;
  readonly options: readonly MirrorOption[];
  readonly layout: MirrorLayout;
  readonly onLeave: LeavePolicy;
  readonly onDrift: DriftPolicy;
  /** The share of its keys that the mirror may delete within an hour, in percent from 0 to 100. */
  readonly deleteShareMaxPercent: number;
  /** While this is set, the mirror delivers nothing and keeps its pending deliveries. */
  readonly paused: boolean;
  /**
   * The placed environments that the mirror delivers. If absent, those whose home is this region. Needs feature level 4.
   *
   * - `copies`: also the copies of this region.
   * - `follow-home`: as if absent, but the mirrors with this name in all regions own the target together.
   */
  readonly regions?: 'copies' | 'follow-home';
  /** Absent if all of its fields are false or empty. */
  readonly adoption?: Adoption;
  /** The average time between two scans in milliseconds, above 0. If absent, that of the leader. */
  readonly scanIntervalMs?: number;
  /** The only kind of variables that the mirror delivers. If absent, it delivers all. */
  readonly variables?: 'secret' | 'plain';
}
