// The command line loads this file on Node.js 20.0, where an import of `hash` by its name fails.
import * as crypto from 'node:crypto';
import { join } from 'node:path';
import { decodeJwt, errors, type JWTPayload, jwtVerify, type LocalJWKSet } from 'jose';

import { AddressTurns } from './address-turns.ts';
import { loadJson } from './https-document.ts';
import { audiencesOf, type IssuerSettings } from './issuer.ts';
import { IssuerKeys, type IssuerState } from './issuer-keys.ts';
import { TokenCache } from './token-cache.ts';
import type { TokenIdentity, TokenVerdict } from './token-verdict.ts';
import { clockToleranceS, verifyClaims } from './verify-claims.ts';

/** Length of a token in characters. */
export const tokenLengthMax = 16 * 1024;
const cacheBytesMax = 16 * 1_048_576;
/** A refused token is verified again after this time, because the clock or the issuer can have been the reason. */
const refusedMs = 10_000;
/** Signatures that are verified at the same time. The log syncs in the same thread pool. */
const runningMax = 2;
const waitingMax = 1_000;

export interface TokenVerifierOptions {
  /** The folder for the last good keys of each issuer. Null stores none. */
  readonly folder: string | null;
  readonly log: (message: string) => void;
  /** Milliseconds since 1970. Defaults to `Date.now`. */
  readonly now?: () => number;
  /** Defaults to {@link loadJson}. */
  readonly load?: typeof loadJson;
}

interface KnownIssuer {
  readonly settings: IssuerSettings;
  readonly text: string;
  readonly keys: IssuerKeys;
}

/**
 * Verifies OIDC tokens by the rules of their issuers. It remembers tokens by their hashes and never stores a token.
 *
 * Most calls have a known token, which {@link known} returns without a wait.
 */
export class TokenVerifier {
  readonly #options: Required<TokenVerifierOptions>;
  readonly #accepted = new TokenCache<{ readonly untilMs: number; readonly text: string; readonly identity: TokenIdentity }>(
    cacheBytesMax,
  );
  readonly #refused = new TokenCache<{ readonly untilMs: number; readonly text: string; readonly verdict: TokenVerdict }>(
    cacheBytesMax,
  );
  readonly #pending = new Map<string, Promise<TokenVerdict>>();
  readonly #signatures = new AddressTurns({ runningMax, waitingMax });
  /** Number of calls of `#forget`. */
  #forgotten = 0;
  #issuers: readonly KnownIssuer[] = [];

  constructor(options: TokenVerifierOptions) {
    this.#options = { now: Date.now, load: loadJson, ...options };
  }

  /** Sets the issuers. Keys of unchanged issuers are kept. Resolves when the keys of new issuers have been requested once. */
  async configure(issuers: readonly IssuerSettings[]): Promise<void> {
    const before = this.#issuers;
    this.#issuers = issuers.map((settings) => {
      const text = JSON.stringify(settings);
      return before.find((each) => each.text === text) ?? { settings, text, keys: this.#keysOf(settings) };
    });
    const added = this.#issuers.filter((each) => !before.includes(each));
    const removed = before.filter((each) => !this.#issuers.includes(each));
    for (const { keys } of removed) keys.stop();
    if (added.length + removed.length > 0) this.#forget();
    await Promise.all(added.map(({ keys }) => keys.start()));
  }

  stop(): void {
    for (const { keys } of this.#issuers) keys.stop();
  }

  /** Returns the identity of a token that was accepted before and has not ended. */
  known(token: string): TokenIdentity | null {
    return this.#accepted.get(crypto.hash('sha256', token, 'base64'), this.#options.now())?.identity ?? null;
  }

  /** `address` is the address of the client, without the port. */
  async verify(token: string, address: string): Promise<TokenVerdict> {
    const { now } = this.#options;
    const identity = this.known(token);
    if (identity !== null) return { kind: 'accepted', identity };
    if (token.length > tokenLengthMax) return { kind: 'rejected', why: `the token has more than ${tokenLengthMax} characters` };
    const id = crypto.hash('sha256', token, 'base64');
    const refused = this.#refused.get(id, now());
    if (refused !== null) return refused.verdict;
    let pending = this.#pending.get(id);
    if (pending === undefined) {
      pending = this.#judge(token, id, address).finally(() => this.#pending.delete(id));
      this.#pending.set(id, pending);
    }
    return await pending;
  }

  /** The age of the keys of each issuer in seconds, by the name of the issuer. Issuers without known keys are missing. */
  keyAges(): ReadonlyMap<string, number> {
    const ages = this.#issuers.map(({ settings, keys }) => [settings.name, keys.ageMs] as const);
    return new Map(ages.flatMap(([name, ageMs]) => (ageMs === null ? [] : [[name, Math.floor(ageMs / 1_000)]])));
  }

  /** The issuers whose keys are loaded. */
  issuerStates(): readonly IssuerState[] {
    return this.#issuers.flatMap(({ keys }) => keys.state ?? []);
  }

  /** Brings {@link issuerStates} up to date. Never rejects. */
  async checkIssuers(): Promise<void> {
    await Promise.all(this.#issuers.map(({ keys }) => keys.check()));
  }

  #keysOf(issuer: IssuerSettings): IssuerKeys {
    const { folder, load, log, now } = this.#options;
    const file = folder === null ? null : join(folder, `${issuer.name}.json`);
    // An issuer removes a key that is no longer safe.
    return new IssuerKeys({ issuer, file, load, log, now, onChanged: () => this.#forget() });
  }

  #forget(): void {
    this.#forgotten++;
    this.#accepted.clear();
    this.#refused.clear();
  }

  async #judge(token: string, id: string, address: string): Promise<TokenVerdict> {
    const forgotten = this.#forgotten;
    const { verdict, isFinal } = await this.#judgeByIssuers(token, address);
    // The issuers or their keys changed meanwhile, so the verdict can be wrong.
    if (forgotten !== this.#forgotten) return await this.#judge(token, id, address);
    const untilMs = this.#options.now() + refusedMs;
    if (verdict.kind === 'accepted') {
      const { identity } = verdict;
      this.#accepted.set(id, { untilMs: identity.endMs, text: [identity.principal, ...identity.groups].join(), identity });
    } else if (isFinal) {
      this.#refused.set(id, { untilMs, text: verdict.kind === 'rejected' ? verdict.why : '', verdict });
    }
    return verdict;
  }

  /** Several issuers can have the same URL. One of them has the key of the token. */
  async #judgeByIssuers(token: string, address: string): Promise<{ readonly verdict: TokenVerdict; readonly isFinal: boolean }> {
    let url: string | undefined;
    try {
      url = decodeJwt(token).iss;
    } catch {
      return { verdict: { kind: 'rejected', why: 'the token is not a JSON Web Token' }, isFinal: true };
    }
    let verdict: TokenVerdict | 'unknown-key' = {
      kind: 'rejected',
      why: 'the cluster has no issuer with the URL in the claim iss',
    };
    for (const issuer of this.#issuers.filter(({ settings }) => settings.url === url)) {
      const next = await this.#judgeByIssuer(token, issuer, address);
      verdict = next;
      if (next !== 'unknown-key' && next.kind !== 'keys-away') break;
    }
    if (verdict === 'unknown-key')
      return { verdict: { kind: 'rejected', why: 'the issuer has no key for this token' }, isFinal: false };
    return { verdict, isFinal: verdict.kind === 'rejected' || verdict.kind === 'expired' };
  }

  async #judgeByIssuer(token: string, { settings, keys }: KnownIssuer, address: string): Promise<TokenVerdict | 'unknown-key'> {
    const away = { kind: 'keys-away', issuer: settings.name } as const;
    if (keys.usable === null) await keys.reloadForUnknownKey();
    const { usable } = keys;
    if (usable === null) return away;
    const verdict = await this.#verifyWith(usable, token, settings, address);
    if (verdict !== 'unknown-key') return verdict;
    if (await keys.reloadForUnknownKey()) return await this.#verifyWith(keys.usable ?? usable, token, settings, address);
    return keys.isAway ? away : verdict;
  }

  async #verifyWith(
    keys: LocalJWKSet,
    token: string,
    issuer: IssuerSettings,
    address: string,
  ): Promise<TokenVerdict | 'unknown-key'> {
    const { now } = this.#options;
    try {
      const payload = await this.#signatures.run(address, () => payloadOf(token, keys, issuer, now()));
      return payload === 'busy' ? { kind: 'busy' } : verifyClaims(payload, issuer, now());
    } catch (error) {
      if (error instanceof errors.JWKSNoMatchingKey) return 'unknown-key';
      if (error instanceof errors.JWTExpired) return { kind: 'expired' };
      // The messages of `jose` contain names of claims, but no values.
      if (error instanceof errors.JOSEError) return { kind: 'rejected', why: error.message };
      throw error;
    }
  }
}

async function payloadOf(token: string, keys: LocalJWKSet, issuer: IssuerSettings, nowMs: number): Promise<JWTPayload> {
  const options = {
    issuer: issuer.url,
    audience: [...audiencesOf(issuer)],
    algorithms: [...issuer.algorithms],
    clockTolerance: clockToleranceS,
    currentDate: new Date(nowMs),
  };
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    // A token without `kid` can belong to each key of its type.
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failure) {
        if (!(failure instanceof errors.JWSSignatureVerificationFailed)) throw failure;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

/** Returns the claims of a token as JSON, without a verification. Null if it is no JSON Web Token. */
export function claimsOf(token: string): string | null {
  try {
    return JSON.stringify(decodeJwt(token));
  } catch {
    return null;
  }
}
