import type { HoldCause } from '@env-cli/support';

import { isKeptCause, keptSentences } from './kept-causes.ts';
import type { Manager, ObservedKey } from './observed.ts';
import type { Claim } from './ownership.ts';
import { isOwn } from './stamp.ts';
import type { Explanation } from './status.ts';
import type { VariableRefusal } from './wanted.ts';

/** The reason why a key does not get its wanted content. A `PENDING` hold ends after some time, all others need an operator. */
export interface Hold extends Explanation {
  readonly state: 'PENDING' | 'UNSYNCED' | 'BLOCKED_BY_POLICY';
  /** The variables that cause the problem. Empty if the key as a whole causes it. */
  readonly refusals: readonly VariableRefusal[];
  /** Set if the key is up to date after the step, except for the variables in `refusals`. */
  readonly partial?: true;
  /** Set if no drift policy may write, delete or import the key. */
  readonly needsPerson?: true;
  /** Whether the mirror's policy skips the key. Then nothing waits for it. */
  readonly skipped: boolean;
}

export const changedByOthers: Hold = {
  state: 'UNSYNCED',
  reason: 'another program changed it at the target, and the drift policy of the mirror is report',
  refusals: [],
  skipped: false,
};

export const deletedByOthers: Hold = {
  state: 'UNSYNCED',
  reason:
    'another program deleted it at the target, and the drift policy of the mirror is report. ' +
    'To write it again, change all of its variables or choose the policy overwrite',
  refusals: [],
  skipped: false,
};

export const toBeImported: Hold = {
  state: 'UNSYNCED',
  reason: 'another program changed it at the target, and the mirror imports the change',
  refusals: [],
  skipped: false,
};

export function blocked(reason: string): Hold {
  return { state: 'BLOCKED_BY_POLICY', reason, refusals: [], skipped: false };
}

export function foreignReason(
  found: ObservedKey,
  { writer, ownerlessKeys, existing }: Claim & { readonly existing?: string },
): string {
  const stamp = found.stamps.at(-1);
  if (found.remark !== undefined) return `another program owns this key: ${found.remark}`;
  if (stamp === undefined || (found.valueHash !== null && ownerlessKeys?.has(found.key))) {
    if (existing === undefined)
      return 'the key exists and has no owner, and its content differs: import it, give it the wanted value, or remove it';
    const state = found.isHidden ? 'and the target does not return its value' : 'with another value';
    return `it already exists at the target, ${state}. Remove it there, or let the mirror replace such values with --existing-variables replace`;
  }
  if (!isOwn(stamp, writer)) return `the key belongs to mirror ${stamp.mirror} of cluster ${stamp.clusterId}`;
  return `environment ${stamp.environment} has the same name at the target: rename one of the two`;
}

export function managedBy({ name }: Manager): Hold {
  return blocked(
    `it is managed by ${name}, so the mirror does not change it: unset its variables, or update the mirror with --adopt-managed`,
  );
}

const outranked = 'has the same place at the target and needs more approvals, so the mirror changes nothing there for this one';
const outrankedSteps = {
  'outranked-delivery': 'Use another name, or ask an administrator to protect this one in the same way',
  'outranked-withdrawal': 'To remove its variables, ask an administrator to protect its name in the same way',
} as const;

/** Why a mirror changes nothing for an environment that meets a protected one. */
export function outrankedBy(superior: string, kind: 'deliver' | 'withdraw'): Explanation {
  const cause = kind === 'deliver' ? 'outranked-delivery' : 'outranked-withdrawal';
  return { reason: `the protected environment ${superior} ${outranked}. ${outrankedSteps[cause]}`, cause };
}

/** A reason without names, for any reader of the environment. Null without a cause. */
export function publicSummaryOf(cause: HoldCause | undefined): string | null {
  if (cause === undefined) return null;
  if (isKeptCause(cause)) return `${keptSentences[cause]} Ask an administrator`;
  return `a protected environment ${outranked}. ${outrankedSteps[cause]}`;
}

/** Why a scan does not deliver a protected environment to a shared workload. */
export function takeoverReason(mirror: string, environment: string): string {
  return `an environment with fewer approvals has written some of its variables. To replace them, run \`env-cli mirror retry ${mirror} ${environment}\``;
}

export const protectedLeftoverReason =
  'it belongs to a protected environment that the mirror does not select: select it, or remove the object at the target';
