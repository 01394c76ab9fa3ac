export { readDefinition, targetsOverlap, writeDefinition } from './definition-codec.ts';
export { applyDeleteBrake, brakeReason, type DeletionCounts, brakeWindowMs, deletesOf } from './brake.ts';
export { type ChangedVariable, deliveredVariablesOf, newSecretsOf, reportedContentOf } from './delivered-variables.ts';
export {
  type Adoption,
  exactScopeLevel,
  type DriftPolicy,
  type LeavePolicy,
  type MirrorDefinition,
  type MirrorLayout,
  type MirrorOption,
} from './definition.ts';
export {
  type Delivered,
  type DeliveryRow,
  type EnvironmentDelivery,
  type Failed,
  readDeliveries,
  readDelivery,
} from './delivery-rows.ts';
export { custodyOf, type MirrorPhase, mirrorPhases, type MirrorRow } from './mirror-row.ts';
export { type MirrorCache, mirrorsCeiling, readMirror, readMirrors } from './mirror-rows.ts';
export {
  type Binding,
  type StoredBinding,
  bindingLevel,
  type CustodyChange,
  readCustodyChange,
  writeCustodyChange,
} from './custody-change.ts';
export {
  type DeliveryFacts,
  type DeliveryVerdict,
  deliveryVerdict,
  isFenced,
  isSettled,
  type Obstacle,
  type Spares,
} from './delivery-verdict.ts';
export { firstWithVerdict, mirrorVerdict } from './mirror-verdict.ts';
export { type OutboxChange, MirrorState, type MirrorChangeResult, type Report } from './mirror-state.ts';
export { type DueEnvironment, type OutboxKind, type OutboxRow, readOutbox, readOutboxRow } from './outbox-rows.ts';
export { canAbandon, followedHome, isResponsible, isStandby, mayExistElsewhere, placementOfMirror } from './region-scope.ts';
export { hasRowsIn, homeMirrorsOf } from './placement-mirrors.ts';
export { isLostStamp, isReplaced, type LostHistory, type RestoreFacts } from './restore-facts.ts';
export { isKeptCause, keptSentences } from './kept-causes.ts';
export {
  commandOfMirror,
  derivedAdviceOf,
  disabledByOthers,
  hiddenChangeHold,
  lostChangesHold,
  syncCommand,
} from './kept-holds.ts';
export { mirrorRowAfterRestore } from './restored-mirror.ts';
export { renewingIntervalMsOf, scanIntervalMsOf, validityMsOf } from './scan-interval.ts';
export { adoptionLabelOf, hasAdoptedStore, otherEnvironmentReason, soleEnvironmentOf } from './adopted-selection.ts';
export { coveredNamesOf, coversName, isSameSelection, selects, selectsVariable } from './selection.ts';
export { slashTemplateOf } from './leading-slash.ts';
export { mirrorsCollide, sharePlace } from './shared-places.ts';
export { clusterSpellingOf, StoredNames, unnamedEnvironment } from './stored-names.ts';
export type { Manager, ObservedKey, ObservedTarget, StoredForm } from './observed.ts';
export { type Claim, originOf } from './ownership.ts';
export {
  type Attempt,
  noteOf,
  type Outcome,
  outcomeOf,
  outcomeOfFailure,
  outcomeOfNoPlan,
  problemOf,
  type StepResult,
} from './outcome.ts';
export { type Hold, outrankedBy, publicSummaryOf, protectedLeftoverReason, takeoverReason } from './holds.ts';
export { type MirrorChange, protectedAffectedBy } from './protected-deliveries.ts';
export {
  isFolderScope,
  type NameRange,
  type ProtectedScope,
  scopesOver,
  selectablePart,
  trackedNames,
} from './protected-scopes.ts';
export { plan, type Plan, type PlanAction, type PlanItem, type PlanRequest, type Step } from './plan.ts';
export { defaultRetryPolicy, type Failure, type FailureClass, isOutage, isRetried, type RetryPolicy } from './retry.ts';
export { formatLabelSelector, type LabelRequirement, type LabelSelector, matchesLabels } from './selector.ts';
export { parseLabelSelector, type ParsedSelector, selectorLengthMax } from './selector-parser.ts';
export { isOwn, isOwnFor, type Stamp, type StampOwner } from './stamp.ts';
export {
  decodeStatus,
  type DeliveryState,
  type DeliveryStatus,
  encodeStatus,
  type Explanation,
  type StateWithReason,
  statusOfAll,
  synced,
  type VariableStatus,
  namelessVariable,
  isError,
} from './status.ts';
export type { Source, VariableRefusal, WantedContent, WantedKey } from './wanted.ts';
