import { fetchOf, HttpClient, HttpError } from '@env-cli/http';
import * as oidc from 'openid-client';

import { type CliError, refusedError } from '../errors/cli-error.ts';
import type { Io } from '../output/io.ts';
import { oneLine } from '../output/text.ts';
import { changeLogin, type Login, readLogins, type StoreLogin } from './logins.ts';

export type IssuerTokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers;

/** The parts of a login that a renewal does not change. */
type LoginSettings = Omit<Login, 'token' | 'endMs' | 'refreshToken'>;

/** The statuses with which a server says that it did not process a request. */
const unprocessedStatuses: readonly unknown[] = [429, 503];

/** Loads the addresses of an issuer. */
export async function discover(
  { env }: Io,
  { url, clientId, publicClientSecret = '' }: LoginSettings,
): Promise<oidc.Configuration> {
  const proof = publicClientSecret === '' ? oidc.None() : oidc.ClientSecretPost(publicClientSecret);
  try {
    return await oidc.discovery(new URL(url), clientId, undefined, proof, {
      [oidc.customFetch]: fetchOf(new HttpClient({ env })),
    });
  } catch (error) {
    throw refusedError(`cannot load the settings of the issuer ${url}: ${issuerErrorText(error)}`, connectionCauseOf(error));
  }
}

/** `refreshToken` is the last one, because an issuer can return none with the next tokens. */
export function loginOf(settings: LoginSettings, tokens: IssuerTokens, refreshToken: string | null): Login {
  const { id_token: token, refresh_token: next } = tokens;
  const claims = tokens.claims();
  if (token === undefined || claims === undefined) throw refusedError(`the issuer ${settings.issuer} returned no ID token`);
  const endMs = Math.min(claims.exp * 1_000, claims.iat * 1_000 + (settings.ageMsMax ?? Infinity));
  return { ...settings, token, endMs, refreshToken: next ?? refreshToken };
}

/**
 * Returns a login with a newer token than `seen`, and stores it. Without a refresh token, it returns the stored login until its end.
 * Throws a refusal if there is no valid token.
 */
export async function renewLogin(io: Io, endpoint: string, seen: Login): Promise<Login> {
  const stored = (): Login | undefined => readLogins(io.env)[endpoint];
  // An outage of the issuer shows here, before the refresh token is at risk.
  const config = seen.refreshToken === null ? null : await discover(io, seen);
  const result = await changeLogin(io.env, endpoint, async (store) => {
    const login = stored();
    if (login === undefined) throw endedError();
    const isValid = login.endMs > Date.now();
    if (isValid && (login.token !== seen.token || login.refreshToken === null)) return { login, isDone: true };
    if (login.refreshToken === null) throw endedError();
    // Another process has changed the login meanwhile, possibly to another issuer.
    if (config === null || login.refreshToken !== seen.refreshToken) return { login, isDone: false };
    // If this process was suspended and lost its lock, a logout or a new login counts more than its result.
    const storeIfSame: StoreLogin = (next) => (stored()?.token === login.token ? store(next) : undefined);
    return { login: await spendRefreshToken(config, login, login.refreshToken, storeIfSame), isDone: true };
  });
  return result.isDone ? result.login : await renewLogin(io, endpoint, result.login);
}

/**
 * Many issuers accept a refresh token once, and treat a second use as theft. So the token leaves the file before it is sent. It returns
 * only if the issuer cannot have used it.
 */
async function spendRefreshToken(
  config: oidc.Configuration,
  login: Login,
  refreshToken: string,
  store: StoreLogin,
): Promise<Login> {
  store({ ...login, refreshToken: null });
  let next: Login;
  try {
    next = loginOf(login, await oidc.refreshTokenGrant(config, refreshToken), refreshToken);
  } catch (error) {
    const cause = `the issuer ${login.issuer} did not renew it: ${issuerErrorText(error)}`;
    if (!isUnprocessed(error)) throw endedError(`, because ${cause}`);
    store(login);
    throw refusedError(`your login needs a new token, and ${cause}. Try again later`, connectionCauseOf(error));
  }
  store(next);
  return next;
}

/** Ends the refresh token at its issuer (RFC 7009). Returns why a copy of it can still work, or null. */
export async function revokeLogin(io: Io, login: Login): Promise<string | null> {
  if (login.refreshToken === null) return null;
  try {
    const config = await discover(io, login);
    if (config.serverMetadata().revocation_endpoint === undefined) return 'the issuer offers no revocation';
    await oidc.tokenRevocation(config, login.refreshToken, { token_type_hint: 'refresh_token' });
    return null;
  } catch (error) {
    return issuerErrorText(error).replaceAll(login.refreshToken, 'TOKEN');
  }
}

function endedError(why = ''): CliError {
  return refusedError(`your login has ended${why}. Run 'env-cli login'`);
}

/** `doctor` reads the failure of a connection. Other causes can contain tokens. */
function connectionCauseOf(error: unknown): ErrorOptions {
  const { cause } = error as Error;
  return cause instanceof HttpError ? { cause } : {};
}

/** Whether a request certainly had no effect at the issuer. */
function isUnprocessed(error: unknown): boolean {
  const { cause } = error as Error;
  if (!(cause instanceof HttpError)) return unprocessedStatuses.includes(statusOf(error));
  const isBeforeRequest = ['name-lookup', 'proxy', 'untrusted-server'].includes(cause.failure);
  return isBeforeRequest || cause.code === 'ECONNREFUSED';
}

/** The HTTP status of a response that `openid-client` refused. */
function statusOf(error: unknown): number | undefined {
  const { status, cause } = error as Error & { readonly status?: number };
  return cause instanceof Response ? cause.status : status;
}

/** The description by the issuer, or the failure of the connection. Other causes can contain tokens. */
export function issuerErrorText(error: unknown): string {
  const { message, cause, ...response } = error as Error & { readonly error?: string; readonly error_description?: string };
  if (cause instanceof HttpError) return cause.message;
  const status = statusOf(error);
  return oneLine(response.error_description ?? response.error ?? (status === undefined ? message : `HTTP status ${status}`));
}
