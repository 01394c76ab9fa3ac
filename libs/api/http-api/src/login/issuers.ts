import { fetchOf, HttpClient, HttpError } from '@env-cli/http';
import * as oidc from 'openid-client';

import { Failure, refusal, tooBusy } from '../failure.ts';

/** An issuer at which people can log in. */
export interface LoginIssuer {
  readonly name: string;
  readonly url: string;
  readonly clientId: string;
  /** Empty for none. */
  readonly clientSecret: string;
  /** Besides `openid`. */
  readonly scopes: readonly string[];
  /** Trusted certificates as PEM. Empty for the CAs of Node.js. */
  readonly ca: string;
}

/** The random values that tie the response of an issuer to the start of its login. */
export interface LoginChecks {
  readonly pkceCodeVerifier: string;
  readonly expectedState: string;
  readonly expectedNonce: string;
}

export interface IssuedTokens {
  readonly token: string;
  readonly refreshToken: string | undefined;
}

/** Callers without an identity can cause calls of an issuer. Refreshes count as one address, which the others cannot lock out. */
const callsMax = 64;
const callsOfAddressMax = 16;
const refreshes = 'refresh';
const callLimits = { timeoutMs: 10_000, responseBytesMax: 256 * 1024 } as const;

/** Time for which the addresses of issuers are kept. */
const discoveryMs = 300_000;

const googleIssuer = 'https://accounts.google.com';

/** The parameters of a login page that request the scopes and a refresh token. */
export function scopeParameters(
  config: oidc.Configuration,
  scopes: readonly string[],
): { readonly scope: string; readonly prompt?: string; readonly access_type?: string } {
  const metadata = config.serverMetadata();
  const all = ['openid', ...scopes];
  // Google refuses `offline_access`. It gives a web client a refresh token only with `access_type`, and only after a prompt.
  if (metadata.issuer === googleIssuer)
    return { scope: all.filter((each) => each !== 'offline_access').join(' '), access_type: 'offline', prompt: 'consent' };
  // An issuer may ignore `offline_access` without a prompt for consent (OpenID Connect Core, section 11). Microsoft Entra needs none, and
  // refuses the prompt if only administrators may consent. Its metadata names its cloud.
  const needsConsent = all.includes('offline_access') && metadata['cloud_instance_name'] === undefined;
  return { scope: all.join(' '), ...(needsConsent && { prompt: 'consent' }) };
}

/** The code flow of OpenID Connect with PKCE. All methods reject with a `Failure`. */
export class Issuers {
  readonly #redirectUri: string;
  readonly #client = new HttpClient({ env: process.env, names: { ca: 'the settings of the issuer' } });
  /** By the settings of the issuer, so that a change applies at once. */
  readonly #discovered = new Map<string, oidc.Configuration>();
  #discoveredUntilMs = 0;
  /** The address of each running call. */
  readonly #callers: string[] = [];

  constructor(redirectUri: string) {
    this.#redirectUri = redirectUri;
  }

  /** Returns the address of the login page. */
  start(issuer: LoginIssuer, address: string): Promise<{ readonly url: string; readonly checks: LoginChecks }> {
    return this.#call(issuer, address, async (config) => {
      const checks = {
        pkceCodeVerifier: oidc.randomPKCECodeVerifier(),
        expectedState: oidc.randomState(),
        expectedNonce: oidc.randomNonce(),
      };
      const url = oidc.buildAuthorizationUrl(config, {
        redirect_uri: this.#redirectUri,
        ...scopeParameters(config, issuer.scopes),
        state: checks.expectedState,
        nonce: checks.expectedNonce,
        code_challenge: await oidc.calculatePKCECodeChallenge(checks.pkceCodeVerifier),
        code_challenge_method: 'S256',
      });
      return { url: url.href, checks };
    });
  }

  finish(issuer: LoginIssuer, query: string, checks: LoginChecks, address: string): Promise<IssuedTokens> {
    const url = Object.assign(new URL(this.#redirectUri), { search: query });
    return this.#call(issuer, address, async (config) => tokensOf(await oidc.authorizationCodeGrant(config, url, checks)));
  }

  refresh(issuer: LoginIssuer, refreshToken: string): Promise<IssuedTokens> {
    return this.#call(issuer, refreshes, async (config) =>
      tokensOf(await oidc.refreshTokenGrant(config, refreshToken), refreshToken),
    );
  }

  async #call<T>(issuer: LoginIssuer, address: string, work: (config: oidc.Configuration) => Promise<T>): Promise<T> {
    const callers = this.#callers;
    const isFull = callers.length >= callsMax && address !== refreshes;
    if (isFull || callers.filter((each) => each === address).length >= callsOfAddressMax)
      throw tooBusy(`${callers.length} logins wait for their issuers`);
    callers.push(address);
    try {
      return await work(await this.#discover(issuer));
    } catch (error) {
      throw error instanceof Failure ? error : failureOf(issuer, error);
    } finally {
      callers.splice(callers.indexOf(address), 1);
    }
  }

  async #discover(issuer: LoginIssuer): Promise<oidc.Configuration> {
    if (performance.now() > this.#discoveredUntilMs) {
      this.#discovered.clear();
      this.#discoveredUntilMs = performance.now() + discoveryMs;
    }
    const { url, clientId, clientSecret, ca } = issuer;
    const key = JSON.stringify(issuer);
    const proof = clientSecret === '' ? oidc.None() : oidc.ClientSecretPost(clientSecret);
    const options = { [oidc.customFetch]: fetchOf(this.#client, { ...callLimits, tls: { ca } }) };
    const config = this.#discovered.get(key) ?? (await oidc.discovery(new URL(url), clientId, undefined, proof, options));
    this.#discovered.set(key, config);
    return config;
  }
}

/** An issuer that returns no new refresh token still accepts the `earlier` one. */
function tokensOf({ id_token: token, refresh_token: next }: oidc.TokenEndpointResponse, earlier?: string): IssuedTokens {
  if (token === undefined) throw refusal('LOGIN_FAILED', 'the issuer returned no ID token. Log in again');
  return { token, refreshToken: next ?? earlier };
}

/** Names only the error code of the issuer, because descriptions and causes can contain tokens. */
function failureOf({ name }: LoginIssuer, error: unknown): Failure {
  const {
    cause,
    error: code = '',
    status: bodyStatus = 0,
  } = error as Error & { readonly error?: string; readonly status?: number };
  const status = cause instanceof Response ? cause.status : bodyStatus;
  if (cause instanceof HttpError || status === 429 || status >= 500) {
    const problem = cause instanceof HttpError ? cause.message : `HTTP status ${status}`;
    return refusal('ISSUER_UNAVAILABLE', `the issuer ${name} is not available: ${problem}. Try again later`);
  }
  const problem = /^[a-z_]{1,40}$/.test(code) ? `refused the login with ${code}` : 'sent a response that does not fit this login';
  return refusal('LOGIN_FAILED', `the issuer ${name} ${problem}. Log in again, or ask an administrator to check the issuer`);
}
