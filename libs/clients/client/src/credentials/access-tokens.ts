import { Metadata } from '@grpc/grpc-js';

import { backoffMs } from '../connection/backoff.ts';
import { EnvCliError } from '../errors/error.ts';
import type { AccessToken, TokenFunction } from './credentials.ts';

/** Maximum duration of one request for a token. */
const sourceTimeoutMs = 30_000;
/** Delay before the source is asked again after a failure, or after it returned the same token. */
const retry = { initialMs: 1_000, maxMs: 60_000 } as const;
/** The part of the validity period of a token after which the client gets the next one. */
const renewAfterShare = 2 / 3;
const timerMsMax = 2 ** 31 - 1;

interface KnownToken {
  readonly text: string;
  /** Rises with each new token. */
  readonly generation: number;
  /** Milliseconds since 1970. Infinity if the token does not name its end. */
  readonly endMs: number;
}

/**
 * The access tokens of a client. The next token is requested after two thirds of the validity period, so that streams can move to
 * it before the old one ends.
 */
export class AccessTokens {
  readonly #source: TokenFunction;
  readonly #listeners: (() => void)[] = [];
  readonly #stopped = new AbortController();
  #current: KnownToken | null = null;
  #running: Promise<void> | null = null;
  #timer: NodeJS.Timeout | undefined;
  /** The number of the last token that the cluster refused. */
  #refused = -1;
  /** Consecutive requests without a new token. */
  #failures = 0;
  /** Why the last request failed. Null after a success. */
  #problem: string | null = null;

  constructor(source: TokenFunction) {
    this.#source = source;
  }

  /** The number of the token in use. 0 before the first one. */
  get generation(): number {
    return this.#current?.generation ?? 0;
  }

  /** Whether the token in use names its end, as tokens of issuers do and tokens of services do not. */
  get hasEnd(): boolean {
    return Number.isFinite(this.#current?.endMs);
  }

  /** Resolves when a token is known. Rejects with TOKEN_UNAVAILABLE if the source fails. */
  async ready(): Promise<void> {
    if (this.#current !== null && Date.now() < this.#current.endMs) return;
    await this.#load();
  }

  /** Creates the metadata of a call. */
  metadata(): Metadata {
    const metadata = new Metadata();
    if (this.#current !== null) metadata.set('authorization', `Bearer ${this.#current.text}`);
    return metadata;
  }

  /** Whether the cluster refused the token in use, and the next one has been requested. */
  get isReplacing(): boolean {
    return this.#refused === this.generation && this.#running !== null;
  }

  /** Whether the cluster has refused two attempts in a row, and a third one would not help. */
  isRefusedAgain({ reason }: EnvCliError, last: EnvCliError | null): boolean {
    if (last?.reason !== reason) return false;
    // A platform soon renews its token. Only a person replaces that of a service.
    const isSameServiceToken = this.#failures > 0 && this.#current?.text.startsWith('envcli_') === true;
    return reason === 'TOKEN_REJECTED' || (reason === 'TOKEN_EXPIRED' && isSameServiceToken);
  }

  /** If a token has expired because its source fails, the message names that failure. */
  explained(error: EnvCliError): EnvCliError {
    const { reason, details } = error;
    if (reason !== 'TOKEN_EXPIRED' || this.#problem === null) return error;
    const message = `the access token has expired, and its renewal failed: ${this.#problem}`;
    return new EnvCliError({ reason, message, details, cause: error });
  }

  /** Gets another token because the cluster refused the one with this number. Never rejects. */
  async replace(generation: number): Promise<void> {
    if (generation !== this.generation) return;
    this.#refused = generation;
    await this.#load().catch(() => undefined);
  }

  /** Calls `listener` after each change of the token. */
  onRenewed(listener: () => void): void {
    this.#listeners.push(listener);
  }

  close(): void {
    this.#stopped.abort();
    clearTimeout(this.#timer);
  }

  #load(): Promise<void> {
    this.#running ??= this.#request().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async #request(): Promise<void> {
    clearTimeout(this.#timer);
    try {
      const result = await this.#ask();
      const { token, expireTime } = typeof result === 'string' ? { token: result, expireTime: undefined } : result;
      const text = checkedToken(token);
      this.#problem = null;
      this.#accept(text, expireTime?.getTime() ?? endMsOf(text));
    } catch (error) {
      this.#failures++;
      this.#renewIn(this.#retryMs());
      this.#problem = (error as Error).message;
      const message = `no access token: ${this.#problem}`;
      throw new EnvCliError({ reason: 'TOKEN_UNAVAILABLE', message, cause: error });
    }
  }

  /** Combines the signals itself, because Node.js 20.0 has no `AbortSignal.any`. */
  async #ask(): Promise<string | AccessToken> {
    const ended = new AbortController();
    const end = (): void => ended.abort();
    const timer = setTimeout(end, sourceTimeoutMs).unref();
    this.#stopped.signal.addEventListener('abort', end);
    if (this.#stopped.signal.aborted) end();
    try {
      return await this.#source(ended.signal);
    } finally {
      clearTimeout(timer);
      this.#stopped.signal.removeEventListener('abort', end);
    }
  }

  #accept(text: string, endMs: number): void {
    if (text === this.#current?.text) {
      // The program that updates a file can be later than this client.
      this.#failures++;
      this.#renewIn(this.#retryMs());
      return;
    }
    this.#failures = 0;
    this.#current = { text, endMs, generation: this.generation + 1 };
    this.#renewIn((endMs - Date.now()) * renewAfterShare);
    for (const listener of this.#listeners) listener();
  }

  #retryMs(): number {
    return backoffMs(this.#failures, retry, Math.random());
  }

  /** A token without an end is replaced only after the cluster refused it. */
  #renewIn(delayMs: number): void {
    if (this.#stopped.signal.aborted || this.#current === null || this.#current.endMs === Infinity) return;
    this.#timer = setTimeout(
      () => void this.#load().catch(() => undefined),
      Math.min(Math.max(delayMs, retry.initialMs), timerMsMax),
    );
    this.#timer.unref();
  }
}

/** Removes the white space around a token. A variable that was filled from a file often ends with a line break. */
function checkedToken(token: unknown): string {
  const text = typeof token === 'string' ? token.trim() : '';
  if (text === '') throw new Error('the source returned no token');
  if (/\s/.test(text)) throw new Error('the token contains white space, so the source must contain more than the token');
  if (!/^[\x21-\x7e]+$/.test(text)) throw new Error('the token contains characters that are not printable ASCII');
  return text;
}

/** The end of a JSON Web Token in milliseconds since 1970. Infinity for other tokens. */
function endMsOf(token: string): number {
  try {
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as { readonly exp?: unknown };
    return typeof exp === 'number' ? exp * 1_000 : Infinity;
  } catch {
    return Infinity;
  }
}
