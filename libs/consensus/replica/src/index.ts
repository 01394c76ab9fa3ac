export { ApplyLoop, type ApplyLoopOptions, type ApplyLoopPorts } from './apply-loop.ts';
export {
  PeerDiskHistory,
  type DiskIncarnation,
  incarnationsMax,
  type PeerDisk,
  peerDisksMax,
  PeerProcess,
} from './peer-disk-history.ts';
export {
  ClusterBootstrap,
  type ClusterBootstrapOptions,
  type BootstrapStore,
  type FirstEntry,
  type HelloReply,
  type Welcome,
} from './cluster-bootstrap.ts';
export { type Forward, type ForwardReply, type ForwardRefusedCode, forwardRefusedCodes } from './forward.ts';
export { Freshness } from './freshness.ts';
export {
  type Hello,
  type HelloExpectation,
  type HelloRefusal,
  type HelloRefusedCode,
  helloRefusedCodes,
  joiningBootstrapId,
  protocolRange,
  refuseFeatureLevel,
  refuseHello,
} from './hello.ts';
export { type Introduction, introductionOf, isProven } from './introduction.ts';
export { defaultReplicaLimits, type ReplicaLimits } from './replica-limits.ts';
export type {
  AppliedBatch,
  AppliedResult,
  Applier,
  ApplyObserver,
  Clock,
  InstalledSnapshot,
  LogContents,
  LogStore,
  LogWrite,
  MachineTransaction,
  RequestOrigin,
  Peers,
  ProposalRefusedCode,
  ReadRefusedCode,
  Snapshots,
  StateMachine,
  StateStore,
} from './ports.ts';
export { commandAt, type ProposalBatch } from './proposal-batch.ts';
export { Replica, type ReplicaOptions, type ReplicaPorts } from './replica.ts';
export { mergeClaims, describeLoss, noDiskClaims, type DiskClaims } from './disk-claims.ts';
export { planStart, type StartPlan, type StateAtStart } from './start-plan.ts';
export type { ReplicaView } from './replica-view.ts';
export type { ChangeResult, TransferResult } from './pending-changes.ts';
export { leaderRankLast, locationNamePattern, type MemberLocation, noLocation } from './member-location.ts';
export { detectStop, type PortState } from './stop-detection.ts';
