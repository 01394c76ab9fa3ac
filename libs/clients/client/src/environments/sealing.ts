import {
  decodeSealingKey,
  encodeSealedValue,
  type SecretComparison as WireComparison,
  SecretMatch as WireMatch,
} from '@env-cli/wire';

import { requireArguments } from '../arguments/checks.ts';
import type { Header } from '../calls/header.ts';
import type { CallOptions } from '../calls/options.ts';
import { EnvCliError } from '../errors/error.ts';

export interface SealRequest {
  /** The result of `sealingKey()`. It is not secret. */
  readonly publicKey: string;
  /** Defaults to `default`. */
  readonly namespace?: string;
  readonly environment: string;
  readonly variable: string;
  readonly value: string;
}

export interface SealingKeyOptions extends Omit<CallOptions, 'namespace'> {
  /** Returns the first key, which all backups contain. Defaults to false: the key of the newest data key. */
  readonly first?: boolean;
}

/** Values or sealed values by variable name. */
export type SecretCandidates = Readonly<Record<string, { readonly value: string } | { readonly sealed: string }>>;

export interface SecretComparison {
  readonly name: string;
  /**
   * `different` also if the variable is missing or not secret. `hidden`: the caller lacks the right `reveal`. `invalid`: the sealed
   * value does not open.
   */
  readonly match: 'equal' | 'different' | 'hidden' | 'invalid';
  /** Why the sealed value does not open. Otherwise empty. */
  readonly problem: string;
}

export interface CompareSecretsAnswer {
  readonly header: Header;
  readonly results: readonly SecretComparison[];
}

/**
 * Encrypts a value for one variable of one cluster, without a connection. Write the result as `{ sealed }`. Throws INVALID_FIELD for
 * a damaged key.
 */
export function seal(request: SealRequest): string {
  requireArguments('seal', [request]);
  const { publicKey, environment, variable, value } = request;
  const key = decodeSealingKey(publicKey.trim());
  if (key === null) {
    throw new EnvCliError({
      reason: 'INVALID_FIELD',
      message: 'the public key is damaged, or does not start with sealing-key:v1:',
    });
  }
  if (/\p{Surrogate}/u.test(value)) {
    throw new EnvCliError({
      reason: 'INVALID_FIELD',
      message: `the value of ${variable} must be a string that UTF-8 can encode`,
    });
  }
  return encodeSealedValue(key, { namespace: request.namespace || 'default', environment, variable }, value);
}

const matches: Readonly<Record<number, SecretComparison['match']>> = {
  [WireMatch.EQUAL]: 'equal',
  [WireMatch.DIFFERENT]: 'different',
  [WireMatch.INVALID]: 'invalid',
};

/** @internal */
export function secretComparisonOf({ name, match, problem }: WireComparison): SecretComparison {
  return { name, match: matches[match] ?? 'hidden', problem };
}
