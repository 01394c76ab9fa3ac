import { type PricedTarget, standardBytesMax } from './priced-target.ts';

/** The facts of an object in a store that its price, or the price of another form, depends on. It contains no value. */
export interface InventoryObject {
  readonly key: string;
  /** Null if it is not known. */
  readonly environment: string | null;
  /**
   * - `mirror`: the mirror delivers the object, and each scan reads it.
   * - `left`: the object has the stamp of the mirror, which no longer delivers it.
   * - `other`: the object is at a place without a mirror.
   */
  readonly owner: 'mirror' | 'left' | 'other';
  /** The variables in the object. Empty unless the owner is `mirror`. */
  readonly variables: readonly {
    readonly name: string;
    readonly valueBytes: number;
    readonly secret: boolean;
    /** Whether it is plain, and has `{{` and `}}` or could not be read. Parameter Store refuses such a value. */
    readonly hasBraces?: boolean;
  }[];
  /** The size of the value, without the escapes of JSON in secrets. Null if it is not known. */
  readonly bytes: number | null;
  /** Whether it is an advanced parameter of Parameter Store. */
  readonly isAdvanced: boolean;
  /** Whether it is a parameter whose policies or data type rule out a move to the standard tier. */
  readonly isTierFixed: boolean;
  /** Whether the mirror has adopted the object, so that it stays when the mirror is deleted. */
  readonly isAdopted: boolean;
  /** Set if it has a stamp of 0.5.0, which does not record an adoption. */
  readonly mayBeAdopted?: true;
  /** Number of versions that Google charges for: all but the destroyed ones. 1 in other stores. */
  readonly versions: number;
  /** Number of those versions that the mirror may destroy: it wrote them, they have no alias, and none is the newest. */
  readonly destroyableVersions: number;
  /** Number of locations in which Google charges for each version. 1 in other stores. */
  readonly locations: number;
  /** Whether the store has not shown the tier or the versions since the object was last delivered. */
  readonly isAssumed: boolean;
}

/** All that the monthly cost of a mirror, or of a place without one, depends on. */
export interface CostInput {
  readonly target: PricedTarget;
  readonly objects: readonly InventoryObject[];
  /** Number of environments that the mirror delivers, also those without an object. Only the advice needs it. */
  readonly environmentCount?: number;
  /** Average time between two scans in milliseconds. Null: there are none, because the mirror is paused or does not exist. */
  readonly scanIntervalMs: number | null;
  /** The charged calls of the deliveries of the last 30 days. They are never scaled from a shorter time. Defaults to 0. */
  readonly deliveryCalls?: number;
  /** Number of changes of objects in those deliveries. Absent: the cost omits the calls to KMS. */
  readonly deliveredChanges?: number;
  /** Number of further objects in the lists of a scan. Key Vault cannot filter its lists. Defaults to 0. */
  readonly otherObjects?: number;
  /**
   * The monthly calls of older mirrors to the same store of App Configuration. If this is set, the oldest of them has the price of the
   * store, and their calls come first in the included ones.
   */
  readonly callsOfOlderMirrors?: number;
}

/** The object that a mirror creates with this content. */
export function unlistedObjectOf(
  target: PricedTarget,
  content: Pick<InventoryObject, 'key' | 'environment' | 'variables' | 'bytes'>,
): InventoryObject {
  return {
    ...content,
    owner: 'mirror',
    isAdvanced: target.provider === 'aws-ssm' && (target.tier === 'advanced' || (content.bytes ?? 0) > standardBytesMax),
    isTierFixed: false,
    isAdopted: false,
    versions: 1,
    destroyableVersions: 0,
    locations: (target.replicaLocations ?? '').split(',').length,
    isAssumed: true,
  };
}
