import { directoryShape } from './directory.ts';
import { pointShape, problemShape, rangeShape } from './holding.ts';
import { regionLimits } from './limits.ts';
import { markShape } from './mark.ts';
import { scopeFields, settingsShape } from './placement.ts';
import { idShape, regionIdentityShape, regionNameShape, regionShape } from './region.ts';
import { flag, list, natural, nullable, type Of, variants } from './shape.ts';

/** The id of a placement. */
const id = natural;

const stepFields = {
  /** Replaces the settings with the stamp `replaces`. */
  configure: { id, replaces: natural, settings: settingsShape },
  /** A planned move. This region accepts no writes after this entry. */
  'hand-home': { id, to: natural, epoch: natural },
  /** The result of a search for own environments. */
  checked: { id, isFree: flag },
};
const stepShape = variants(stepFields);
/** An event that many slots need at the same time. */
export type SlotStep = Of<typeof stepShape>;

export const eventShape = variants({
  /** This cluster becomes a region of a federation. */
  join: { federation: idShape, region: regionShape, directory: directoryShape },
  /** A restored region continues under a new number. The shared placements in `refills` first merge what they have missed. */
  rejoin: { region: regionShape, refills: list(id, regionLimits.knownPlacementsMax) },
  /** Takes newer records. `sender` is the region that reported them, or this one. */
  learn: { directory: directoryShape, sender: regionIdentityShape },
  /** The first step of a new placement. Of two regions that reserve the same names and then ask each other, at most one succeeds. */
  reserve: { id, ...scopeFields, settings: settingsShape, epoch: natural },
  /** This region becomes the home of a reserved placement. */
  confirm: { id },
  abandon: { id },
  /** Another region creates a placement, and this one keeps its names free. */
  'accept-reservation': { id, ...scopeFields, homeName: regionNameShape },
  /** That placement will not take effect here. */
  'end-reservation': { id },
  ...stepFields,
  /** Steps of different slots, all or none. They cost one version, and their tenures end at one revision. */
  steps: { steps: list(stepShape, regionLimits.slotsMax) },
  /** A forced move to this region. It replaces the tenure with the epoch `replaces`. */
  'take-home': { id, replaces: natural, epoch: natural, acceptsIncomplete: flag },
  /** The own environments that blocked the placement are gone. */
  unblock: { id },
  /** The placement replaces the own environments. Those that differ become conflicts. */
  adopt: { id },
  /** The copy takes all names again, as they are at `point`. */
  fill: { id, token: natural, point: pointShape, relay: nullable(markShape) },
  /** A comparison found a difference in this range. */
  repair: { id, range: rangeShape },
  counted: { id, totalCount: natural },
  stopped: { id, token: natural, problem: problemShape },
});

/** A change of the federation, as a command contains it. */
export type FederationEvent = Of<typeof eventShape>;
