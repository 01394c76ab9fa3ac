import type { Label, Variable } from '@env-cli/keyspace';
import type { ConflictId, CrdtEnvironment, FederationEvent, Mark, Origin, SharedStep } from '@env-cli/regions';

import type { Cause, LinkGrant } from '../links/link-properties.ts';
import type { Policy } from '../policies/policy.ts';

/** In the order of their codes. `whole` contains all variables, and `updated` only the changed ones. */
export const takenKinds = ['whole', 'updated', 'recreated', 'deleted'] as const;

/** The properties of an environment that travel with it. */
export interface TakenLinks {
  /** Null without links. Empty if it has only templates. */
  readonly parents: readonly string[] | null;
  readonly grants: readonly LinkGrant[];
  readonly causes: readonly Cause[];
  /** Needs feature level 5, and counts only with `parents`. */
  readonly frozen?: boolean;
}

/** Replaces all policies of a copy. */
export interface TakePoliciesBody {
  readonly kind: 'take-policies';
  readonly placement: number;
  /** The command applies only while the tenure names this mark. */
  readonly mark: Mark | null;
  readonly policies: readonly Policy[];
}

/** A change or a state of an environment from another region. Its values are encrypted with the keys of this one. */
export interface TakenChange {
  /** The id of the placement. */
  readonly placement: number;
  readonly name: string;
  readonly kind: (typeof takenKinds)[number];
  readonly origin: Origin;
  /** The state before a change. Null if the environment did not exist, and in a fill. */
  readonly replaces: Mark | null;
  readonly version: number;
  readonly principal: string;
  readonly reason: Uint8Array;
  readonly labels: readonly Label[];
  readonly description: Uint8Array;
  readonly variables: readonly Omit<Variable, 'changedRevision'>[];
  readonly removed: readonly string[];
  readonly links?: TakenLinks | undefined;
}

/** One batch of a feed, of a fill, or of the deletion of a copy. */
export interface TakeChangesBody {
  readonly kind: 'take-changes';
  /** The batch applies only if each holding still has its token. */
  readonly placements: readonly { readonly id: number; readonly token: number }[];
  /** Their next token. */
  readonly token: number;
  /**
   * - `position`: the batch has all changes up to this revision of the source, and can have a part of the next one.
   * - `name`: the batch has all states of one placement up to this name. Null ends the fill or the deletion.
   */
  readonly reaches: { readonly position: number } | { readonly name: string | null };
  /** The work of the batch, as the proposer counted it. */
  readonly rows: number;
  readonly changes: readonly TakenChange[];
}

/** A shared environment as another region has it. Those with the same `sequence` changed together. */
export interface SharedState {
  readonly name: string;
  readonly sequence: number;
  readonly state: CrdtEnvironment;
}

/** One step for a shared placement. It applies only while this region is the same writer. */
export interface MergeSharedBody {
  readonly kind: 'merge-shared';
  readonly placement: number;
  readonly writer: string;
  /** The work of the step, as the proposer counted it. */
  readonly rows: number;
  readonly step: SharedStep;
  /** Empty unless the step is a merge. The values are encrypted with the keys of this region. */
  readonly states: readonly SharedState[];
}

/** The commands of a federation. Feature level 4. */
export type RegionBody =
  | { readonly kind: 'change-regions'; readonly event: FederationEvent }
  | TakeChangesBody
  | TakePoliciesBody
  | MergeSharedBody
  /** Removes conflicts of the namespace of the command. */
  | { readonly kind: 'dismiss-conflicts'; readonly conflicts: readonly ConflictId[] };

/** Number of conflicts that one command removes. Each can have the size of an environment. */
export const dismissedConflictsMax = 16;
