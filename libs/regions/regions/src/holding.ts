import { extendLineage, type Lineage, lineageShape, type Mark } from './mark.ts';
import type { Tenure } from './placement.ts';
import { natural, nullable, object, type Of, oneOf, text } from './shape.ts';

/** An environment name, or a bound between two names. */
export const boundShape = text(512, /^[a-z0-9._/-]*$/);

export const rangeShape = object({ after: boundShape, upTo: nullable(boundShape) });

/** The names of a placement after `after`, up to and including `upTo`. Null is the end of the placement. */
export type NameRange = Of<typeof rangeShape>;

export const allNames: NameRange = { after: '', upTo: null };

export function isInRange({ after, upTo }: NameRange, name: string): boolean {
  return name > after && (upTo === null || name <= upTo);
}

const pointFields = {
  /** The tenure that the copy follows, and the number of its home. Both are 0 before the first fill. */
  epoch: natural,
  source: natural,
  /** The writes that this tenure began with. */
  lineage: lineageShape,
  /** The revision of the source up to which the copy has all changes. */
  position: natural,
  /** The placement did not change between this revision and `position`. It is higher while a revision is taken in parts. */
  changed: natural,
};

export const pointShape = object(pointFields);

/** One state of a placement at one of its homes. */
export type Point = Of<typeof pointShape>;

/** Why a copy takes no changes. */
export const problemShape = oneOf('compacted', 'excluded', 'no-master-key', 'level', 'no-space');

export type CopyProblem = Of<typeof problemShape>;

/** The names that a copy still has to take. All others are equal to those of the source at the position. */
export interface Fill {
  readonly range: NameRange;
  /** The version of the federation at which the fill began. */
  readonly version: number;
  /** Another copy that supplies the states, and its own revision at which it had them. Null if the source does. */
  readonly relay: { readonly region: number; readonly revision: number } | null;
  /** The writes that all environments contain. Null during the first fill: a missing name can then exist at the home. */
  readonly contained: Lineage | null;
  /** The last write of the earlier copy, if the source lacks it. From feature level 5 on. */
  readonly lost?: Mark;
  readonly takenCount: number;
  /** The number of environments at the source. Null until they are counted. */
  readonly totalCount: number | null;
}

/**
 * Each `take-changes` names the present token and sets a random new one. A second leader, a retry, or a batch after a lost one
 * therefore changes nothing.
 */
type Token = number;

export interface Copy extends Point {
  readonly kind: 'copy';
  readonly token: Token;
  readonly fill: Fill | null;
  readonly problem: CopyProblem | null;
}

/** This region accepts writes for a shared placement, and merges those of the others. */
export interface Sharing {
  readonly kind: 'shared';
  readonly writer: string;
  /** Only `open` accepts writes. `leaving` deletes the environments, and `ending` keeps them as local ones. */
  readonly phase: 'filling' | 'open' | 'leaving' | 'ending';
  /** Environments from before the placement can still lack their registers. */
  readonly hasOlderNames: boolean;
  /** This region has everything that each of these had at its revision. */
  readonly sources: readonly { readonly region: number; readonly revision: number; readonly problem: CopyProblem | null }[];
}

/** What this region has of a placement. */
export type Holding =
  /** This region creates the placement, and asks the others about its names. */
  | { readonly kind: 'reserved'; readonly timeMs: number }
  /** This region searches for own environments with these names. */
  | { readonly kind: 'checking' }
  /** The names stay local, because this region has own environments or another placement with them. */
  | { readonly kind: 'blocked'; readonly by: 'environments' | 'placement' }
  | { readonly kind: 'home'; readonly epoch: number; readonly lineage: Lineage }
  | Copy
  | Sharing
  /** This region deletes its copy. Names up to `after` are deleted. */
  | { readonly kind: 'dropping'; readonly token: Token; readonly after: string }
  /** Only other regions have the environments. */
  | { readonly kind: 'remote' }
  /** The placement or this region was removed. The names are local. */
  | { readonly kind: 'ended' };

/** Whether the placement decides about its names in this region. */
export function isInEffect({ kind }: Holding): boolean {
  return kind !== 'reserved' && kind !== 'blocked' && kind !== 'ended';
}

export function follows(point: Point, tenure: Pick<Tenure, 'epoch' | 'home'>): boolean {
  return point.epoch === tenure.epoch && point.source === tenure.home;
}

/** Whether a point is the state with which a tenure begins. */
export function isStartOf(point: Point, { previous }: Tenure): boolean {
  return previous !== null && follows(point, previous) && point.position >= previous.from && point.changed <= previous.to;
}

/** Whether the whole copy is equal to the source at the position. */
export function isExact(copy: Copy): boolean {
  return copy.fill === null && copy.changed <= copy.position;
}

/** The writes that led to a point. */
export function lineageAt({ lineage, source, position }: Point): Lineage {
  return extendLineage(lineage, { region: source, revision: position });
}

/** The writes that the home of a tenure has: those that it began with, and all of its own. */
export function keptByHome({ lineage, home }: Tenure): Lineage {
  return extendLineage(lineage, { region: home, revision: Infinity });
}

/** The writes that all environments of a copy contain. Null during its first fill. */
export function containedIn(copy: Copy): Lineage | null {
  return copy.fill === null ? lineageAt(copy) : copy.fill.contained;
}

/** The copy with a fill that covers a range of damaged names. `version` is the next version of the federation. */
export function withRepair(copy: Copy, range: NameRange, version: number): Copy {
  const fill = { range: copy.fill === null ? range : allNames, version, relay: null, contained: containedIn(copy) };
  return { ...copy, token: version, fill: { ...copy.fill, ...fill, takenCount: 0, totalCount: null } };
}
