import type { Label, Reference, Revision, VariableType, VariableValue } from '@env-cli/keyspace';

import type { LinkGrant } from '../links/link-properties.ts';

/**
 * A variable in a write. Null means unchanged. For a new variable, null means no type, no comment, and not secret without a
 * `guess`; the value must be given.
 *
 * `hash` is the keyed hash of the value (16 bytes). It is required for every value that can belong to a secret.
 */
export interface VariableInput {
  readonly name: string;
  readonly value: VariableValue | null;
  readonly secret: boolean | null;
  readonly hash: Uint8Array | null;
  readonly type: VariableType | 'none' | null;
  /** UTF-8. An empty comment deletes the present one. */
  readonly comment: Uint8Array | null;
  /**
   * Present if apply determines the type of the variable, or whether the variable is secret. The value can then be sealed
   * although the variable is not secret.
   *
   * Null below feature level 3, and if the write declares both. Below level 3, the proposer has looked up whether the variable is
   * secret. If that changes before the write is applied, apply refuses the write with `secret-mark-changed`.
   */
  readonly facts: ValueFacts | null;
  /** Present for a template. `value` and `hash` are then those of its literal characters. Feature level 4. */
  readonly references?: readonly Reference[];
  /** When the value expires, in milliseconds since 1970, or 0 for never. If absent, an expiry stays until the value changes. Feature level 4. */
  readonly expireMs?: number;
  /** Only with a value or a template, and if `secret` is null. Feature level 9. */
  readonly guess?: SecretGuess;
}

/**
 * The proposer's opinion of a value without a declared mark. Apply knows whether the variable is new, and decides.
 *
 * - `proposed`: a new variable becomes a secret.
 * - `credential`: an existing variable becomes one too, if its value changes.
 * - `public`: the name is one that browsers get, and the value is a credential or a template. The write is refused if the variable
 *   would become a secret.
 */
export type SecretGuess = (typeof secretGuesses)[number];

/** In the order of their codes, from 1. */
export const secretGuesses = ['proposed', 'credential', 'public'] as const;

/** Facts about a sealed value, from the proposer. Apply cannot decrypt the value. */
export interface ValueFacts {
  /** The types that the value conforms to: bit n stands for `variableTypes[n]`. */
  readonly types: number;
  /**
   * The revision since which the variable has had this value in plain text, as far as the proposer knows. 0 if it has another
   * value.
   */
  readonly unchangedSince: Revision;
  /**
   * The client sent no value (feature level 4). The proposer copied the value that the variable has had since `unchangedSince`, also
   * if it is sealed. Apply refuses the write with `kept-value-changed` if the variable has changed since.
   */
  readonly isKept?: true;
}

/**
 * One step of a write. Each operation sees the results of the previous ones. All of them are applied at one revision, or none.
 *
 * - `create` is refused if the environment exists.
 * - `set` and `replace` are refused if it does not exist, unless `createIfAbsent` is true. `set` does not change other variables;
 *   `replace` deletes them.
 * - `unset` changes nothing if the variable is missing. `label` changes nothing if the label to remove is missing.
 * - `restore` returns the labels, the description, the variables and some properties (`propertyRules`) to an earlier revision. It
 *   creates a deleted environment again. It counts as up to `restoreRows` rows of the work limit.
 */
export type Operation =
  | {
      readonly kind: 'create';
      readonly environment: string;
      readonly labels: readonly Label[];
      /** UTF-8. */
      readonly description: Uint8Array;
      readonly variables: readonly VariableInput[];
    }
  | {
      readonly kind: 'set' | 'replace';
      readonly environment: string;
      readonly createIfAbsent: boolean;
      /** The client of a `replace` knows links, and sends only own variables. Feature level 4. */
      readonly isDefinition?: true;
      readonly variables: readonly VariableInput[];
    }
  | { readonly kind: 'unset'; readonly environment: string; readonly variables: readonly string[] }
  | { readonly kind: 'label'; readonly environment: string; readonly set: readonly Label[]; readonly remove: readonly string[] }
  | { readonly kind: 'describe'; readonly environment: string; readonly description: Uint8Array }
  | { readonly kind: 'set-parents'; readonly environment: string; readonly parents: readonly string[] }
  | {
      readonly kind: 'link-grants';
      readonly environment: string;
      readonly give: readonly LinkGrant[];
      readonly revoke: readonly string[];
      /** Removes all other grants. */
      readonly replaces: boolean;
    }
  | { readonly kind: 'delete'; readonly environment: string }
  | { readonly kind: 'restore'; readonly environment: string; readonly revision: Revision };

/**
 * A condition on the state before the first operation of a write. A deleted environment counts as absent.
 *
 * - `variable-has-text` compares sealed and secret values by `hash`. A plain value matches if the variable has not changed since
 *   the revision `unchangedSince`, at which the proposer compared the value. 0 never matches.
 * - `variable-equals` is used below feature level 3. It compares secrets by `hash` and plain values by `value`. The proposer has
 *   looked up whether the variable is secret, because a secret must not reach the log. If that changed, the condition fails.
 *   Earlier versions proposed only the hash for plain variables; it uses the key of the cluster.
 */
export type Condition =
  | { readonly kind: 'environment-absent'; readonly environment: string }
  | { readonly kind: 'environment-exists'; readonly environment: string }
  | { readonly kind: 'environment-at-revision'; readonly environment: string; readonly revision: Revision }
  | { readonly kind: 'variable-absent'; readonly environment: string; readonly variable: string }
  | {
      readonly kind: 'variable-at-revision';
      readonly environment: string;
      readonly variable: string;
      readonly revision: Revision;
    }
  | {
      readonly kind: 'variable-equals';
      readonly environment: string;
      readonly variable: string;
      readonly value: Uint8Array | null;
      readonly hash: Uint8Array | null;
    }
  | {
      readonly kind: 'variable-has-text';
      readonly environment: string;
      readonly variable: string;
      readonly hash: Uint8Array;
      readonly unchangedSince: Revision;
    };
