import type { Revision } from './revision.ts';

/** The types that a variable can declare, in the order of their codes. Code 0 means no declared type. */
export const variableTypes = ['string', 'number', 'boolean', 'json', 'url', 'duration', 'bytes'] as const;

export type VariableType = (typeof variableTypes)[number];

/**
 * A stored value. Values that were written without a declaration that they are not secret are sealed, even if the variable is not
 * secret.
 *
 * `plain` is the value in UTF-8. `sealed` was encrypted before it was proposed: `keyId` identifies the key (0 … 2^32 − 1),
 * `nonce` has 12 bytes, `bytes` is the ciphertext with its tag, and `plainLengthBytes` is the length of the plain value, which
 * masked views show.
 */
export type VariableValue =
  | { readonly kind: 'plain'; readonly bytes: Uint8Array }
  | {
      readonly kind: 'sealed';
      readonly keyId: number;
      readonly nonce: Uint8Array;
      readonly bytes: Uint8Array;
      readonly plainLengthBytes: number;
    };

/** A variable of an environment as an object. To read many variables, use a cursor. */
export interface Variable {
  readonly name: string;
  readonly value: VariableValue;
  readonly secret: boolean;
  /** The keyed hash of a secret or sealed value (16 bytes); null for a plain variable. Equal hashes mean equal values. */
  readonly hash: Uint8Array | null;
  readonly type: VariableType | null;
  /** UTF-8; empty if there is none. */
  readonly comment: Uint8Array;
  readonly changedRevision: Revision;
  /** Absent for an own value without an expiry. Feature level 4. */
  readonly details?: VariableDetails | undefined;
}

export type VariableContent = Omit<Variable, 'changedRevision'>;

export interface VariableDetails {
  /** When the value expires, in milliseconds since 1970. 0 for never. */
  readonly expireMs: number;
  /** The environment that defines the variable, and for which its value is sealed. Empty for an own value that is not a part. */
  readonly origin: string;
  /** If it is set, `value` and `hash` are those of the literal characters. */
  readonly template: Template | null;
}

/** `${ENVIRONMENT:VARIABLE|url}` in a template. */
export interface Reference {
  /** The offset in the literal bytes at which the value is inserted. */
  readonly at: number;
  /** Empty for the environment that has or inherits the template. */
  readonly environment: string;
  readonly variable: string;
  /** The value is percent-encoded. */
  readonly isUrl: boolean;
}

/** A template without its literal characters, which are stored like the value of a variable. */
export interface Template {
  /** The mark of the template itself. Its variable is also secret if a part is. */
  readonly secret: boolean;
  /** Sorted by offset. */
  readonly references: readonly Reference[];
  /** For each reference, a copy of the variable with its origin. Empty in a draft until the template is resolved. */
  readonly parts: readonly VariableContent[];
}
