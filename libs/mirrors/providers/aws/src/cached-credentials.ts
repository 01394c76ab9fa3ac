import { TargetError } from '@env-cli/outbox';

import type { AwsCredentials, CredentialSource } from './credentials.ts';
import { targetErrorOf } from './failure.ts';

/** Time between the renewal and the expiration of credentials, in milliseconds. The SDK uses the same value. */
const renewalMarginMs = 300_000;
/**
 * Interval for reading credentials without an expiration date again, in milliseconds. An agent can have written new ones to their
 * file.
 */
const rereadMs = 60_000;
/**
 * Time limit for a credential source, in milliseconds. It is below the limit of the call that needs the credentials, so that the
 * error names the source.
 */
const credentialsMsMax = 10_000;

/**
 * Credentials of one source for several clients of the SDK.
 *
 * The SDK keeps credentials without an expiration date until the process stops. This class reads them again regularly, and after
 * AWS has rejected them.
 */
export class CachedCredentials {
  /** For the configuration of a client. `memoized` makes the SDK ask for the credentials before every call. */
  readonly provider = Object.assign((options?: object) => this.#current(options ?? {}), { memoized: true });
  readonly #doing: string;
  readonly #source: CredentialSource;
  readonly #limitMs: number;
  #cached: { readonly credentials: AwsCredentials; readonly staleAtMs: number } | null = null;
  #reading: Promise<AwsCredentials> | null = null;

  /** `doing` names the source in error messages. */
  constructor(doing: string, source: CredentialSource, limitMs: number = credentialsMsMax) {
    this.#doing = doing;
    this.#source = source;
    this.#limitMs = limitMs;
  }

  /** Makes the next call read the credentials again. */
  invalidate(): void {
    this.#cached = null;
  }

  #current(options: object): Promise<AwsCredentials> {
    if (this.#cached !== null && Date.now() < this.#cached.staleAtMs) return Promise.resolve(this.#cached.credentials);
    this.#reading ??= this.#renewed(options).finally(() => (this.#reading = null));
    return this.#reading;
  }

  async #renewed(options: object): Promise<AwsCredentials> {
    const old = this.#cached?.credentials;
    try {
      const credentials = await this.#read(options);
      const soonestMs = Date.now() + rereadMs;
      // New credentials are used for some time even if they seem to have expired, because the clock of this member can be wrong.
      const staleAtMs =
        credentials.expiration === undefined ? soonestMs : Math.max(soonestMs, endMsOf(credentials) - renewalMarginMs);
      this.#cached = { credentials, staleAtMs };
      return credentials;
    } catch (error) {
      // If the source fails temporarily, the old credentials are still valid. A refusal needs an operator.
      const isRefused = error instanceof TargetError && error.class === 'refused';
      if (old === undefined || endMsOf(old) <= Date.now() || isRefused) throw error;
      this.#cached = { credentials: old, staleAtMs: Math.min(Date.now() + rereadMs, endMsOf(old)) };
      return old;
    }
  }

  async #read(options: object): Promise<AwsCredentials> {
    const limit = AbortSignal.timeout(this.#limitMs);
    // The time limit must also apply to sources that cannot be aborted, such as a `credential_process`.
    const late = new Promise<never>((_, reject) => {
      const error = new TargetError('timed-out', `${this.#doing}: no response within ${this.#limitMs} ms`);
      limit.addEventListener('abort', () => reject(error), { once: true });
    });
    try {
      return await Promise.race([this.#source(options, limit), late]);
    } catch (error) {
      throw targetErrorOf(error, this.#doing);
    }
  }
}

function endMsOf({ expiration }: AwsCredentials): number {
  return expiration?.getTime() ?? Number.POSITIVE_INFINITY;
}
