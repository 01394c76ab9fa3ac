import { create } from '@bufbuild/protobuf';
import { durationFromMs, durationMs, timestampDate } from '@bufbuild/protobuf/wkt';
import type { KeptCause } from '@env-cli/support';
import {
  DeliveryState as WireState,
  DriftPolicy as WireDrift,
  MirrorSchema,
  PlanAction as WireAction,
  RegionPolicy as WireRegions,
  StuckReason as WireStuckReason,
  VariableChoice as WireVariables,
  WithdrawalPolicy as WireWithdrawal,
  type EnvironmentDelivery as WireDelivery,
  KeptReason,
  type Mirror as WireMirror,
  type PlanItem as WirePlanItem,
  type StuckMirror as WireStuckMirror,
} from '@env-cli/wire';

import { numberOf } from '../encoding/numbers.ts';
import { EnvCliError } from '../errors/error.ts';
import { driftOf, type ObjectDrift } from './mirror-drift.ts';
import type { MirrorTarget } from './mirror-target.ts';
import { targetOf, wireTarget } from './target-codec.ts';

/** What the mirror does with its keys when an environment no longer matches. */
export type WithdrawalPolicy = 'delete' | 'leave';

/** What the mirror does if another program changed a key that it owns. */
export type DriftPolicy = 'overwrite' | 'report' | 'import';

/**
 * What a mirror does with placed environments in a federation:
 *
 * - `home`: it delivers those whose home is this region.
 * - `copies`: it also delivers the copies of this region.
 * - `follow-home`: the mirrors with this name in all regions share the target, and that of the home delivers. The prefix must be
 *   inside of one placement. Create the same mirror in each region that can become the home.
 */
export type RegionPolicy = 'home' | 'copies' | 'follow-home';

/** The variables that a mirror delivers: all, only secrets, or only the others. A value that contains or links to a secret is a secret. */
export type VariableChoice = 'all' | 'secret' | 'plain';

/** How a mirror treats a store that was in use before it. */
export interface MirrorAdoption {
  /** Whether the mirror also adopts and writes objects that another system manages. Defaults to false. */
  readonly managed?: boolean;
  /** Whether it encrypts an adopted parameter when its variable is a secret. Readers must then ask for decryption. Defaults to false. */
  readonly encrypt?: boolean;
  /**
   * The start of all selected names that the store omits. With `team/`, the store has `team/prod` as `prod`. Without a final `/`, it is the
   * environment of the objects whose names contain none. Cannot be changed.
   */
  readonly omittedPrefix?: string;
  /** Names of environments in the store that the cluster spells differently, such as `Billing/Prod`. An update can only add names. */
  readonly spellings?: readonly string[];
}

/** The definition of a mirror. */
export interface MirrorDefinition {
  /** `[a-z0-9][a-z0-9._-]*`, at most 64 bytes. */
  readonly name: string;
  /**
   * One environment such as `shop/prod`, a folder such as `shop/`, or `/` for all. A new mirror needs a scope, a prefix or a selector.
   * One environment needs feature level 9.
   */
  readonly scope?: string;
  /** In place of a scope: only environments whose name starts with this prefix. A new one without a final `/` needs `confirmPrefix`. */
  readonly prefix?: string;
  /** Accepts a prefix that also selects longer names, as `shop/prod` selects `shop/prod-old`. Defaults to false. */
  readonly confirmPrefix?: boolean;
  /** Only environments whose labels match. */
  readonly selector?: string;
  readonly target: MirrorTarget;
  /** Defaults to `delete`. */
  readonly withdrawal?: WithdrawalPolicy;
  /** Defaults to `overwrite`. */
  readonly drift?: DriftPolicy;
  /** Maximum share of the owned keys that one delivery can delete, in percent. 100 disables the limit. Defaults to 50. */
  readonly deleteBrakePercent?: number;
  /** Defaults to `home`, and in an update to the present policy. An update cannot set or remove `follow-home`. */
  readonly regions?: RegionPolicy;
  /** In an update, defaults to the present setting. */
  readonly adoption?: MirrorAdoption;
  /**
   * The average time between two scans for drift in milliseconds, from 1 second to 7 days. 0 selects `mirrors.scan_interval` of the leader.
   * Defaults to 0, and in an update to the present interval.
   */
  readonly scanIntervalMs?: number;
  /** Defaults to `all`, and in an update to the present choice. */
  readonly variables?: VariableChoice;
}

/** A mirror as the cluster stores it. */
export interface Mirror extends Required<
  Omit<MirrorDefinition, 'scope' | 'confirmPrefix' | 'regions' | 'adoption' | 'scanIntervalMs' | 'variables'>
> {
  /** Set if the mirror selects only the environment `prefix`. A folder is only in `prefix`. */
  readonly scope?: string;
  /** Absent if the mirror has the interval of the leader. */
  readonly scanIntervalMs?: number;
  /** Absent for `all`. */
  readonly variables?: VariableChoice;
  /** Absent if all of its fields have their defaults. */
  readonly adoption?: Required<MirrorAdoption>;
  /** Absent for `home`. */
  readonly regions?: RegionPolicy;
  /** Only for `follow-home`: whether the mirror delivers nothing, because this region is not the home. */
  readonly standby?: boolean;
  readonly namespace: string;
  readonly createRevision: number;
  readonly modifyRevision: number;
  /** The mirror is being deleted: it selects no environments and disappears when its keys are removed. */
  readonly deleting: boolean;
  /** During the deletion: what the mirror will still do at the target, and how to leave the objects. */
  readonly deletionNote?: string;
  /** Deliveries are paused until `resume`. */
  readonly paused: boolean;
  /** Number of environments that the mirror still has to deliver or remove. */
  readonly pendingCount: number;
  /** Number of environments whose delivery failed permanently and has not succeeded since. */
  readonly failedCount: number;
  /** The client that defined the mirror last. The mirror has its rights. Empty if the mirror belongs to the cluster. */
  readonly owner: string;
  /** The right that the owner lacks. Until the owner has it, the mirror delivers nothing. Empty if no right is missing. */
  readonly missingRight: string;
  /** Number of environments whose objects the mirror no longer updates, because their home has left this region. Absent for 0. */
  readonly abandonedCount?: number;
  /** Set if the mirror has stopped, because a restored cluster or a later home wrote to its target. */
  readonly fenced?: boolean;
  /** Set if the target lacks changes for a reason that no other field shows, such as a frozen dependent or an incomplete copy. */
  readonly behind?: boolean;
}

/** The state of a delivery. */
export type DeliveryState =
  'pending' | 'synced' | 'unsynced' | 'blocked-by-policy' | 'source-error' | 'target-error' | 'internal-error' | 'unknown';

/** A filter for environments. `dead-letter`: the delivery failed permanently and waits for `retry` or another write. */
export type DeliveryFilter = Exclude<DeliveryState, 'unknown'> | 'dead-letter';

/** The delivery status of an environment. */
export interface EnvironmentDelivery {
  readonly environment: string;
  readonly state: DeliveryState;
  /** The revision at the target; 0 if there is none. */
  readonly deliveredRevision: number;
  /** The revision to deliver; 0 if there is none. */
  readonly pendingRevision: number;
  /** Why the environment is not synced. Never contains a value. */
  readonly error: string;
  /** Set if the error is about an object that the mirror keeps until a person decides. */
  readonly kept?: KeptCause;
  /** What the target does with the delivered revision, such as the workloads that run it. Can be empty. */
  readonly note: string;
  /** Number of failed attempts since the last successful one, as far as the present leader has made them. */
  readonly attempts: number;
  /** Time of the next attempt, or the present time while one runs; null if none is scheduled. */
  readonly nextAttemptTime: Date | null;
  /** The variables that the leader has checked. */
  readonly variables: readonly {
    readonly name: string;
    readonly state: DeliveryState;
    readonly error: string;
    readonly kept?: KeptCause;
  }[];
  /** The last drift of each object, as far as the present leader has found it. Absent if there is none. */
  readonly drift?: readonly ObjectDrift[];
}

/** A mirror that cannot deliver without an operator. */
export interface StuckMirror {
  /** `(hidden)` for a mirror that you cannot see. Empty with the reason `unchecked`. */
  readonly mirror: string;
  /** Set if the error is about an object that the mirror keeps until a person decides. Not enumerable, so JSON omits it. */
  readonly kept?: KeptCause;
  /**
   * `dead-letter`: the delivery of `environment` failed permanently. Fix the cause in `error`, and call `mirrors.retry` or write
   * the environment again. `paused`: call `mirrors.resume`. `owner-lacks-right`: give the owner the right in `error`, or call
   * `mirrors.update` to become the owner. `abandoned`, `fenced`, `frozen`, `unselected`: see `error`. `unchecked`: only a warning that an
   * earlier home did not report its mirrors. `unknown`: a reason that this client does not know.
   */
  readonly reason:
    | 'dead-letter'
    | 'paused'
    | 'owner-lacks-right'
    | 'abandoned'
    | 'fenced'
    | 'frozen'
    | 'unchecked'
    | 'drill'
    | 'unselected'
    | 'unknown';
  /** The first failed environment by name. If it is empty, `mirrors.status` lists the failed environments. */
  readonly environment: string;
  /** The delivery state of that environment; `unknown` if `environment` is empty. */
  readonly state: DeliveryState;
  /** The cause. Never contains a value. */
  readonly error: string;
  /** Set if the mirror is being deleted. It says what follows when the cause is fixed. */
  readonly deletionNote?: string;
}

/** What a delivery would do with a key at the target. */
export type PlanAction =
  'create' | 'update' | 'unchanged' | 'adopt' | 'foreign-changed' | 'foreign' | 'orphan' | 'release' | 'unknown';

export interface PlanItem {
  readonly environment: string;
  /** The key at the target. */
  readonly key: string;
  readonly action: PlanAction;
  /** Length of the new value in bytes. */
  readonly valueBytes: number;
  /** Why the key would not be written. */
  readonly note: string;
}

const wireDrifts = {
  overwrite: WireDrift.OVERWRITE,
  report: WireDrift.REPORT,
  import: WireDrift.IMPORT,
} as const satisfies Record<DriftPolicy, WireDrift>;

const wireRegions = {
  home: WireRegions.HOME,
  copies: WireRegions.COPIES,
  'follow-home': WireRegions.FOLLOW_HOME,
} as const satisfies Record<RegionPolicy, WireRegions>;

const wireVariables = {
  all: WireVariables.ALL,
  secret: WireVariables.SECRET,
  plain: WireVariables.PLAIN,
} as const satisfies Record<VariableChoice, WireVariables>;

const driftNames: Readonly<Record<number, DriftPolicy>> = {
  [WireDrift.OVERWRITE]: 'overwrite',
  [WireDrift.REPORT]: 'report',
  [WireDrift.IMPORT]: 'import',
};

const stateNames: Readonly<Record<number, DeliveryState>> = {
  [WireState.PENDING]: 'pending',
  [WireState.SYNCED]: 'synced',
  [WireState.UNSYNCED]: 'unsynced',
  [WireState.BLOCKED_BY_POLICY]: 'blocked-by-policy',
  [WireState.SOURCE_ERROR]: 'source-error',
  [WireState.TARGET_ERROR]: 'target-error',
  [WireState.INTERNAL_ERROR]: 'internal-error',
};

const actionNames: Readonly<Record<number, PlanAction>> = {
  [WireAction.CREATE]: 'create',
  [WireAction.UPDATE]: 'update',
  [WireAction.UNCHANGED]: 'unchanged',
  [WireAction.ADOPT]: 'adopt',
  [WireAction.FOREIGN_CHANGED]: 'foreign-changed',
  [WireAction.FOREIGN]: 'foreign',
  [WireAction.ORPHAN]: 'orphan',
  [WireAction.RELEASE]: 'release',
};

export function wireMirror(namespace: string, mirror: MirrorDefinition): WireMirror {
  const { name, prefix = '', selector = '', target, withdrawal = 'delete', drift = 'overwrite', deleteBrakePercent } = mirror;
  const { scanIntervalMs, variables } = mirror;
  if (scanIntervalMs !== undefined && !Number.isSafeInteger(scanIntervalMs))
    throw new EnvCliError({ reason: 'INVALID_FIELD', message: `scanIntervalMs must be an integer, not ${scanIntervalMs}` });
  return create(MirrorSchema, {
    namespace,
    name,
    scope: mirror.scope ?? '',
    prefix,
    confirmPrefix: mirror.confirmPrefix ?? false,
    selector,
    target: { provider: wireTarget(target) },
    withdrawal: withdrawal === 'leave' ? WireWithdrawal.LEAVE : WireWithdrawal.DELETE,
    drift: wireDrifts[drift],
    ...(deleteBrakePercent === undefined ? {} : { deleteBrakePercent }),
    ...(mirror.regions === undefined ? {} : { regions: wireRegions[mirror.regions] }),
    ...(mirror.adoption && { adoption: { ...mirror.adoption, spellings: [...(mirror.adoption.spellings ?? [])] } }),
    ...(scanIntervalMs !== undefined && { scanInterval: durationFromMs(scanIntervalMs) }),
    ...(variables && { variables: wireVariables[variables] }),
  });
}

export function mirrorOf(mirror: WireMirror): Mirror {
  return {
    namespace: mirror.namespace,
    name: mirror.name,
    ...(mirror.scope !== '' && { scope: mirror.scope }),
    prefix: mirror.prefix,
    selector: mirror.selector,
    target: targetOf(mirror.target),
    withdrawal: mirror.withdrawal === WireWithdrawal.LEAVE ? 'leave' : 'delete',
    drift: driftNames[mirror.drift] ?? 'overwrite',
    deleteBrakePercent: mirror.deleteBrakePercent ?? 50,
    createRevision: numberOf(mirror.createRevision),
    modifyRevision: numberOf(mirror.modifyRevision),
    deleting: mirror.deleting,
    ...(mirror.deletionNote !== '' && { deletionNote: mirror.deletionNote }),
    paused: mirror.paused,
    pendingCount: numberOf(mirror.pendingCount),
    failedCount: numberOf(mirror.failedCount),
    owner: mirror.owner,
    missingRight: mirror.missingRight,
    ...(mirror.abandonedCount > 0n && { abandonedCount: numberOf(mirror.abandonedCount) }),
    ...(mirror.fenced && { fenced: true }),
    ...(mirror.behind && { behind: true }),
    ...(mirror.regions === WireRegions.COPIES && { regions: 'copies' }),
    ...(mirror.regions === WireRegions.FOLLOW_HOME && { regions: 'follow-home', standby: mirror.standby }),
    ...(mirror.adoption && { adoption: adoptionOf(mirror.adoption) }),
    ...(mirror.scanInterval && { scanIntervalMs: durationMs(mirror.scanInterval) }),
    ...(mirror.variables === WireVariables.SECRET && { variables: 'secret' }),
    ...(mirror.variables === WireVariables.PLAIN && { variables: 'plain' }),
  };
}

function adoptionOf({ managed, encrypt, omittedPrefix, spellings }: Required<MirrorAdoption>): Required<MirrorAdoption> {
  return { managed, encrypt, omittedPrefix, spellings };
}

/** Converts a filter to the fields of a request. */
export function wireStatesOf(states: readonly DeliveryFilter[]): { readonly states: WireState[]; readonly deadLetters: boolean } {
  const wanted = Object.keys(stateNames)
    .map(Number)
    .filter((state): state is WireState => states.some((each) => each === stateNames[state]));
  return { states: wanted, deadLetters: states.includes('dead-letter') };
}

/** Whether the delivery failed permanently: the revision is not delivered, and no attempt is scheduled. */
export function isDeadLetter({ state, pendingRevision, nextAttemptTime }: EnvironmentDelivery): boolean {
  return pendingRevision > 0 && nextAttemptTime === null && state !== 'pending' && state !== 'synced';
}

export function deliveryOf(delivery: WireDelivery): EnvironmentDelivery {
  return {
    environment: delivery.environment,
    state: stateNames[delivery.state] ?? 'unknown',
    deliveredRevision: numberOf(delivery.deliveredRevision),
    pendingRevision: numberOf(delivery.pendingRevision),
    error: delivery.error,
    ...keptOf(delivery),
    note: delivery.note,
    attempts: delivery.attempts,
    nextAttemptTime: delivery.nextAttemptTime === undefined ? null : timestampDate(delivery.nextAttemptTime),
    variables: delivery.variables.map((each) => ({
      name: each.name,
      state: stateNames[each.state] ?? 'unknown',
      error: each.error,
      ...keptOf(each),
    })),
    ...(delivery.drift.length > 0 && { drift: delivery.drift.map(driftOf) }),
  };
}

const keptCauses: Readonly<Record<number, KeptCause>> = {
  [KeptReason.DISABLED]: 'disabled',
  [KeptReason.NEWER]: 'newer',
  [KeptReason.REMOVED]: 'removed',
  [KeptReason.DERIVED]: 'derived',
  [KeptReason.HIDDEN]: 'hidden',
  [KeptReason.HIDDEN_DRIFT]: 'hidden-drift',
};

function keptOf({ kept }: Pick<WireDelivery, 'kept'>): { readonly kept?: KeptCause } {
  const cause = keptCauses[kept];
  return cause === undefined ? {} : { kept: cause };
}

const stuckReasons: Readonly<Record<number, StuckMirror['reason']>> = {
  [WireStuckReason.DEAD_LETTER]: 'dead-letter',
  [WireStuckReason.PAUSED]: 'paused',
  [WireStuckReason.OWNER_LACKS_RIGHT]: 'owner-lacks-right',
  [WireStuckReason.ABANDONED]: 'abandoned',
  [WireStuckReason.DRILL]: 'drill',
  [WireStuckReason.UNSELECTED]: 'unselected',
  [WireStuckReason.FENCED]: 'fenced',
  [WireStuckReason.FROZEN]: 'frozen',
  [WireStuckReason.UNCHECKED]: 'unchecked',
};

export function stuckMirrorOf(stuck: WireStuckMirror): StuckMirror {
  const { mirror, reason, environment, state, error, deletionNote } = stuck;
  const shown: StuckMirror = {
    mirror,
    reason: stuckReasons[reason] ?? 'unknown',
    environment,
    state: stateNames[state] ?? 'unknown',
    error,
    ...(deletionNote !== '' && { deletionNote }),
  };
  const { kept } = keptOf(stuck);
  // Programs print the answer to a write as it is, and that output must stay the same.
  return kept === undefined ? shown : Object.defineProperty(shown, 'kept', { value: kept, enumerable: false });
}

export function planItemOf(item: WirePlanItem): PlanItem {
  return {
    environment: item.environment,
    key: item.key,
    action: actionNames[item.action] ?? 'unknown',
    valueBytes: numberOf(item.valueBytes),
    note: item.note,
  };
}
