export { desired, type LoadSample, sampleGapMsMax, type ScalingPolicy } from './autoscaling.ts';
export { decide } from './decide.ts';
export { type Decision, stalled, type Step, working } from './decision.ts';
export { featureLevelMin, floorRefusal } from './floor.ts';
export type { ClaimFacts, ClusterFacts, Intent, JobState, Observation, PodFacts, SetFacts } from './observation.ts';
export { byId, idsOf, type MemberKind, type Plan, type PlannedMember, type PodRole, roleOf, votersAvailableMin } from './plan.ts';
export { quotaDecision } from './quota.ts';
export { restartObstacle, type RollMember, rollOrder } from './roll-order.ts';
export {
  endedSurvival,
  type LocatedMember,
  loseRedundancyConfirmation,
  type LossScope,
  survivalFigures,
  survivalOf,
  zoneName,
} from './survival.ts';
