import { setTimeout as delay } from 'node:timers/promises';

import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { durationMs } from '@bufbuild/protobuf/wkt';
import {
  currentLagMsMax,
  type Environment,
  Environments,
  GetRequestSchema,
  GetResponseSchema,
  type Lag,
  WatchResponseSchema,
  WatchSetRequestSchema,
} from '@env-cli/wire';

import type { Backend } from '../backend.ts';
import { Failure, followingOffers } from '../failure.ts';
import type { Exchange } from '../listener/exchange.ts';
import type { ValuesQuery } from './values-query.ts';

const lagProblemHeader = 'env-cli-lag-problem';

/** Time between two reads if this region cannot watch the environment. */
const pollMs = 1_000;

export interface Reading {
  /** Undefined if the client has this state. */
  readonly environment: Environment | undefined;
  readonly etag: string;
  readonly revision: bigint;
  /** Size of the binary response. */
  readonly bytes: number;
  /** Empty while the state counts as current. */
  readonly lagHeaders: Readonly<Record<string, string>>;
}

function lagHeadersOf(lag: Lag | undefined): Reading['lagHeaders'] {
  const ageMs = lag?.age === undefined ? 0 : durationMs(lag.age);
  const problem = lag?.problem ?? '';
  if (ageMs < currentLagMsMax && problem === '') return {};
  return { age: String(Math.ceil(ageMs / 1_000)), ...(problem !== '' && { [lagProblemHeader]: problem }) };
}

/** Whether a client would judge two states alike: as current, as old, or as having a problem. */
export function isSameStanding(a: Reading['lagHeaders'], b: Reading['lagHeaders']): boolean {
  return Object.keys(a).length === Object.keys(b).length;
}

/** Reads and watches one environment for one request, with the rights of its caller. */
export class EnvironmentReader {
  readonly #backend: Backend;
  readonly #exchange: Exchange;
  readonly #query: ValuesQuery;
  readonly #historyId: string;
  /** The revision of this region up to which no change is new. Null if another region served the last read. */
  #seenRevision: bigint | null = null;
  /** The lag that a watch has last reported. A strong read has none, so its own result cannot be compared with the watch. */
  #lagHeaders: Reading['lagHeaders'] | null = null;

  constructor(backend: Backend, exchange: Exchange, query: ValuesQuery, historyId: string) {
    this.#backend = backend;
    this.#exchange = exchange;
    this.#query = query;
    this.#historyId = historyId;
  }

  /** Reads at the home if this region has no copy and offers to forward the call. */
  read(): Promise<Reading> {
    return followingOffers((home) => this.#readAt(home)).catch((error: unknown) => {
      if (!(error instanceof Failure) || error.info?.reason !== 'ENVIRONMENT_NOT_FOUND') throw error;
      // There is no tag, and a client must tell a deletion from a new cluster at the same address.
      const [clusterId = '', epoch = ''] = this.#historyId.split('.');
      throw error.withMetadata({ cluster_id: clusterId, epoch });
    });
  }

  /** Resolves when another read can have another result, also a refusal, or after `waitMs`. */
  async changed(waitMs: number): Promise<void> {
    const { signal } = this.#exchange;
    signal.throwIfAborted();
    const waiting = new AbortController();
    const end = (): void => waiting.abort(null);
    const timer = setTimeout(end, waitMs);
    signal.addEventListener('abort', end);
    try {
      const hasStarted = this.#seenRevision !== null && (await this.#watch(this.#seenRevision + 1n, waiting));
      if (!hasStarted) await delay(pollMs, undefined, { signal: waiting.signal }).catch(() => undefined);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
    }
  }

  async #readAt(home: string | undefined): Promise<Reading> {
    const exchange = this.#exchange;
    const { namespace, name, variable, options } = this.#query;
    // Each region counts its own revisions.
    const source = home === undefined ? this.#historyId : `${this.#historyId}.${home}`;
    const tags = [...(exchange.header('if-none-match') ?? '').matchAll(/"([\w.-]{1,100})-([1-9]\d{0,15})"/g)];
    const known = Number(tags.findLast((tag) => tag[1] === source)?.[2]);
    const unlessRevision = Number.isSafeInteger(known) ? BigInt(known) : 0n;
    const variables = variable === null ? [] : [variable];
    const request = create(GetRequestSchema, { namespace, name, variables, unlessRevision, options: { ...options, home } });
    const call = { method: Environments.method.get, caller: exchange.caller, deadlineMs: Infinity, signal: exchange.signal };
    const response = await this.#backend.unary(call, toBinary(GetRequestSchema, request));
    exchange.reserve(response.length);
    const { header, environment, lag } = await exchange.convert(response.length, (step) =>
      step(() => fromBinary(GetResponseSchema, response)),
    );
    if (environment === undefined) exchange.hold(-response.length);
    this.#seenRevision = home === undefined ? header!.revision : null;
    const revision = environment?.modifyRevision ?? unlessRevision;
    const lagHeaders = lagHeadersOf(lag);
    this.#lagHeaders ??= lagHeaders;
    return { environment, etag: `"${source}-${revision}"`, revision, bytes: response.length, lagHeaders };
  }

  /** The watch has the view of the read, so it ends with the same right. It decrypts nothing. Returns whether it had started. */
  async #watch(startRevision: bigint, waiting: AbortController): Promise<boolean> {
    const { namespace, name, options } = this.#query;
    const start = {
      namespace,
      scope: { case: 'name', value: name },
      view: options.view,
      namesOnly: true,
      startRevision,
    } as const;
    const request = create(WatchSetRequestSchema, { requests: [{ watchId: 1n, action: { case: 'start', value: start } }] });
    const call = {
      method: Environments.method.watchSet,
      caller: this.#exchange.caller,
      deadlineMs: Infinity,
      signal: waiting.signal,
    };
    let hasStarted = false;
    await this.#backend.stream(call, toBinary(WatchSetRequestSchema, request), (message) => {
      const { event, lag } = fromBinary(WatchResponseSchema, message);
      hasStarted ||= event.case === 'started';
      const lagHeaders = event.case === 'ended' ? this.#lagHeaders! : lagHeadersOf(lag);
      if (event.case === 'changes' || !isSameStanding(lagHeaders, this.#lagHeaders!)) waiting.abort(null);
      this.#lagHeaders = lagHeaders;
      return Promise.resolve();
    });
    return hasStarted;
  }
}
