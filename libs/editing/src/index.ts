export { type CellRelation, type ComparedRow, compareRow, compareStages } from './comparison.ts';
export { canRebase, isConflict, rebased } from './conflict.ts';
export { compareLinkedRow } from './linked-comparison.ts';
export {
  type Edit,
  type EditStart,
  isSecretAfter,
  keyOf,
  type PendingChange,
  type PendingChanges,
  type SeenEnvironment,
  type SeenVariable,
  startOf,
  withEdits,
} from './pending-change.ts';
export { planWrite } from './planned-write.ts';
export { planPromotion, planSelection, type PromotionStep } from './promotion.ts';
export { partsOf, valueWarningOf } from './value-marks.ts';
