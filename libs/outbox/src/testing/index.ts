export { conformanceCases, hiddenValueCases, type TargetUnderTest } from './conformance.ts';
export { FakeCluster } from './fake-cluster.ts';
export { FakeHost, runPendingTasks } from './fake-host.ts';
export { probeTarget } from './probe-target.ts';
