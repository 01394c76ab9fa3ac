/** `restore` exists only at targets that keep deleted objects, and `clean-up` only if an earlier test left its probe. A request must ask for `release`. */
export type ProbeAction = 'list' | 'create' | 'read' | 'change' | 'remove' | 'release' | 'restore' | 'clean-up';

export interface ProbeStep {
  readonly action: ProbeAction;
  readonly result: 'ok' | 'failed' | 'not-checked';
  /** In the words of the vendor. If the step is `ok`, deliveries work without them. */
  readonly missingPermissions: readonly string[];
  /** The failure, or the reason why the step did not run. Can be empty. */
  readonly detail: string;
}

/** A probe that is still at the target. `unknown`: a write can have created it, and the target cannot be read. */
export interface RemainingProbe {
  readonly key: string;
  readonly state: 'exists' | 'unknown' | 'soft-deleted';
}

/** The result of the test of a target. It contains no value. */
export interface ProbeReport {
  /** The name of the probe at the target. Empty if the test only reads. */
  readonly key: string;
  readonly steps: readonly ProbeStep[];
  readonly remaining: readonly RemainingProbe[];
}

const usualActions: readonly ProbeAction[] = ['list', 'create', 'read', 'change', 'remove'];

/** Sorts the steps, and adds those that did not run because of `reason`. */
export function completeSteps(steps: readonly ProbeStep[], reason: string): readonly ProbeStep[] {
  const notChecked = { result: 'not-checked', missingPermissions: [], detail: reason } as const;
  return [
    ...usualActions.map((action) => steps.find((step) => step.action === action) ?? { action, ...notChecked }),
    ...steps.filter(({ action }) => !usualActions.includes(action)),
  ];
}
