import { createHmac } from 'node:crypto';

import { create, type DescMethodUnary, fromBinary, type MessageInitShape, type MessageShape, toBinary } from '@bufbuild/protobuf';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import { hasHostName } from '@env-cli/connections';
import { Access, People } from '@env-cli/wire';

import type { Backend } from '../backend.ts';
import { Failure, invalidField, refusal } from '../failure.ts';
import type { Exchange } from '../listener/exchange.ts';
import { addressOfPeer } from '../peer-address.ts';
import { Issuers, type LoginChecks, type LoginIssuer } from './issuers.ts';
import type { Credentials, Login, LoginState } from './login.ts';
import { requireBinding, SealedCookie } from './sealed-cookie.ts';

const loginMsMax = 12 * 3_600_000;

/** Time for the user on the pages of the issuer. */
const attemptMsMax = 600_000;

/** The part of the remaining time of a token after which the page gets the next one. */
const refreshAfterShare = 2 / 3;

/** Time until the next refresh if the member could not verify a new token. */
const refreshRetryMs = 10_000;

/** Codes and refresh tokens must not reach another server that later gets the same name. */
type IssuerId = Pick<LoginIssuer, 'name' | 'url'>;

interface Attempt {
  readonly issuer: IssuerId;
  readonly checks: LoginChecks;
  readonly endMs: number;
}

interface StoredLogin extends Credentials {
  /** This browser has created the login of a person, so a logout ends it in the cluster. */
  readonly isOwn?: true;
  readonly refresh?: { readonly issuer: IssuerId; readonly token: string; readonly atMs: number };
}

export interface CookieLoginOptions {
  readonly backend: Backend;
  readonly publicUrl: URL;
  /** 32 bytes that all members know. Null until this member has them. */
  readonly key: () => Uint8Array | null;
  readonly issuers: () => Promise<readonly LoginIssuer[]>;
  /** Whether the cluster has people of its own. It is known once `issuers` has resolved. */
  readonly hasPeople: () => boolean;
}

/** Keeps an access token in cookies. The gate verifies it like any other, so the key of the cookies forges no identity. */
export class CookieLogin implements Login {
  readonly actions: Login['actions'] = {
    start: (exchange, field) => this.#start(exchange, field('issuer')),
    finish: (exchange, field) => this.#finish(exchange, field('query')),
    token: (exchange, field) => this.#acceptToken(exchange, field('token').trim()),
    link: (exchange, field) => this.#logIn(exchange, { case: 'loginLinkSecret', value: field('secret') }, field('label')),
    passkey: (exchange, field) => this.#logIn(exchange, { case: 'passkeyResponse', value: field('response') }, field('label')),
    refresh: (exchange) => this.#refresh(exchange),
    logout: (exchange) => this.#logOut(exchange),
  };
  readonly #options: CookieLoginOptions;
  readonly #issuers: Issuers;
  readonly #attempt = new SealedCookie<Attempt>('attempt', () => this.#key());
  readonly #login = new SealedCookie<StoredLogin>('login', () => this.#key());

  constructor(options: CookieLoginOptions) {
    this.#options = options;
    this.#issuers = new Issuers(new URL('/ui/callback', options.publicUrl).href);
  }

  async stateOf(exchange: Exchange): Promise<LoginState> {
    const login = this.#login.read(exchange);
    return {
      mode: 'login',
      loggedIn: login !== null,
      issuers: (await this.#options.issuers()).map(({ name }) => name),
      ...(this.#options.hasPeople() && { people: true, ...(hasHostName(this.#options.publicUrl) && { passkeys: true }) }),
      ...(login?.refresh && { refreshInMs: Math.max(0, login.refresh.atMs - Date.now()) }),
    };
  }

  credentialsOf(exchange: Exchange): Credentials | null {
    return exchange.caller.authorization === undefined ? this.#login.read(exchange) : null;
  }

  async #start(exchange: Exchange, name: string): Promise<object> {
    const { origin } = this.#options.publicUrl;
    if ((exchange.header('origin') ?? origin) !== origin)
      throw refusal('LOGIN_FAILED', `the issuer returns to another address than that of this page. Open ${origin}`);
    const issuer = await this.#issuerOf({ name });
    const { url, checks } = await this.#issuers.start(issuer, addressOfPeer(exchange.caller.address));
    this.#attempt.write(exchange, { issuer: { name, url: issuer.url }, checks, endMs: Date.now() + attemptMsMax });
    return { url };
  }

  async #finish(exchange: Exchange, query: string): Promise<object> {
    const attempt = this.#attempt.read(exchange);
    if (attempt === null)
      throw refusal(
        'LOGIN_FAILED',
        `this browser has started no login in the last ${attemptMsMax / 60_000} minutes. Log in again`,
      );
    const { issuer, checks } = attempt;
    const address = addressOfPeer(exchange.caller.address);
    const { token, refreshToken } = await this.#issuers.finish(await this.#issuerOf(issuer), query, checks, address);
    this.#attempt.delete(exchange);
    if (refreshToken === undefined) return this.#acceptToken(exchange, token);
    const refresh = { issuer, token: refreshToken, atMs: refreshTimeOf(await this.#verify(exchange, token)) };
    this.#login.write(exchange, { token, refresh, endMs: Date.now() + loginMsMax });
    return {};
  }

  async #acceptToken(exchange: Exchange, token: string): Promise<object> {
    this.#login.write(exchange, { token, endMs: await this.#verify(exchange, token) });
    return {};
  }

  async #refresh(exchange: Exchange): Promise<object> {
    const login = this.#login.read(exchange);
    if (login?.refresh === undefined) throw refusal('LOGIN_FAILED', 'there is no login that can be refreshed. Log in again');
    const { endMs, refresh } = login;
    try {
      const { token, refreshToken } = await this.#issuers.refresh(await this.#issuerOf(refresh.issuer), refresh.token);
      // The earlier refresh token is spent, so the new one must be stored even if this member is too busy to verify.
      const atMs = await this.#verify(exchange, token).then(refreshTimeOf, (error: unknown) => {
        if (endsLogin(error)) throw error;
        return Date.now() + refreshRetryMs;
      });
      this.#login.write(exchange, { token, endMs, refresh: { ...refresh, token: refreshToken!, atMs } });
      return {};
    } catch (error) {
      if (endsLogin(error)) this.#login.delete(exchange);
      throw error;
    }
  }

  /** The secret of the login is derived, so that a repeated request gets the same login, and no script learns it. */
  async #logIn(
    exchange: Exchange,
    proof: { readonly case: 'loginLinkSecret' | 'passkeyResponse'; readonly value: string },
    label: string,
  ): Promise<object> {
    const loginSecret = createHmac('sha256', this.#key())
      .update(`login ${requireBinding(exchange)} ${proof.value}`)
      .digest();
    const earlier = this.#login.read(exchange);
    const { token, expireTime } = await this.#call(exchange, People.method.logIn, { proof, loginSecret, label, browser: true });
    this.#login.write(exchange, { token, endMs: timestampMs(expireTime!), isOwn: true });
    // No browser has that login any more. If it stays, its person can still see and end it.
    if (earlier?.token !== token) await this.#end(exchange, earlier).catch(() => undefined);
    return {};
  }

  async #logOut(exchange: Exchange): Promise<object> {
    const login = this.#login.read(exchange);
    this.#attempt.delete(exchange);
    this.#login.delete(exchange);
    await this.#end(exchange, login);
    return {};
  }

  async #end(exchange: Exchange, login: StoredLogin | null): Promise<void> {
    if (login?.isOwn !== true) return;
    await this.#call(exchange, People.method.end, {}, login.token).catch((error: unknown) => {
      if (!endsLogin(error)) throw error;
    });
  }

  async #call<Method extends DescMethodUnary>(
    { caller, signal }: Exchange,
    method: Method,
    request: MessageInitShape<Method['input']>,
    token?: string,
  ): Promise<MessageShape<Method['output']>> {
    const own = { ...caller, authorization: token && `Bearer ${token}`, connection: undefined };
    const bytes = toBinary(method.input, create(method.input, request));
    const response = await this.#options.backend.unary({ method, caller: own, deadlineMs: Infinity, signal }, bytes);
    return fromBinary(method.output, response) as MessageShape<Method['output']>;
  }

  /** Returns until when a login can use a token. */
  async #verify({ caller, signal }: Exchange, token: string): Promise<number> {
    if (!/^[!-~]+$/.test(token)) throw invalidField('token', 'must be one word of printable ASCII characters');
    const bearer = { ...caller, authorization: `Bearer ${token}`, connection: undefined };
    const endMs = await this.#options.backend.identify({
      method: Access.method.whoAmI,
      caller: bearer,
      deadlineMs: Infinity,
      signal,
    });
    return Math.min(endMs, Date.now() + loginMsMax);
  }

  async #issuerOf({ name, url }: Partial<IssuerId>): Promise<LoginIssuer> {
    const issuer = (await this.#options.issuers()).find((each) => each.name === name && each.url === (url ?? each.url));
    if (issuer === undefined) throw refusal('LOGIN_FAILED', 'the cluster has no such issuer for people. Reload the page');
    return issuer;
  }

  #key(): Uint8Array {
    const key = this.#options.key();
    if (key === null) throw refusal('NOT_BOOTSTRAPPED', 'this member does not have the state of the cluster yet. Try again');
    return key;
  }
}

function endsLogin(error: unknown): boolean {
  return error instanceof Failure && error.httpStatus === 401;
}

function refreshTimeOf(tokenEndMs: number): number {
  return Math.round(Date.now() + (tokenEndMs - Date.now()) * refreshAfterShare);
}
