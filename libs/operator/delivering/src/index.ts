export { type Backup, planBackup } from './backups.ts';
export {
  type Declaration,
  type DeclarationPlan,
  type DeclarationRecord,
  type DeclarationWrite,
  driftFinding,
  planDeclaration,
} from './declaration.ts';
export { linkRecordOf } from './declared-links.ts';
export {
  type DeclaredValue,
  type DeclaredValues,
  recordsAfter,
  recordsWithEqual,
  sealedValuesToCompare,
  type WrittenValue,
} from './declared-variables.ts';
export { planDelivery, type Target, type TargetKey } from './delivery.ts';
export { fails, type Finding, holds, unknown } from './finding.ts';
export { declarerOf, isBelowNamespace, marks, principalIn } from './marks.ts';
export { type Replication, type ReplicationStatus, replicationStatusOf } from './replication.ts';
export { formatRecord, parseRecord } from './restart-record.ts';
export { outdatedSecrets, planRestarts, restartFinding, type RestartScene, type RestartStep, type Workload } from './restarts.ts';
export { deliveredHash, type EnvironmentStatus, nextStatus, type Outcome } from './status.ts';
export { brakeAllows, isWithdrawn, recentDeletions, withDeletions } from './withdrawal.ts';
export { rolloutProgressOf, rolloutStateOf, secretsOf, type WorkloadManifest } from './workload.ts';
