import type { Failure, Step, StepResult } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

/** Whether the next call would probably fail too. A refusal or a conflict concerns only its own variable. */
export function endsDelivery({ class: failureClass }: Failure): boolean {
  return failureClass !== 'refused' && failureClass !== 'conflict';
}

/** Executes steps one after the other. After a failure that {@link endsDelivery}, the rest get that failure without a call. */
export async function inSequence(steps: readonly Step[], execute: (step: Step) => Promise<void>): Promise<StepResult[]> {
  const results: StepResult[] = [];
  let ending: Failure | null = null;
  for (const step of steps) {
    const failure: Failure | null = ending ?? (await failureOf(() => execute(step)));
    if (failure !== null && endsDelivery(failure)) ending = failure;
    results.push({ key: step.key, failure, version: '' });
  }
  return results;
}

/** Null if the work succeeded. */
export async function failureOf(work: () => Promise<unknown>): Promise<Failure | null> {
  try {
    await work();
    return null;
  } catch (error) {
    if (error instanceof TargetError) return error.failure;
    throw error;
  }
}
