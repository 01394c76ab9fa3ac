import { type OpenProvider, type PlainVariable, type TargetLimits } from '@env-cli/outbox';
import type { TargetUnderTest } from '@env-cli/outbox/testing';

import { LazyStore } from '../../lazy-store.ts';
import { keysOf, renderWorkloads, type WorkloadRules } from '../render-workloads.ts';
import type { PlatformWorkload, WorkloadPlatform } from '../workload-platform.ts';
import { WorkloadStore } from '../workload-store.ts';
import { workloadOptions, type WorkloadTarget, workloadTargetOf } from '../workload-target.ts';
import type { MemoryPlatform } from './memory-platform.ts';

const limits: TargetLimits = {
  callMsMax: 1_000,
  callsPerSecond: 1_000,
  callsBurst: 1_000,
  deliveriesMax: 16,
  perMember: false,
  platform: 'memory',
};

const rules: WorkloadRules = {
  workloadNameProblem: () => null,
  variableProblem: () => null,
  totalProblem: () => null,
};

const defaults = Object.fromEntries(workloadOptions.map(({ key, default: value }) => [key!, value!]));

/** A mirror to services in memory. */
export function targetOf(options: Readonly<Record<string, string>> = {}, keepsLiterals = false): WorkloadTarget {
  return workloadTargetOf({ ...defaults, restart_interval_ms: '0', ...options }, (name) => name.replaceAll(/[/_]/g, '-'), {
    keepsLiterals,
  });
}

export function openOn<Workload extends PlatformWorkload>(
  platform: WorkloadPlatform<Workload>,
  target: WorkloadTarget,
  nowMs: () => number = () => 0,
): OpenProvider {
  return (_definition, context) =>
    new LazyStore(
      limits,
      (environment: string, variables: readonly PlainVariable[]) =>
        renderWorkloads(target, rules, context.hash, environment, variables),
      async () => new WorkloadStore(target, context, platform, nowMs),
    );
}

/** The mirror for the conformance suite. Every service that the suite mentions exists. */
export function workloadUnderTest(platform: MemoryPlatform): TargetUnderTest {
  const target = targetOf();
  const nameOf = (environment: string) => keysOf(target, environment)[0]!;
  return {
    definition: { provider: 'memory', targetKey: 'memory/services', options: [], layout: 'blob' },
    hasWorkloads: true,
    open: openOn(platform, target),
    contents: async (environments) =>
      Object.fromEntries(
        environments
          .map((environment) => [environment, platform.contentOf(nameOf(environment))] as const)
          .filter(([, variables]) => Object.keys(variables).length > 0),
      ),
    changeExternally: async (environment, variables) => platform.deploy(nameOf(environment), variables),
    close: async () => {},
  };
}
