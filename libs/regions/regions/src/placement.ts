import { MalformedBytes } from '@env-cli/support';

import { regionLimits } from './limits.ts';
import { lineageShape, markShape } from './mark.ts';
import { type RegionIdentity, regionNameShape } from './region.ts';
import { flag, list, natural, nullable, object, type Of, oneOf, optional, text } from './shape.ts';
import { slotIndexOf } from './spread/name-hash.ts';

export const scopeFields = {
  namespace: text(63, /^[a-z0-9-]*$/),
  /** Whole segments of a name, with a `/` at the end. Both fields are empty for a region that must not learn them. */
  prefix: text(256, /^(?:[a-z0-9][a-z0-9._-]*\/)*$/),
};

/** Marks a record of a spread placement. `head` is the id of its head, which has no index. */
const slotShape = object({ head: natural, index: nullable(natural), count: slotCountShape });

function slotCountShape(value: unknown): number {
  if (natural(value) < 1 || natural(value) > regionLimits.slotsMax) throw new MalformedBytes('an invalid number of slots');
  return value as number;
}

const spreadShape = object({
  /** The regions of each slot, with its home. Null for all that `copies` names. */
  copyCount: nullable(natural),
  /** Otherwise, the home of the head is the home of all slots. */
  isHomeHashed: flag,
  /** The regions of each slot at the last change of the settings. Later assignments begin with it. */
  table: list(list(regionNameShape, regionLimits.knownRegionsMax), regionLimits.slotsMax),
});

/** The names that a placement selects. */
export interface Scope {
  readonly namespace: string;
  readonly prefix: string;
  readonly slot?: Of<typeof slotShape>;
}

export const settingsShape = object({
  /** Orders the settings of a placement. See {@link nextStamp}. */
  stamp: natural,
  /** The regions that hold the environments, with the home. */
  copies: list(regionNameShape, regionLimits.knownRegionsMax),
  /** A new region gets a copy when an administrator of the home accepts it. */
  copiesToAll: flag,
  /** The jurisdictions that the environments must stay in. Empty for no limit. */
  stay: list(regionNameShape, regionLimits.jurisdictionsMax),
  /** Regions outside of `stay` forward calls to the home, refuse them, or do not learn the prefix. */
  outside: oneOf('forward', 'refuse', 'hide'),
  /** Copies that follow later on purpose. */
  delays: list(object({ region: regionNameShape, ms: natural }), regionLimits.knownRegionsMax),
  /** Changes up to this time of the home are not delayed. */
  releasedMs: natural,
  isRemoved: flag,
  /** Null unless the placement is shared: each copy then accepts writes, and the home only manages the settings. It never changes. */
  merge: nullable(oneOf('variable', 'environment')),
  /** Only in the head of a spread placement. Its `copies` are the regions that can get slots. */
  spread: optional(spreadShape),
  /** Absent if it was never automatic. `stamp` is that of the first settings with this choice. */
  failover: optional(object({ isAutomatic: flag, stamp: natural })),
});

/** The choices of an administrator. Only the home changes them. */
export type PlacementSettings = Of<typeof settingsShape>;

const tenureShape = object({
  /** Rises with each move. The highest epoch wins everywhere. */
  epoch: natural,
  /** The number and the name of the home. */
  home: natural,
  homeName: regionNameShape,
  /** The revision and the time of the home when the tenure began. Null until the target of a planned move has all writes. */
  start: nullable(object({ revision: natural, timeMs: natural })),
  /** The writes of earlier homes that the tenure began with. */
  lineage: lineageShape,
  /** The tenure began with the state that an earlier home had at its revisions `from` to `to`. Null if there is no such state. */
  previous: nullable(object({ epoch: natural, home: natural, from: natural, to: natural, lineage: lineageShape })),
  /** Names the present policies: the home that last changed them, and the version of its federation. Absent if there never were any. */
  policies: optional(markShape),
});

/** The period in which one region is the home of a placement. */
export type Tenure = Of<typeof tenureShape>;

export const placementShape = object({
  id: natural,
  ...scopeFields,
  slot: optional(slotShape),
  settings: settingsShape,
  tenure: tenureShape,
});

/** Environments with one home and any number of copies. The id is random, so a placement that is created again has another one. */
export type Placement = Of<typeof placementShape>;

const stampStep = 2 ** 20;

/**
 * An epoch or stamp above `known`. `random` is from 0 to 1, and keeps apart those that two regions choose during a cut. No clock is
 * involved, so a wrong one cannot use up the numbers.
 */
export function nextStamp(known: number, random: number, steps = 1): number {
  return (Math.floor(known / stampStep) + steps) * stampStep + Math.floor(random * stampStep);
}

export function slotIdOf(head: number, index: number): number {
  return head + 1 + index;
}

/** Whether a name of the namespace belongs to a scope. */
export function selects({ prefix, slot }: Scope, name: string): boolean {
  return name.startsWith(prefix) && (slot === undefined || slot.index === slotIndexOf(prefix, name, slot.count));
}

export function overlaps(a: Scope, b: Scope): boolean {
  if (a.slot !== undefined && a.slot.head === b.slot?.head) return a.slot.index === b.slot.index;
  return a.namespace === b.namespace && (a.prefix.startsWith(b.prefix) || b.prefix.startsWith(a.prefix));
}

/** Whether a region is in one of the jurisdictions of `stay`. */
export function isInside({ stay }: Pick<PlacementSettings, 'stay'>, region: RegionIdentity): boolean {
  return stay.length === 0 || stay.some((jurisdiction) => region.jurisdictions.includes(jurisdiction));
}

/** Whether a region may receive and store the environments. */
export function mayHold(settings: PlacementSettings, region: RegionIdentity): boolean {
  return !settings.isRemoved && settings.copies.includes(region.name) && isInside(settings, region);
}

/** Whether a region may learn the prefix. */
export function maySee(settings: PlacementSettings, region: RegionIdentity): boolean {
  return settings.outside !== 'hide' || isInside(settings, region);
}

/** Whether a region may forward calls to the home. */
export function mayForward(settings: PlacementSettings, region: RegionIdentity): boolean {
  return settings.outside === 'forward' || isInside(settings, region);
}

export function delayMsOf({ delays }: PlacementSettings, regionName: string): number {
  return delays.find(({ region }) => region === regionName)?.ms ?? 0;
}
