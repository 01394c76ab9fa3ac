import { generateKeyPairSync } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type IncomingMessage, request as requestPlain, type ServerResponse } from 'node:http';
import { createServer, request as requestSecure, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { type ClientMetadata, type KoaContextWithOIDC, Provider } from 'oidc-provider';

interface ServerFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** Runs in place of the provider, which `next` calls. It imitates an outage, or a habit of another product. */
export type Interceptor = (context: KoaContextWithOIDC, next: () => Promise<unknown>) => Promise<unknown>;

export const webSecret = 'secret-of-the-web-client';

const dayS = 86_400;
const redirectsMax = 10;

const client: Omit<ClientMetadata, 'client_id'> = {
  application_type: 'native',
  redirect_uris: ['http://127.0.0.1/callback'],
  grant_types: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
};

/**
 * The package `oidc-provider` on this machine, with one person who agrees to everything.
 *
 * By its defaults, it requires PKCE, ignores `offline_access` without a prompt for consent, replaces the refresh token of a public client
 * at each use, and ends the login if a spent one returns. As at Dex, ID tokens last a day and contain the claims of their scopes.
 */
export class OidcIssuer extends EventEmitter<{ renewed: [] }> {
  readonly url: string;
  /** The refresh tokens that the provider received. */
  readonly received: string[] = [];
  idTokenS = dayS;
  email = 'bob@example.com';
  isEmailVerified = true;
  groups = ['payments'];
  /** The address at which {@link browse} has ended. */
  lastPage: URL | null = null;
  interceptor: Interceptor | null = null;
  readonly #server: Server;
  readonly #provider: Provider;
  readonly #ca: Buffer;
  #grantId = '';

  /** The clients are `env-cli`, and `desktop` with the secret `public`. A console has `console`, and `web` with a secret. */
  static async start(
    { caFile, certFile, keyFile }: ServerFiles,
    consoleOrigin = 'https://127.0.0.1',
    host = '127.0.0.1',
  ): Promise<OidcIssuer> {
    const server = createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) });
    await once(server.listen(0, host), 'listening');
    return new OidcIssuer(server, readFileSync(caFile), consoleOrigin);
  }

  private constructor(server: Server, ca: Buffer, consoleOrigin: string) {
    super();
    this.#server = server;
    this.#ca = ca;
    const { address, port } = server.address() as AddressInfo;
    this.url = `https://${address}:${port}`;
    const web = { ...client, application_type: 'web' as const, redirect_uris: [`${consoleOrigin}/ui/callback`] };
    this.#provider = new Provider(this.url, {
      clients: [
        { ...client, client_id: 'env-cli', token_endpoint_auth_method: 'none' },
        { ...client, client_id: 'desktop', client_secret: 'public', token_endpoint_auth_method: 'client_secret_post' },
        { ...web, client_id: 'console', token_endpoint_auth_method: 'none' },
        { ...web, client_id: 'web', client_secret: webSecret, token_endpoint_auth_method: 'client_secret_post' },
      ],
      jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ format: 'jwk' })] },
      features: { devInteractions: { enabled: false }, deviceFlow: { enabled: true }, revocation: { enabled: true } },
      claims: { email: ['email', 'email_verified'], groups: ['groups'] },
      conformIdTokenClaims: false,
      ttl: { IdToken: () => this.idTokenS },
      findAccount: (_context, sub) => ({
        accountId: sub,
        claims: () => ({ sub, email: this.email, email_verified: this.isEmailVerified, groups: this.groups }),
      }),
    });
    this.#provider.use((context, next) => this.interceptor?.(context as KoaContextWithOIDC, next) ?? next());
    this.#provider.on('grant.success', (context) => this.#record(context)).on('grant.error', (context) => this.#record(context));
    const serve = this.#provider.callback();
    server.on('request', (request, response) => {
      void (request.url!.startsWith('/interaction/') ? this.#agree(request, response) : serve(request, response));
    });
  }

  /** Acts as a browser: opens a page and follows its redirects. With `userCode`, it enters and confirms the code of a device. */
  async browse(page: string, userCode?: string): Promise<void> {
    const cookies = new Map<string, string>();
    const html = await this.#open(new URL(page), cookies);
    if (userCode === undefined) return;
    const xsrf = /name="xsrf" value="([^"]+)"/.exec(html)![1]!;
    await this.#open(new URL(page), cookies, new URLSearchParams({ xsrf, user_code: userCode, confirm: 'yes' }));
  }

  /** Ends the last login, as an administrator of the issuer can. */
  async endLogin(): Promise<void> {
    await (await this.#provider.Grant.find(this.#grantId))!.destroy();
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  #record({ oidc }: KoaContextWithOIDC): void {
    const token = oidc.body?.['refresh_token'];
    if (typeof token !== 'string') return;
    this.received.push(token);
    this.emit('renewed');
  }

  async #agree(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { params } = await this.#provider.interactionDetails(request, response);
    const accountId = '00u1';
    const grant = new this.#provider.Grant({ accountId, clientId: String(params['client_id']) });
    grant.addOIDCScope(String(params['scope']));
    this.#grantId = await grant.save();
    await this.#provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: this.#grantId } });
  }

  async #open(url: URL, cookies: Map<string, string>, form?: URLSearchParams, redirects = 0): Promise<string> {
    if (!['127.0.0.1', new URL(this.url).hostname].includes(url.hostname) || redirects > redirectsMax)
      throw new Error(`the browser does not open ${url.origin}`);
    this.lastPage = url;
    const headers = { cookie: [...cookies.values()].join('; '), 'content-type': 'application/x-www-form-urlencoded' };
    const options = { method: form === undefined ? 'GET' : 'POST', headers, ca: this.#ca, agent: false };
    const sent = (url.protocol === 'https:' ? requestSecure : requestPlain)(url, options).end(form?.toString());
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    for (const cookie of response.headers['set-cookie'] ?? []) cookies.set(cookie.split('=')[0]!, cookie.split(';')[0]!);
    const [body, { location }] = [await text(response), response.headers];
    return location === undefined ? body : await this.#open(new URL(location, url), cookies, undefined, redirects + 1);
  }
}
