import type { Federation, Placed } from '@env-cli/regions';

import { Refused } from '../errors/refusal.ts';

/** The environments that a call concerns. */
export type Selection =
  { readonly namespace: string; readonly names: readonly string[] } | { readonly namespace: string; readonly prefix: string };

/** `isPast`: the read names its revisions, so no later write changes its result. */
export type ReadSelection = Selection & {
  readonly isPast: boolean;
  /** Only a home knows which environments are frozen or pending, so a strong read goes there if all names have one. */
  readonly needsHome?: boolean;
  /** Whether the method accepts the home `*`. */
  readonly canSpan?: boolean;
  /** The placements for which the read needs no current copy. */
  readonly skips?: (federation: Federation, placed: Placed) => boolean;
};

export function homeWithoutPlacement(): Refused {
  return new Refused({ code: 'invalid', field: 'home', problem: 'is allowed only if all names are in placements with one home' });
}
