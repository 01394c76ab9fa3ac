import { encodeUtf8, hexOf, sha256 } from '@env-cli/support';

export type Strings = Readonly<Record<string, string>>;

/** A variable in the cluster. */
export interface StoredVariable {
  readonly name: string;
  readonly value: string | null;
  readonly secret: boolean;
  /** The keyed hash of a secret. */
  readonly valueHash: string;
  readonly modifyRevision: number;
  /** The ancestor that defines an inherited variable. */
  readonly origin?: string;
  readonly template?: { readonly text: string | null; readonly secret: boolean };
  readonly expireTime?: { getTime(): number };
}

export interface LinkGrant {
  readonly scope: string;
  /** Empty for all. */
  readonly variables: readonly string[];
}

export interface Links {
  readonly parents: readonly string[];
  readonly grants: readonly LinkGrant[];
}

/** An environment in the cluster. */
export interface StoredEnvironment {
  readonly name: string;
  /** Sorted by name. */
  readonly variables: readonly StoredVariable[];
  readonly labels: Strings;
  readonly description: string;
  readonly createRevision: number;
  readonly modifyRevision: number;
  readonly version: number;
  /** Present if all later versions are known to be inherited changes. */
  readonly ownVersion?: number;
  readonly links?: Links;
}

const hashBytes = 16;

export function hashOf(parts: readonly unknown[]): string {
  return hexOf(sha256(encodeUtf8(JSON.stringify(parts))).subarray(0, hashBytes));
}

/**
 * Users without the right to read Secrets see the result. They can get the keyed hash of a guess from an environment of their own,
 * so secrets enter with a salt that only the Secret contains.
 */
export function contentHash(variables: readonly StoredVariable[], salt: string): string {
  return hashOf(variables.map(({ name, secret, value, valueHash }) => [name, secret, secret ? [salt, valueHash] : value]));
}
