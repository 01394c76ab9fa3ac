import type { ReadCalls, TargetError, WriteCalls } from '@env-cli/outbox';

/** What the platform does with the last change of a workload. */
export interface WorkloadRollout {
  /**
   * - `healthy`: the change is complete. A later fault of the running program does not change that.
   * - `progressing`: instances with the change still start.
   * - `failed`: the platform gave up.
   */
  readonly state: 'healthy' | 'progressing' | 'failed';
  /** How far the change is, such as `1 of 3 tasks run`. It contains no value. */
  readonly progress: string;
  /** What keeps users from the change although it is complete, such as traffic that stays at an earlier version. It contains no value. */
  readonly warning?: string;
  /** Why the platform cannot show whether the program has started. `healthy` then only means that it has accepted the change. */
  readonly uncheckedReason?: string;
  /** Time in which the platform waits on purpose, such as the phase of a canary. It does not count towards the timeout. */
  readonly plannedWaitMs?: number;
}

/** A workload as its platform describes it. */
export interface PlatformWorkload {
  /** All variables in their order. Null: the platform does not show the value, or it is a reference. */
  readonly variables: ReadonlyMap<string, string | null>;
  /** Whether the platform hides all values that the mirror writes, except empty ones. Another program has then changed a visible value. */
  readonly hidesValues?: boolean;
  /**
   * Variables that refer to a value elsewhere, such as a secret. The mirror writes none, so another program changed those variables of the mirror that
   * are among them. Absent: none.
   */
  readonly references?: ReadonlySet<string>;
  /** Identifies this state of the workload. Every change of its definition gives it another one. */
  readonly version: string;
  /** The version that the last change replaced. Null: the platform does not say. Then a failure is never blamed on the mirror. */
  readonly replaced: string | null;
  readonly rollout: WorkloadRollout;
}

/** A workload in a list, with its variables or with the error of the call that reads them. */
export type ListedWorkload = { readonly name: string } & (Pick<PlatformWorkload, 'variables'> | { readonly error: TargetError });

/** The variables that a write changes. All others keep their value and their position. */
export interface VariableChanges {
  readonly set: ReadonlyMap<string, string>;
  readonly remove: ReadonlySet<string>;
}

/** A platform that runs workloads with environment variables. `Workload` can contain more than the mirror needs, such as the whole definition. */
export interface WorkloadPlatform<Workload extends PlatformWorkload = PlatformWorkload> {
  /** What the platform calls a workload, such as `service`. */
  readonly noun: string;
  /** Reads a workload with as few calls as possible. Null: it does not exist. */
  describe(name: string, calls: ReadCalls): Promise<Workload | null>;
  /**
   * Changes the variables of a workload in one write, which restarts it. Rejects with a `TargetError` (`conflict`) if the platform knows that the
   * workload is no longer the given one.
   */
  change(name: string, workload: Workload, changes: VariableChanges, calls: WriteCalls): Promise<void>;
  /**
   * Continues a change that needs several calls, while its rollout is `progressing`. Returns what became of it. Absent: the platform completes
   * each change by itself.
   */
  advance?(name: string, workload: Workload, calls: WriteCalls): Promise<WorkloadRollout>;
  /** All workloads at the place of the mirror. Rejects if it cannot see all of their names. */
  list(calls: ReadCalls): AsyncIterable<ListedWorkload>;
  close(): Promise<void>;
}

/** Changes variables that a platform keeps by name. */
export function changedVariables(
  variables: ReadonlyMap<string, string>,
  { set, remove }: VariableChanges,
): ReadonlyMap<string, string> {
  return new Map([...[...variables].filter(([name]) => !remove.has(name)), ...set]);
}

/** A variable in a list, as most platforms keep them. */
interface ListedVariable {
  readonly name?: string | undefined;
}

/** Changes a list of variables. `create` makes an entry. Entries of other owners stay as they are. */
export function changedList<Entry extends ListedVariable>(
  entries: readonly Entry[],
  { set, remove }: VariableChanges,
  create: (name: string, value: string) => Entry,
): Entry[] {
  const existing = new Set(entries.map(({ name }) => name));
  const kept = entries.flatMap((entry) => {
    const name = entry.name ?? '';
    if (remove.has(name)) return [];
    const value = set.get(name);
    return [value === undefined ? entry : create(name, value)];
  });
  return [...kept, ...[...set].filter(([name]) => !existing.has(name)).map(([name, value]) => create(name, value))];
}
