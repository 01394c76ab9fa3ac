/**
 * Our own fake of Microsoft Entra ID for one client with a secret. It is written from the documentation of the OAuth 2.0 client credentials flow, and
 * from the requests of `@azure/identity` 4.14. Vaults answer a request without a token with the challenge that "Authentication, requests and
 * responses" describes.
 */
import { randomUUID } from 'node:crypto';

import type { FakeRequest, FakeResponse } from './fake-http.ts';

export class EntraFake {
  readonly tenant = '11111111-2222-3333-4444-555555555555';
  readonly clientId = '66666666-7777-8888-9999-000000000000';
  clientSecret = 'the-client-secret-of-the-fake';
  /** A token of another authority, such as a Kubernetes cluster, that also proves the identity of the client. */
  readonly federatedToken = 'the-federated-token-of-the-fake';
  newToken: (scope: string) => string = () => randomUUID();
  readonly #tokens = new Map<string, string>();

  handle({ method, path, body }: FakeRequest, url: string): FakeResponse {
    if (method === 'GET' && path.endsWith('/.well-known/openid-configuration')) {
      const base = `${url}/${this.tenant}`;
      return {
        status: 200,
        body: {
          token_endpoint: `${base}/oauth2/v2.0/token`,
          authorization_endpoint: `${base}/oauth2/v2.0/authorize`,
          issuer: `${base}/v2.0`,
          jwks_uri: `${base}/discovery/v2.0/keys`,
        },
      };
    }
    if (method !== 'POST' || path !== `/${this.tenant}/oauth2/v2.0/token`) return { status: 404, body: { error: 'not_found' } };
    const form = new URLSearchParams(body);
    const isProven = form.get('client_secret') === this.clientSecret || form.get('client_assertion') === this.federatedToken;
    if (form.get('client_id') !== this.clientId || !isProven) {
      const text = 'AADSTS7000215: Invalid client secret provided.';
      return { status: 401, body: { error: 'invalid_client', error_description: text, error_codes: [7_000_215] } };
    }
    const scope = form.get('scope')!.split(' ')[0]!;
    const token = this.newToken(scope);
    this.#tokens.set(token, scope);
    return { status: 200, body: { token_type: 'Bearer', expires_in: 3_600, ext_expires_in: 3_600, access_token: token } };
  }

  /** Makes all tokens invalid. */
  revoke(): void {
    this.#tokens.clear();
  }

  /** The response to a request without a token for this resource; null if the token is valid. */
  challenge({ header }: FakeRequest, resource: string): FakeResponse | null {
    const token = header('authorization').replace(/^Bearer /, '');
    if (this.#tokens.get(token) === `${resource}/.default`) return null;
    const authenticate = `Bearer authorization="https://login.microsoftonline.com/${this.tenant}", resource="${resource}"`;
    return {
      status: 401,
      headers: { 'www-authenticate': authenticate },
      body: { error: { code: 'Unauthorized', message: 'AKV10000' } },
    };
  }
}
