import { TargetError } from '@env-cli/outbox';

import {
  changedVariables,
  type ListedWorkload,
  type PlatformWorkload,
  type VariableChanges,
  type WorkloadPlatform,
  type WorkloadRollout,
} from '../workload-platform.ts';

interface MemoryWorkload extends PlatformWorkload {
  readonly variables: ReadonlyMap<string, string>;
}

/** A platform in memory. Workloads are healthy at once, unless `rolloutOf` says something else. */
export class MemoryPlatform implements WorkloadPlatform<MemoryWorkload> {
  readonly noun = 'service';
  readonly workloads = new Map<string, MemoryWorkload>();
  /** The names of changed workloads, in their order. */
  readonly changes: string[] = [];
  /** The errors with which a list fails to read single workloads. */
  readonly listErrors = new Map<string, TargetError>();
  /** What becomes of a change. */
  rolloutOf: (name: string, variables: ReadonlyMap<string, string>) => WorkloadRollout = () => healthy;

  /** Creates workloads, or changes them as another program would. */
  deploy(name: string, variables: Readonly<Record<string, string>> = {}): void {
    const before = this.workloads.get(name);
    this.#replace(name, new Map([...(before?.variables ?? []), ...Object.entries(variables)]));
  }

  /** The variables of a workload without those that describe a mirror. */
  contentOf(name: string): Readonly<Record<string, string>> {
    const variables = this.workloads.get(name)?.variables ?? new Map<string, string>();
    return Object.fromEntries([...variables].filter(([each]) => !each.startsWith('ENV_CLI_MIRROR_')));
  }

  /** As in {@link WorkloadPlatform}. */
  advance?: NonNullable<WorkloadPlatform<MemoryWorkload>['advance']>;

  async describe(name: string, calls: Parameters<WorkloadPlatform['describe']>[1]): Promise<MemoryWorkload | null> {
    const workload = await calls.read(async () => this.workloads.get(name));
    return workload === undefined ? null : { ...workload, rollout: this.rolloutOf(name, workload.variables) };
  }

  async change(
    name: string,
    workload: MemoryWorkload,
    changes: VariableChanges,
    calls: Parameters<WorkloadPlatform['change']>[3],
  ): Promise<void> {
    await calls.write(async () => {
      if (this.workloads.get(name)?.version !== workload.version) throw new TargetError('conflict', `${name} was changed`);
      this.changes.push(name);
      this.#replace(name, changedVariables(workload.variables, changes));
    });
  }

  async *list(calls: Parameters<WorkloadPlatform['list']>[0]): AsyncGenerator<ListedWorkload> {
    for (const [name, { variables }] of await calls.read(async () => [...this.workloads])) {
      const error = this.listErrors.get(name);
      yield error === undefined ? { name, variables } : { name, error };
    }
  }

  async close(): Promise<void> {}

  #replace(name: string, variables: ReadonlyMap<string, string>): void {
    const replaced = this.workloads.get(name)?.version ?? '0';
    this.workloads.set(name, { variables, version: String(Number(replaced) + 1), replaced, rollout: healthy });
  }
}

const healthy: WorkloadRollout = { state: 'healthy', progress: 'it runs' };
