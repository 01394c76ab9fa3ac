import type { ObservedKey, Stamp, Step, StepResult } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';
import { unreachable } from '@env-cli/support';

/** Maximum number of concurrent steps in a delivery. It limits the number of calls that wait for the rate limiter. */
const concurrencyMax = 8;

/** Runs `work` for all items, a few at a time and in any order. */
export async function forEachConcurrently<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const left = items.values();
  const workers = Array.from({ length: Math.min(concurrencyMax, items.length) }, async () => {
    for (const item of left) await work(item);
  });
  // Waits for all workers. After a failure, none may continue to write in the background.
  const ends = await Promise.allSettled(workers);
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
}

/** Executes steps independently. `execute` returns the new version of the key. */
export async function stepResults<S extends Step>(
  steps: readonly S[],
  execute: (step: S) => Promise<string>,
): Promise<StepResult[]> {
  const results: StepResult[] = [];
  await forEachConcurrently(steps, async (step) => {
    try {
      results.push({ key: step.key, failure: null, version: await execute(step) });
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      results.push({ key: step.key, failure: error.failure, version: '' });
    }
  });
  return results;
}

/** One kind of step. */
export type StepOf<Kind extends Step['kind']> = Extract<Step, { readonly kind: Kind }>;

/** How a store executes each kind of step. The functions return the new version of the key. */
export interface StepHandlers {
  readonly write: (step: StepOf<'write'>) => Promise<string>;
  readonly mark: (step: StepOf<'mark'>) => Promise<string>;
  readonly delete: (step: StepOf<'delete'>) => Promise<string>;
  readonly release: (step: StepOf<'release'>) => Promise<string>;
}

/** Executes steps independently, each by its kind. */
export function executeSteps(steps: readonly Step[], handlers: StepHandlers): Promise<StepResult[]> {
  return stepResults(steps, (step) => {
    switch (step.kind) {
      case 'write':
        return handlers.write(step);
      case 'mark':
        return handlers.mark(step);
      case 'delete':
        return handlers.delete(step);
      case 'release':
        return handlers.release(step);
      default:
        return unreachable(step);
    }
  });
}

/** The stamp that matches the value of a found key. Null: another program wrote the value. */
export function stampOfValue({ stamps, valueHash }: ObservedKey): Stamp | null {
  return stamps.find((stamp) => stamp.valueHash === valueHash) ?? null;
}

/** Splits items into batches of at most `size`. */
export function batchesOf<T>(items: readonly T[], size: number): T[][] {
  const batches: T[][] = [];
  for (let at = 0; at < items.length; at += size) batches.push(items.slice(at, at + size));
  return batches;
}

export function changedMeanwhile(key: string): TargetError {
  return new TargetError('conflict', `${key} was changed after it was read`);
}
