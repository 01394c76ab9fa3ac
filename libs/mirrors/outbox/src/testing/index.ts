export { conformanceCases, hiddenValueCases } from './conformance.ts';
export {
  type AccountInUse,
  finished,
  Harness,
  type InspectedObject,
  scanMs,
  type TargetUnderTest,
} from './conformance-harness.ts';
export { inUseCases } from './account-in-use.ts';
export { FakeCluster } from './fake-cluster.ts';
export { FakeHost, runPendingTasks } from './fake-host.ts';
export { probeTarget } from './probe-target.ts';
