import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

import { EnvCliError, type Identity, type LoginOption } from '@env-cli/client';
import { scopeParameters } from '@env-cli/http-api';
import { groupsProblem, isUnverified } from '@env-cli/identity';
import * as oidc from 'openid-client';

import { CliError, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { acceptsToken, tokenVariableOf } from '../../settings/credentials.ts';
import { discover, issuerErrorText, type IssuerTokens, loginOf, revokeLogin } from '../../settings/login-tokens.ts';
import { changeLogin, type Login, readLogins, type StoreLogin } from '../../settings/logins.ts';
import { openBrowser } from './open-browser.ts';

export interface LoginFlags {
  readonly issuer?: string;
  readonly device?: boolean;
  readonly port?: number;
}

/** Time for the login in the browser. */
const loginTimeoutMs = 300_000;
/** The address for the response of the browser to this program (RFC 8252, section 7.3). */
const callbackPath = '/callback';

/** `env-cli login`. */
export async function login(invocation: Invocation, flags: LoginFlags): Promise<void> {
  const { settings } = invocation;
  if (settings.tls === null) throw usageError('a login needs TLS. Set --ca, or use a context with a CA');
  if (!acceptsToken(settings)) {
    throw usageError(
      `the client certificate of ${settings.origins.cert.from} counts more than a login. Select a context without a certificate, and omit --cert and ENV_CLI_CERT`,
    );
  }
  const options = await withClient(invocation, (client) => client.identities.loginOptions(), { credentials: null });
  await loginWith(invocation, selectedIssuer(options, flags.issuer), flags);
}

/** Logs in at an issuer, and stores the login if the cluster accepts it. */
export async function loginWith(invocation: Invocation, option: LoginOption, flags: LoginFlags): Promise<void> {
  const { io, settings } = invocation;
  const { scopes, groupsClaim, ...issuer } = option;
  const config = await discover(io, issuer);
  const tokens = await (
    flags.device === true ? withDevice(io, config, scopes) : withBrowser(io, config, scopes, flags.port ?? 0)
  ).catch((error: unknown) => {
    throw error instanceof CliError ? error : refusedError(`the login failed: ${issuerErrorText(error)}`);
  });
  const issued = loginOf(issuer, tokens, null);
  const claims = tokens.claims()!;
  const { principal, expireTime } = await identityOf(invocation, issued, claims);
  // The cluster can limit the age of tokens. The same limit applies to the next tokens of this login.
  const endMs = expireTime?.getTime() ?? issued.endMs;
  const next = endMs < issued.endMs ? { ...issued, endMs, ageMsMax: endMs - claims.iat * 1_000 } : issued;
  await changeLogin(io.env, settings.endpoint, (store) => store(next));
  await printMessage(io, `You are logged in as ${principal}.`);
  const stronger =
    (settings.connection?.token ? settings.origins.endpoint.from : tokenVariableOf(io)) ??
    (settings.tokenFile === undefined ? undefined : '--token-file');
  const notes = [
    next.refreshToken === null
      ? `The login ends at ${formatTime(new Date(endMs))}, because the issuer returned no refresh token. Most issuers need --scope offline_access in 'env-cli issuer create'.`
      : null,
    groupsProblem(claims, { name: issuer.issuer, groupsClaim }),
    stronger === undefined ? null : `The login has no effect while ${stronger} is set.`,
  ];
  for (const note of notes) if (note !== null) await printMessage(io, note);
}

/** `env-cli logout`. */
export async function logout({ io, settings }: Invocation): Promise<void> {
  const stored = (): Login | undefined => readLogins(io.env)[settings.endpoint];
  // Another process can replace the refresh token until this one has the lock.
  const take = (store: StoreLogin): Login | undefined => {
    const newest = stored();
    store(null);
    return newest;
  };
  const deleted = stored() && (await changeLogin(io.env, settings.endpoint, take));
  await printMessage(io, deleted ? 'Your login was deleted from this machine.' : 'You are not logged in.');
  const problem = deleted && (await revokeLogin(io, deleted));
  if (problem) await printMessage(io, `Note: a copy of your login can work until you end your session at the issuer: ${problem}`);
}

/** The cluster does not tell a client why it refuses a token. The claims show one cause that the user can correct. */
async function identityOf(invocation: Invocation, { issuer, token }: Login, claims: oidc.IDToken): Promise<Identity> {
  try {
    return await withClient(invocation, (client) => client.access.whoAmI(), { credentials: () => Promise.resolve(token) });
  } catch (error) {
    if (!(error instanceof EnvCliError) || error.reason !== 'TOKEN_REJECTED') throw error;
    const next = isUnverified(claims, 'email')
      ? 'Your e-mail address is not verified there. Verify it, and log in again'
      : `Ask an administrator whether you are blocked, and whether the rules of the issuer fit your claims: ${oneLine(Object.keys(claims).join(', '))}`;
    throw refusedError(`the cluster refuses your token of the issuer ${issuer}. ${next}`);
  }
}

/** The issuer with this name, or the only one. */
export function selectedIssuer(options: readonly LoginOption[], name: string | undefined): LoginOption {
  const names = options.map(({ issuer }) => issuer).join(', ');
  if (options.length === 0)
    throw refusedError("the cluster has no issuer for people. An administrator can add one: 'env-cli issuer create --help'");
  const found = name === undefined ? options : options.filter(({ issuer }) => issuer === name);
  if (found.length === 1) return found[0]!;
  throw usageError(
    name === undefined
      ? `the cluster has several issuers. Set --issuer to one of ${names}`
      : `people cannot log in with the issuer ${name}. Set --issuer to one of ${names}`,
  );
}

/** Opens the login page. The response goes to a port of this machine, and only this process can use it (RFC 7636). */
async function withBrowser(io: Io, config: oidc.Configuration, scopes: readonly string[], port: number): Promise<IssuerTokens> {
  const server = createServer();
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  try {
    const own = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const pkceCodeVerifier = oidc.randomPKCECodeVerifier();
    const [expectedState, expectedNonce] = [oidc.randomState(), oidc.randomNonce()];
    const page = oidc.buildAuthorizationUrl(config, {
      redirect_uri: `${own}${callbackPath}`,
      ...scopeParameters(config, scopes),
      state: expectedState,
      nonce: expectedNonce,
      ...(await challengeOf(pkceCodeVerifier)),
    });
    const response = responseOf(server, own, expectedState, io.interrupted);
    await printMessage(io, `Log in with your browser: ${page.href}`);
    openBrowser(io, page.href);
    const checks = { pkceCodeVerifier, expectedState, expectedNonce, idTokenExpected: true };
    return await oidc.authorizationCodeGrant(config, await response, checks);
  } finally {
    server.close();
    server.closeAllConnections();
  }
}

async function challengeOf(verifier: string): Promise<Readonly<Record<string, string>>> {
  return { code_challenge: await oidc.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256' };
}

/** Shows a code for a browser on another machine (RFC 8628). Keycloak can require PKCE here too, and other issuers ignore it. */
async function withDevice(io: Io, config: oidc.Configuration, scopes: readonly string[]): Promise<IssuerTokens> {
  const verifier = oidc.randomPKCECodeVerifier();
  const { scope } = scopeParameters(config, scopes);
  const started = await oidc.initiateDeviceAuthorization(config, { scope, ...(await challengeOf(verifier)) });
  await printMessage(io, oneLine(`Open ${started.verification_uri} and enter the code ${started.user_code}`));
  const signal = AbortSignal.any([io.interrupted, AbortSignal.timeout(loginTimeoutMs)]);
  return await oidc.pollDeviceAuthorizationGrant(config, started, { code_verifier: verifier }, { signal });
}

/** Resolves with the address that the issuer sends the browser to. Ignores requests that do not belong to this login. */
function responseOf(server: Server, own: string, state: string, interrupted: AbortSignal): Promise<URL> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.any([interrupted, AbortSignal.timeout(loginTimeoutMs)]);
    signal.addEventListener('abort', () => reject(refusedError('the login in the browser was not completed')));
    server.on('request', (request, response) => {
      const url = new URL(request.url ?? '/', own);
      if (url.pathname !== callbackPath || url.searchParams.get('state') !== state) {
        response.writeHead(404).end();
        return;
      }
      response.setHeader('content-type', 'text/plain; charset=utf-8').setHeader('connection', 'close');
      response.end('You can close this page and return to the command line.\n', () => resolve(url));
    });
  });
}
