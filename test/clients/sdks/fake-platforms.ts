import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import type { Env } from './driver.ts';

/** The values are those of docs/security/identities.md. */
export const platformClaims = {
  aws: { iss: 'https://aws.example', sub: 'arn:aws:iam::123456789012:role/payments' },
  azure: { iss: 'https://sts.windows.net/TENANT_ID/', oid: 'OBJECT_ID' },
  gcp: { iss: 'https://accounts.google.com', sub: 'UNIQUE_ID', email: 'ACCOUNT_EMAIL', email_verified: true },
  github: {
    iss: 'https://token.actions.githubusercontent.com',
    repository_owner_id: '1234',
    repository_id: '5678',
    environment: 'production',
    event_name: 'push',
  },
} as const;
export type Platform = keyof typeof platformClaims;

const role = { AccessKeyId: 'role', SecretAccessKey: 'planted', Token: 'planted', Expiration: '2100-01-01T00:00:00Z' };
const instanceMetadata: Env = {
  '/latest/meta-data/placement/region': 'eu-north-1',
  '/latest/meta-data/iam/security-credentials/': 'payments',
  '/latest/meta-data/iam/security-credentials/payments': JSON.stringify(role),
};

const xml = (fields: Env): string =>
  Object.entries(fields)
    .map(([name, content]) => `<${name}>${content}</${name}>`)
    .join('');
const stsResponse = (action: string, fields: Env): string =>
  xml({ [`${action}Response`]: xml({ [`${action}Result`]: xml(fields) }) });
const refusal = xml({ ErrorResponse: xml({ Error: xml({ Code: 'AccessDenied', Message: 'planted' }) }) });

/** A contract fake of the token services of AWS, Azure, Google and GitHub, written from their documentation. It checks no signature. */
export class FakePlatforms {
  readonly issuer = new TestIssuer();
  lifetimeS = 600;
  isRefusing = false;
  /** These replace the usual claims. */
  claims: Env = {};
  /** This many further requests for a token get no response. */
  requestsToIgnore = 0;
  /** The end of the last token. */
  endMs = 0;
  #folder = '';
  readonly #server = createServer((request, response) => {
    void this.#bodyFor(request).then((body) => response.writeHead(body === undefined ? 403 : 200).end(body ?? refusal));
  });

  async start(folder: string): Promise<void> {
    this.#folder = folder;
    writeFileSync(join(folder, 'pod-token'), 'of-the-pod');
    await this.issuer.replaceKeys('first', 'RS256');
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  /** The variables of a host. Each leads all sources to this server, which forwards nothing as a proxy. */
  env(host: string): Env {
    const url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    const withoutInstance = { AWS_REGION: 'eu-north-1', AWS_EC2_METADATA_DISABLED: 'true' };
    const own: Readonly<Record<string, Env>> = {
      ECS: { ...withoutInstance, AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/task` },
      EKS: {
        ...withoutInstance,
        AWS_ROLE_ARN: platformClaims.aws.sub,
        AWS_WEB_IDENTITY_TOKEN_FILE: join(this.#folder, 'pod-token'),
      },
      'App Service': { IDENTITY_ENDPOINT: `${url}/app`, IDENTITY_HEADER: 'app', AZURE_CLIENT_ID: 'web' },
    };
    return {
      HOME: this.#folder,
      HTTPS_PROXY: url,
      NO_PROXY: '127.0.0.1',
      AWS_ENDPOINT_URL_STS: url,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
      AZURE_POD_IDENTITY_AUTHORITY_HOST: url,
      GCE_METADATA_HOST: new URL(url).host,
      ACTIONS_ID_TOKEN_REQUEST_URL: `${url}/job?api-version=2.0`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job',
      ...own[host],
    };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #bodyFor(request: IncomingMessage): Promise<string | undefined> {
    const { headers, method } = request;
    const { pathname: path, searchParams: query } = new URL(request.url!, 'http://127.0.0.1');
    if (path === '/latest/api/token' && method === 'PUT') return 'session';
    if (headers['x-aws-ec2-metadata-token'] === 'session') return instanceMetadata[path];
    if (path === '/task') return JSON.stringify(role);
    if (this.isRefusing) return undefined;
    if (method === 'POST') return await this.#sts(new URLSearchParams(await text(request)), headers.authorization);
    if (path === '/job' && headers.authorization === 'Bearer job')
      return JSON.stringify({ value: await this.#sign('github', query.get('audience')) });
    if (path === '/computeMetadata/v1/instance/service-accounts/default/identity' && headers['metadata-flavor'] === 'Google')
      return await this.#sign('gcp', query.get('audience'));
    const isMachine = path === '/metadata/identity/oauth2/token' && headers['metadata'] === 'true' && !query.has('client_id');
    const isApp = path === '/app' && headers['x-identity-header'] === 'app' && query.get('client_id') === 'web';
    return isMachine || isApp ? JSON.stringify({ access_token: await this.#sign('azure', query.get('resource')) }) : undefined;
  }

  async #sts(form: URLSearchParams, authorization = ''): Promise<string | undefined> {
    const action = form.get('Action');
    if (action === 'AssumeRoleWithWebIdentity' && form.get('WebIdentityToken') === 'of-the-pod')
      return stsResponse(action, { Credentials: xml({ ...role, SessionToken: role.Token }) });
    if (action !== 'GetWebIdentityToken' || !/Credential=role\/\d+\/eu-north-1\/sts\//.test(authorization)) return undefined;
    return stsResponse(action, { WebIdentityToken: await this.#sign('aws', form.get('Audience.member.1')) });
  }

  #sign(platform: Platform, audience: string | null): Promise<string> {
    if (this.requestsToIgnore-- > 0) return new Promise(() => undefined);
    const exp = Math.ceil(Date.now() / 1000) + this.lifetimeS;
    this.endMs = exp * 1000;
    return this.issuer.sign({ ...platformClaims[platform], ...this.claims, aud: audience ?? '', exp });
  }
}
