import type { DescMethodUnary, MessageShape } from '@bufbuild/protobuf';

import { backoffMs, type BackoffOptions } from '../connection/backoff.ts';
import { isExpired, expiredError, within, type Bounds } from './bounds.ts';
import type { Channel } from '../connection/channel.ts';
import { deferred } from './deferred.ts';
import { EnvCliError } from '../errors/error.ts';
import type { AccessTokens } from '../credentials/access-tokens.ts';
import { isFromMember, isStreamRefused, remedyOf } from '../errors/grpc-errors.ts';
import type { Members } from '../connection/members.ts';

/**
 * Whether a call can be sent again after a broken connection: `repeatable` for reads and idempotent changes, `once` for other
 * changes.
 */
export type Repeatable = 'repeatable' | 'once';

/**
 * Minimum remaining time for another attempt of a `once` call, in milliseconds. An attempt that times out would replace a known
 * outcome with an unknown one.
 */
export const attemptMsMin = 1000;

export interface UnaryOptions {
  readonly backoff: BackoffOptions;
  readonly random: () => number;
  readonly tokens: AccessTokens | null;
}

/** Sends unary calls, and repeats them if that is safe and the bounds allow it. */
export class UnaryCalls {
  readonly #members: Members;
  readonly #backoff: BackoffOptions;
  readonly #random: () => number;
  readonly #tokens: AccessTokens | null;

  constructor(members: Members, options: UnaryOptions) {
    this.#members = members;
    this.#backoff = options.backoff;
    this.#random = options.random;
    this.#tokens = options.tokens;
  }

  /** Rejects with an {@link EnvCliError}. */
  async call<M extends DescMethodUnary>(
    method: M,
    request: MessageShape<M['input']>,
    bounds: Bounds,
    repeatable: Repeatable,
  ): Promise<MessageShape<M['output']>> {
    let lastError: EnvCliError | null = null;
    for (let failures = 1; ; failures++) {
      const channel = await this.#channel(bounds, lastError);
      if (lastError !== null && repeatable === 'once' && bounds.deadlineMs - performance.now() < attemptMsMin) {
        throw expiredError(bounds, lastError, false);
      }
      const generation = this.#tokens?.generation ?? 0;
      try {
        return await channel.unary(method, request, bounds);
      } catch (error) {
        lastError = this.#onFailure(error as EnvCliError, { channel, bounds, lastError, repeatable });
      }
      if (remedyOf(lastError) === 'new-access-token') await this.#tokens?.replace(generation);
      const waitMs = Math.max(backoffMs(failures, this.#backoff, this.#random()), lastError.details.retryAfterMs ?? 0);
      const { promise, resolve } = deferred<void>();
      const timer = setTimeout(resolve, waitMs);
      const giveUp = expiredError.bind(null, bounds, lastError, false);
      await within(bounds, promise, giveUp).finally(() => clearTimeout(timer));
    }
  }

  async #channel(bounds: Bounds, lastError: EnvCliError | null): Promise<Channel> {
    for (;;) {
      try {
        return await this.#members.channel(bounds);
      } catch (error) {
        if (lastError === null) throw error;
        if (!isExpired(bounds) && this.#members.isWorthWaiting(error as EnvCliError, false)) continue;
        // The error of a member is more helpful than UNREACHABLE.
        throw (error as EnvCliError).reason === 'UNREACHABLE' ? expiredError(bounds, lastError, false) : error;
      }
    }
  }

  /** Throws the error that ends the call, or returns the error if the call can be sent again. */
  #onFailure(
    error: EnvCliError,
    attempt: {
      readonly channel: Channel;
      readonly bounds: Bounds;
      readonly lastError: EnvCliError | null;
      readonly repeatable: Repeatable;
    },
  ): EnvCliError {
    const { channel, bounds, lastError, repeatable } = attempt;
    const remedy = remedyOf(error);
    const timedOut = error.reason === 'DEADLINE_EXCEEDED' && !isFromMember(error);
    if (timedOut || isExpired(bounds)) {
      const outcomeUnknown = repeatable === 'once' && !isFromMember(error);
      throw expiredError(bounds, timedOut || error.reason === 'CANCELLED' ? lastError : error, outcomeUnknown);
    }
    if (remedy === 'same-session' && repeatable === 'once' && !isStreamRefused(error)) throw outcomeUnknownAfter(error);
    if (remedy === 'new-access-token' && this.#tokens?.isRefusedAgain(error, lastError) === false) return error;
    if (remedy !== 'again' && remedy !== 'elsewhere' && remedy !== 'same-session') throw error;
    if (remedy !== 'again') this.#members.failed(channel);
    return error;
  }
}

/** A `once` call was sent, and no response arrived. */
function outcomeUnknownAfter(error: EnvCliError): EnvCliError {
  return new EnvCliError({
    reason: 'OUTCOME_UNKNOWN',
    message: `${error.message}; the change may have been executed`,
    outcomeUnknown: true,
    cause: error,
  });
}
