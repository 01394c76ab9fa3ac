import { noteOf, type Plan, type PlanAction, type PlanItem, problemOf } from '@env-cli/mirroring';

/** The planned changes of one environment. */
export interface PlannedEnvironment {
  readonly environment: string;
  /** Sorted by key. Empty if nothing changes. */
  readonly items: readonly PlannedItem[];
  /** The reason why the delivery must not start; null if it can. */
  readonly refusedBecause: string | null;
}

/** The planned change of one key. */
export interface PlannedItem {
  readonly key: string;
  readonly action: PlanAction;
  /** The kind of the call; null if there is none. */
  readonly step: 'write' | 'mark' | 'delete' | 'release' | null;
  /** Length of the wanted value in bytes. */
  readonly valueBytes: number;
  /** The reason why the key does not get its wanted value; empty if it does. */
  readonly note: string;
}

/** Removes the values from a plan. */
export function plannedEnvironmentOf(environment: string, plan: Plan): PlannedEnvironment {
  if (plan.kind !== 'plan') return { environment, items: [], refusedBecause: problemOf(plan) };
  return { environment, items: plan.items.map(plannedItemOf), refusedBecause: null };
}

function plannedItemOf(item: PlanItem): PlannedItem {
  const { key, action, step, valueBytes } = item;
  return { key, action, step: step?.kind ?? null, valueBytes, note: noteOf(item) };
}
