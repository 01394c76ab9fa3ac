import { create, type DescMethodUnary, type MessageShape } from '@bufbuild/protobuf';
import {
  Consistency as WireConsistency,
  ReadOptionsSchema,
  type ReadOptions as WireReadOptions,
  type ResponseHeader,
} from '@env-cli/wire';

import { boundsFrom, type Bounds } from './bounds.ts';
import { EnvCliError } from '../errors/error.ts';
import { remedyOf } from '../errors/grpc-errors.ts';
import { parseAddresses } from '../connection/address.ts';
import type { Members } from '../connection/members.ts';
import { type CallOptions, type Consistency, type ReadOptions, type View, wireViews } from './options.ts';
import type { ResponseWithHeader, ResponseByKind } from '../pipeline/pending-call.ts';
import type { CallKind } from '../pipeline/pipeline-codec.ts';
import type { Pipeline } from '../pipeline/pipeline.ts';
import { wireDuration, wireNumber } from '../encoding/numbers.ts';
import type { TokenStore } from './token.ts';
import { activeTraceparent } from './trace-context.ts';
import type { Repeatable, UnaryCalls } from './unary.ts';

/** Defaults of the client for options that a call omits. */
export interface CallDefaults {
  readonly namespace: string;
  readonly timeoutMs: number;
  readonly consistency: Consistency;
}

/** The options of a read as they are sent. */
interface SentReadOptions {
  readonly consistency: Consistency;
  /** The token of the caller or of the client; empty for none. */
  readonly token: string;
  readonly revision: number;
  readonly view: View;
  readonly home?: string | undefined;
}

/** The options of a read as they are sent, and the token generation when it was sent (see {@link TokenStore.observe}). */
export interface ReadAttempt {
  readonly options: SentReadOptions;
  readonly began: number;
}

/** What all services need to send calls: defaults, bounds, the read token, and the handling of response headers. */
export class Calls {
  readonly defaults: CallDefaults;
  readonly #members: Members;
  readonly #unary: UnaryCalls;
  readonly #pipeline: Pipeline;
  readonly #tokens: TokenStore;

  constructor(parts: {
    readonly defaults: CallDefaults;
    readonly members: Members;
    readonly unary: UnaryCalls;
    readonly pipeline: Pipeline;
    readonly tokens: TokenStore;
  }) {
    this.defaults = parts.defaults;
    this.#members = parts.members;
    this.#unary = parts.unary;
    this.#pipeline = parts.pipeline;
    this.#tokens = parts.tokens;
  }

  namespace(options: CallOptions): string {
    return options.namespace ?? this.defaults.namespace;
  }

  bounds(options: CallOptions, timeoutMs = options.timeoutMs ?? this.defaults.timeoutMs): Bounds {
    return boundsFrom(timeoutMs, options.signal, activeTraceparent());
  }

  /**
   * Sends a read. If the cluster was restored, the token that this client stores is invalid. The read is then sent again without
   * a token. A read that only the home can serve is sent again with its name.
   */
  async read<T>(
    options: ReadOptions,
    attempt: (read: ReadAttempt) => Promise<T>,
    mayForward: (refusal: EnvCliError) => boolean = () => true,
  ): Promise<T> {
    const clientToken = this.#clientTokenFor(options);
    try {
      return await attempt(this.#readWith(options, clientToken));
    } catch (error) {
      const home = options.home === undefined && (options.revision ?? 0) === 0 ? (error as EnvCliError).offeredHome : undefined;
      if (home !== undefined && mayForward(error as EnvCliError))
        return await atHome(home, (name) => attempt(this.#readWith({ ...options, home: name }, clientToken)));
      if (clientToken === '' || remedyOf(error as EnvCliError) !== 'without-token') throw error;
      this.#tokens.drop(clientToken);
      return await attempt(this.#readWith(options, ''));
    }
  }

  /** Returns options that several messages of one read can share, so that all of them have the same consistency. */
  readAttempt(options: ReadOptions): ReadAttempt {
    return this.#readWith(options, this.#clientTokenFor(options));
  }

  /** All pages use the same options and the same token, as the cluster requires. */
  pages<P>(
    options: ReadOptions,
    page: (pageToken: string, read: ReadAttempt) => Promise<P>,
    mayForward?: (refusal: EnvCliError) => boolean,
  ): (pageToken: string) => Promise<P> {
    let fixed: ReadAttempt | null = null;
    return async (pageToken) => {
      if (fixed !== null) return await page(pageToken, fixed);
      return await this.read(
        options,
        (read) => {
          fixed = read;
          return page(pageToken, read);
        },
        mayForward,
      );
    };
  }

  /** Sends a unary call. `began`: the token generation when a read started; null for a change. */
  async unary<M extends DescMethodUnary>(
    method: M,
    request: MessageShape<M['input']>,
    bounds: Bounds,
    how: { readonly repeatable: Repeatable; readonly began: number | null },
  ): Promise<MessageShape<M['output']>> {
    const response = await this.#unary.call(method, request, bounds, how.repeatable);
    const header = (response as { readonly header?: ResponseHeader }).header;
    if (header !== undefined) this.onHeader(header, how.began);
    return response;
  }

  /** Sends a read to the member at `address`, once. */
  async unaryAt<M extends DescMethodUnary>(
    address: string,
    method: M,
    request: MessageShape<M['input']>,
    bounds: Bounds,
  ): Promise<MessageShape<M['output']>> {
    const [parsed] = parseAddresses(address);
    const channel = await this.#members.connectTo(parsed!, bounds);
    try {
      return await channel.unary(method, request, bounds);
    } finally {
      channel.close();
    }
  }

  /** Sends a call over the pipeline. */
  pipelined<K extends CallKind>(
    kind: K,
    request: Uint8Array,
    bounds: Bounds,
    began: number | null,
    waitMs = 0,
    withHome?: (home: string) => Uint8Array,
  ): Promise<ResponseWithHeader<ResponseByKind[K]>> {
    return this.#pipeline.call(kind, request, bounds, began, waitMs, withHome);
  }

  /** Stores the token and the leader address of a response. */
  onHeader(header: ResponseHeader, began: number | null): void {
    this.#tokens.observe(header, began);
    this.#members.onLeaderReported(header.leaderAddress, header.stretched, began !== null);
  }

  /** Returns the token of this client if the read needs it: the caller passed none and requested read-your-writes. */
  #clientTokenFor(options: ReadOptions): string {
    const { token, consistency = this.defaults.consistency, revision = 0 } = options;
    if (token !== undefined) return '';
    // The client knows this revision from a response, so the member must have it.
    return consistency === 'read-your-writes' || (revision > 0 && consistency !== 'strong') ? this.#tokens.token : '';
  }

  #readWith(options: ReadOptions, clientToken: string): ReadAttempt {
    const consistency = options.consistency ?? this.defaults.consistency;
    const token = options.token ?? clientToken;
    const seesNewestToken = consistency === 'strong' || (clientToken !== '' && clientToken === this.#tokens.token);
    const { revision = 0, view = 'masked' } = options;
    return {
      options: { consistency, token, revision, view, home: options.home === false ? undefined : options.home },
      began: seesNewestToken ? this.#tokens.generation : -1,
    };
  }
}

const wireConsistencies = {
  strong: WireConsistency.STRONG,
  'read-your-writes': WireConsistency.READ_YOUR_WRITES,
  eventual: WireConsistency.EVENTUAL,
} as const;

/** Returns read options for a generated message. Throws INVALID_FIELD. */
export function wireReadOptions({ consistency, token, revision, view, home }: SentReadOptions): WireReadOptions {
  const freshness =
    typeof consistency === 'object'
      ? { consistency: WireConsistency.EVENTUAL, maxLag: wireDuration(consistency.maxLagMs, 'consistency.maxLagMs') }
      : { consistency: wireConsistencies[consistency] };
  return create(ReadOptionsSchema, {
    ...freshness,
    token,
    revision: wireNumber(revision, 'revision'),
    view: wireViews[view],
    home,
  });
}

/** Moves of the home that one read follows. */
const movesMax = 4;

async function atHome<T>(home: string, attempt: (home: string) => Promise<T>, movesLeft = movesMax): Promise<T> {
  try {
    return await attempt(home);
  } catch (error) {
    const next = (error as EnvCliError).offeredHome ?? home;
    if (next === home || movesLeft === 0) throw error;
    return await atHome(next, attempt, movesLeft - 1);
  }
}
