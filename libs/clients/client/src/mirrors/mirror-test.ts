import type { MirrorsTestResponse } from '@env-cli/wire';

import { type Header, headerOf } from '../calls/header.ts';

export interface MirrorTestStep {
  /**
   * `release` exists only in the test of a definition, `restore` only at targets that keep deleted objects, and `clean-up` only if an
   * earlier test left its probe.
   */
  readonly action: 'list' | 'create' | 'read' | 'change' | 'remove' | 'release' | 'restore' | 'clean-up';
  readonly result: 'ok' | 'failed' | 'not-checked';
  /** In the words of the vendor, such as `ssm:PutParameter`. If the step is `ok`, deliveries work without them. */
  readonly missingPermissions: readonly string[];
  /** The failure, or the reason why the step did not run. Can be empty. */
  readonly detail: string;
}

export interface MirrorTestAnswer {
  /** Its member made the calls to the target. */
  readonly header: Header;
  /** Whether no step failed. Steps can still be `not-checked`. */
  readonly passed: boolean;
  /** The name of the probe at the target. Empty if the test did not try to write. */
  readonly probe: string;
  readonly steps: readonly MirrorTestStep[];
  /** The probes that are still at the target. `unknown`: a write can have created it, and it cannot be read. */
  readonly remaining: readonly { readonly key: string; readonly state: 'exists' | 'unknown' | 'soft-deleted' }[];
}

export function mirrorTestOf({ header, passed, probe, steps, remaining }: MirrorsTestResponse): MirrorTestAnswer {
  return {
    header: headerOf(header),
    passed,
    probe,
    steps: steps.map(
      ({ action, result, missingPermissions, detail }) => ({ action, result, missingPermissions, detail }) as MirrorTestStep,
    ),
    remaining: remaining.map(({ key, state }) => ({ key, state }) as MirrorTestAnswer['remaining'][number]),
  };
}
