import type { Federation } from '@env-cli/regions';

import type { Limits } from '../limits/cluster-limits.ts';
import type { PolicySet } from '../policies/policy-set.ts';
import type { MissingChecks } from '../policies/value-check.ts';

/** The cluster settings that apply to writes. */
export interface WriteSettings {
  readonly limits: Limits;
  /** The cluster refuses secrets in plain text. */
  readonly seals: boolean;
  /** The key of the cluster for hashes in conditions. */
  readonly hashKey: Uint8Array;
  readonly featureLevel: number;
  readonly federation: Federation | null;
  readonly policies: PolicySet;
  /** Receives the value checks that the command lacks. Null outside of a preview. */
  readonly missingChecks: MissingChecks | null;
}
