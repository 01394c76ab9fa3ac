import type { KeptCause } from '@env-cli/support';

/** A variable that the target does not accept. */
export interface VariableRefusal {
  readonly variable: string;
  /** The problem and its solution, without the value. */
  readonly reason: string;
  readonly cause?: KeptCause;
}

/** The wanted content of one key. In the layout `blob` the key holds all variables of the environment, otherwise one. */
export interface WantedKey {
  readonly key: string;
  /** The variables in the key, sorted. */
  readonly variables: readonly string[];
  readonly content: WantedContent;
  /** The secrets among them that the key still shows as plain values. Absent if there are none. */
  readonly exposed?: readonly string[];
}

/**
 * The content that a key should have.
 *
 * - `attributes` describes how the store keeps the value, such as the type of a parameter. It is part of `hash`, and empty if the
 *   store has only one way.
 * - `missing` names variables that the target does not accept. The value contains everything else, and the old values of these
 *   variables if the target has them.
 * - `refused`: the key cannot be written, as a whole or because of the variables in `refusals`. It keeps its content, because a
 *   write without these variables would delete them.
 * - `skipped`: the policy of the mirror omits the key. The environment counts as delivered, and its status names the variables.
 */
export type WantedContent =
  | {
      readonly kind: 'value';
      readonly bytes: Uint8Array;
      readonly attributes: string;
      readonly hash: string;
      /** For the stamp. */
      readonly fieldTypes?: string;
      readonly missing?: { readonly reason: string; readonly refusals: readonly VariableRefusal[] };
    }
  | {
      readonly kind: 'refused';
      readonly reason: string;
      readonly refusals: readonly VariableRefusal[];
      readonly skipped: boolean;
    };

/**
 * The wanted content of an environment. Only `left` makes its keys unwanted: it means that the environment is known to have left
 * the mirror. A failed read never means this.
 */
export type Source =
  | { readonly kind: 'wanted'; readonly keys: readonly WantedKey[] }
  /** `isDeleted`: a client deleted the environment. Otherwise the mirror, its selection or the copy of a region has ended. */
  | { readonly kind: 'left'; readonly isDeleted?: boolean }
  /** The environment could not be read or decrypted. The delivery must not change anything. */
  | { readonly kind: 'failed'; readonly problem: string; readonly refusals: readonly VariableRefusal[] };
