export { afterRestore, applyEvent, canJoin, withPlaced } from './apply-event.ts';
export { type Conflict, type ConflictId, conflictKey, conflictsIn, decodeConflict, storeConflict } from './conflict.ts';
export { type Directory, directoryFor, directoryShape, learn } from './directory.ts';
export { eventShape, type FederationEvent, type SlotStep } from './event.ts';
export { hasAutomaticFailover } from './failover.ts';
export {
  allPlaced,
  type Federation,
  hasMovedSince,
  isHome,
  isSharedSoon,
  type KnownPlacement,
  lacksPolicies,
  manages,
  originOf,
  otherRegions,
  overlapping,
  ownRegion,
  type Placed,
  placedAt,
  placedById,
  regionNumbered,
  standingOf,
  type Reservation,
} from './federation.ts';
export { FederationReader, writeFederation } from './federation-rows.ts';
export { GossipCluster, gossipShape, type RegionHealth } from './gossip/gossip-cluster.ts';
export {
  allNames,
  boundShape,
  containedIn,
  type Copy,
  type CopyProblem,
  type Fill,
  follows,
  type Holding,
  isExact,
  keptByHome,
  isInEffect,
  isInRange,
  isStartOf,
  lineageAt,
  type NameRange,
  type Point,
  pointShape,
  problemShape,
  rangeShape,
  type Sharing,
  withRepair,
} from './holding.ts';
export { regionLimits, sharedLimits } from './limits.ts';
export {
  accountsFor,
  extendLineage,
  includesWrite,
  isSameMark,
  type Lineage,
  type Mark,
  markShape,
  type Origin,
  originShape,
  readOrigin,
  storedOrigin,
  withOrigin,
  writeOrigin,
} from './mark.ts';
export {
  delayMsOf,
  isInside,
  mayForward,
  mayHold,
  maySee,
  nextStamp,
  overlaps,
  type Placement,
  type PlacementSettings,
  type Scope,
  scopeFields,
  selects,
  type Tenure,
} from './placement.ts';
export { ownerOfScope, withHeldPolicies, withNewPolicies } from './policies.ts';
export {
  idShape,
  isLeaving,
  type Region,
  type RegionIdentity,
  regionNamePattern,
  regionNameShape,
  regionShape,
} from './region.ts';
export { reservationAt } from './reservations.ts';
export { type Moment, settle } from './settle.ts';
export * as shape from './shape.ts';
export { byStamp, ConflictResolver, type LostWrite, type MergeUnit } from './shared/conflict-resolver.ts';
export { readCrdt, readEach, writeCrdt } from './shared/crdt-codec.ts';
export { type CrdtEnvironment, merge, unseenWrites, withoutTombstones, type WriteHead } from './shared/crdt-environment.ts';
export {
  descriptionKey,
  differingKeys,
  existenceKey,
  isSameValue,
  isValidProperty,
  isVariableKey,
  labelKeyPrefix,
  partsOf,
  registerValueOf,
  type RegisterValues,
  valuesOf,
} from './shared/register-values.ts';
export { allConflictsIn, conflictOf } from './shared/shared-conflicts.ts';
export {
  type ChangedName,
  changedNames,
  countSharedConflicts,
  crdtOf,
  decodeSharedProgress,
  decodeSharedRow,
  encodeSharedProgress,
  encodeSharedRow,
  readSharedEnvironment,
  readSharedProgress,
  sharedKeys,
  sharedNames,
  type SharedProgress,
  type SharedRow,
} from './shared/shared-rows.ts';
export { reachedShape, sharedNamesMax, type SharedStep, sharedStepShape } from './shared/shared-step.ts';
export { isMerging, partnersOf, stableWrites } from './shared/sharing.ts';
export {
  counterIn,
  hasAll,
  hasWrite,
  unionOf,
  vectorShape,
  type VersionVector,
  writeIdFields,
  writerShape,
} from './shared/version-vector.ts';
export { hasAllNames, stretchAfter } from './spread/log-stretch.ts';
export { nameHash, slotIndexOf } from './spread/name-hash.ts';
export { hasNamesIn, isHead, isSlot, placedAround, slotsOf } from './spread/slots.ts';
export { isAtTarget, targetOf, type Targets, targetsOf } from './spread/targets.ts';
export type { KeyOrder } from './stored-json.ts';
