import { durationMs, timestampDate } from '@bufbuild/protobuf/wkt';
import type { RegionsStatusResponse, CopyStatus as WireCopy, Placement as WirePlacement } from '@env-cli/wire';

import { type Header, headerOf } from '../calls/header.ts';
import { numberOf } from '../encoding/numbers.ts';

/** The environments with a prefix, their home and their copies. */
export interface Placement {
  readonly namespace: string;
  /** Ends with `/`. */
  readonly prefix: string;
  /** The region that accepts writes. */
  readonly home: string;
  /** The other regions that get the environments, sorted. */
  readonly copies: readonly string[];
  /** Whether a new region gets a copy when the home accepts it. */
  readonly copiesToAll: boolean;
  /** The jurisdictions that the environments must stay in. Empty for no limit. */
  readonly stay: readonly string[];
  /** Regions outside of `stay` refuse calls, forward them to the home, or do not learn the prefix. */
  readonly outside: 'refuse' | 'forward' | 'hide';
  /** Null unless the placement is shared. Each copy then accepts writes, which compete for each variable or the whole environment. */
  readonly merge: 'variable' | 'environment' | null;
  /** Present if the home must survive the loss of any one site. Absent if the failover is manual. */
  readonly failover?: 'automatic';
  /** The delays of regions that follow later on purpose. */
  readonly followAfterMs: Readonly<Record<string, number>>;
  /** Rises with each change of the settings. */
  readonly settingsVersion: number;
  /** Present if the names are spread by hash. `home` then manages the settings, and `copies` are the other regions that can get slots. */
  readonly spread?: {
    /** The number of regions that hold each environment, with its home. Null for all. */
    readonly copyCount: number | null;
    readonly hashedHome: boolean;
    readonly slotCount: number;
  };
}

/** What one region has of a placement. */
export interface CopyStatus {
  readonly region: string;
  /** `unknown` if the region was not reached. */
  readonly state:
    'home' | 'copy' | 'shared' | 'filling' | 'dropping' | 'checking' | 'names-exist' | 'overlap' | 'none' | 'unknown';
  /** The region still has to prove a recall, to complete its copy, or to learn the settings. Null if it matches the placement. */
  readonly pending: 'recall' | 'fill' | 'settings' | null;
  /** The region has all changes up to this revision of the source. */
  readonly position: { readonly source: string; readonly revision: number } | null;
  /** Why the copy takes no changes, such as `no-space`. */
  readonly problem: string | null;
  /** The environments of a running fill. `totalCount` is null until they are counted. */
  readonly fill: { readonly takenCount: number; readonly totalCount: number | null } | null;
  readonly hasConflicts: boolean;
  /** Only for a spread placement: the slots whose home the region is, all that it holds, and those for which it still has work. */
  readonly slots?: { readonly homes: number; readonly held: number; readonly pending: number };
  /** The period of a copy that the region has deleted. Its history and new backups contain the data until it `isErased`. */
  readonly held: { readonly from: Date; readonly until: Date; readonly isErased: boolean } | null;
}

export interface PlacementStatus {
  readonly placement: Placement;
  /** One for each region, sorted by its name. */
  readonly copies: readonly CopyStatus[];
  /** Whether an automatic failover would work now. Absent if it is manual. */
  readonly failover?: {
    /** It is `interrupted` while a restart or a move can explain the problem, and has `ended` with an alarm. */
    readonly state: 'ready' | 'interrupted' | 'ended' | 'unknown';
    /** Empty if it is ready. */
    readonly problem: string;
  };
}

/** A region as the called one sees it. */
export interface RegionStatus {
  readonly name: string;
  /** Whether it responded during this call. Otherwise, `revision` and `featureLevel` are 0. */
  readonly reached: boolean;
  readonly revision: number;
  readonly featureLevel: number;
  /** The time since its last heartbeat, or since the leader of the called region was elected. Null for the called region. */
  readonly silentMs: number | null;
  /** How far the called region is behind it. Null without a complete copy from there that has no delay. */
  readonly lagMs: number | null;
  /** From gossip. Only other regions hear one with a broken connection. It is `unreachable` if the called region hears none. */
  readonly health: 'healthy' | 'connection-broken' | 'lost' | 'unreachable' | null;
  /** The suspicion that no region hears it, from 0 to 100. It counts as lost from 8 on. */
  readonly phi: number;
}

/** A state that needs an operator. It ends with its cause. */
export interface RegionAlarm {
  /** For example `region-silent`. docs/regions/federation.md lists all kinds. */
  readonly kind: string;
  readonly region: string;
  readonly problem: string;
  /** What to do, with the command. */
  readonly next: string;
}

export interface FederationStatus {
  readonly header: Header;
  /** The name of the called region. */
  readonly region: string;
  readonly regions: readonly RegionStatus[];
  readonly placements: readonly PlacementStatus[];
  /** At most 1,000. */
  readonly alarms: readonly RegionAlarm[];
}

export function placementOf(placement: WirePlacement): Placement {
  const { namespace, prefix, home, copies, copiesToAll, stay, outside, followAfter, settingsVersion, spread } = placement;
  const followAfterMs = Object.fromEntries(Object.entries(followAfter).map(([region, delay]) => [region, durationMs(delay)]));
  return {
    namespace,
    prefix,
    home,
    copies,
    copiesToAll,
    stay,
    outside: outside as Placement['outside'],
    merge: (placement.merge || null) as Placement['merge'],
    ...(placement.failover === 'automatic' && { failover: placement.failover }),
    followAfterMs,
    settingsVersion: numberOf(settingsVersion),
    ...(spread && {
      spread: { copyCount: spread.copyCount || null, hashedHome: spread.hashedHome, slotCount: spread.slotCount },
    }),
  };
}

export function federationStatusOf(response: RegionsStatusResponse): FederationStatus {
  return {
    header: headerOf(response.header),
    region: response.region,
    regions: response.regions.map(({ name, reached, revision, featureLevel, silence, lag, health, phi }) => ({
      name,
      reached,
      revision: numberOf(revision),
      featureLevel,
      silentMs: silence === undefined ? null : durationMs(silence),
      lagMs: lag === undefined ? null : durationMs(lag),
      health: (health || null) as RegionStatus['health'],
      phi,
    })),
    placements: response.placements.map(({ placement, copies, failover }) => ({
      placement: placementOf(placement!),
      copies: copies.map(copyStatusOf),
      ...(failover && {
        failover: { state: failover.state as NonNullable<PlacementStatus['failover']>['state'], problem: failover.problem },
      }),
    })),
    alarms: response.alarms.map(({ kind, region, problem, next }) => ({ kind, region, problem, next })),
  };
}

function copyStatusOf(copy: WireCopy): CopyStatus {
  const { region, state, pending, source, position, problem, hasConflicts, heldFrom, heldUntil } = copy;
  const totalCount = copy.totalCount === undefined ? null : numberOf(copy.totalCount);
  return {
    region,
    state: state as CopyStatus['state'],
    pending: (pending || null) as CopyStatus['pending'],
    position: source === '' ? null : { source, revision: numberOf(position) },
    problem: problem || null,
    fill: state === 'filling' ? { takenCount: numberOf(copy.takenCount), totalCount } : null,
    hasConflicts,
    ...(copy.slots && { slots: { homes: copy.slots.homes, held: copy.slots.held, pending: copy.slots.pending } }),
    held:
      heldFrom && heldUntil ? { from: timestampDate(heldFrom), until: timestampDate(heldUntil), isErased: copy.erased } : null,
  };
}
