import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { STSClient } from '@aws-sdk/client-sts';

import type { Env } from './driver.ts';

export const region = 'eu-west-1';
/** The secret of all requests, and of all keys of AWS. */
export const platformSecret = 'planted/secret+=';

const credentialsOf = (id: string): string =>
  JSON.stringify({ AccessKeyId: id, SecretAccessKey: platformSecret, Token: platformSecret });
const resultOf = (action: string, content: string): string =>
  `<${action}Response xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><${action}Result>${content}</${action}Result></${action}Response>`;

/** A fake of the token services of AWS, Azure, Google Cloud and GitHub, written from their documentation. */
export class FakeTokenServices {
  /** The source and the audience of each token. */
  issued: string[] = [];
  /** The status and the body of the next responses. Status 0 closes the connection. */
  failures: (readonly [number, string])[] = [];
  origin = '';
  readonly #sign: (audience: string) => Promise<string>;
  readonly #server = createServer((request, response) => {
    const [status, failure] = this.failures.shift() ?? [];
    if (status === 0) response.destroy();
    else if (status !== undefined) response.writeHead(status, { location: request.url }).end(failure);
    else
      this.#respond(request).then(
        (body) => response.end(body),
        () => response.writeHead(400).end(),
      );
  });

  constructor(sign: (audience: string) => Promise<string>) {
    this.#sign = sign;
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.origin = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Replaces each default address, so that no request leaves this machine. */
  get env(): Env {
    return {
      GCE_METADATA_HOST: new URL(this.origin).host,
      AZURE_POD_IDENTITY_AUTHORITY_HOST: this.origin,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: `${this.origin}/`,
      AWS_ENDPOINT_URL_STS: this.origin,
      ACTIONS_ID_TOKEN_REQUEST_URL: `${this.origin}/github?api-version=2.0`,
    };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #respond(request: IncomingMessage): Promise<string> {
    const { headers } = request;
    const { pathname, searchParams } = new URL(request.url!, this.origin);
    const { audience, resource, format, client_id: client = 'system', 'api-version': version } = Object.fromEntries(searchParams);
    if (pathname.startsWith('/latest/meta-data/')) assert.equal(headers['x-aws-ec2-metadata-token'], platformSecret);
    switch (`${request.method} ${pathname}`) {
      case 'GET /computeMetadata/v1/instance/service-accounts/default/identity':
        assert.deepEqual([headers['metadata-flavor'], format], ['Google', 'full']);
        return await this.#issue('google', audience);
      case 'GET /github':
        assert.deepEqual([headers.authorization, version], [`Bearer ${platformSecret}`, '2.0']);
        return JSON.stringify({ value: await this.#issue('github', audience) });
      case 'GET /metadata/identity/oauth2/token':
        assert.deepEqual([headers['metadata'], version], ['true', '2018-02-01']);
        return JSON.stringify({ access_token: await this.#issue(`vm/${client}`, resource) });
      case 'GET /app-service':
        assert.deepEqual([headers['x-identity-header'], version], [platformSecret, '2019-08-01']);
        return JSON.stringify({ access_token: await this.#issue(`app/${client}`, resource) });
      case 'PUT /latest/api/token':
        assert.ok(Number(headers['x-aws-ec2-metadata-token-ttl-seconds']) > 0);
        return platformSecret;
      case 'GET /latest/meta-data/placement/region':
        return region;
      case 'GET /latest/meta-data/iam/security-credentials/':
        return 'web\n';
      case 'GET /latest/meta-data/iam/security-credentials/web':
        return credentialsOf('ASIAMACHINE');
      case 'GET /container':
        assert.equal(headers.authorization, platformSecret);
        return credentialsOf('ASIACONTAINER');
      case 'GET /ecs/task':
        return JSON.stringify({ TaskARN: `arn:aws:ecs:${region}:111122223333:task/default/1` });
      case 'POST /':
        return await this.#sts(request, await text(request));
      default:
        throw new Error('no such path');
    }
  }

  async #sts(request: IncomingMessage, body: string): Promise<string> {
    const { Action, Version, ...form } = Object.fromEntries(new URLSearchParams(body));
    assert.equal(Version, '2011-06-15');
    if (Action === 'AssumeRoleWithWebIdentity') {
      assert.ok(form['WebIdentityToken'] === platformSecret && form['RoleArn'] && form['RoleSessionName']);
      const secrets = `<SecretAccessKey>${platformSecret}</SecretAccessKey><SessionToken>${platformSecret}</SessionToken>`;
      return resultOf(Action, `<Credentials><AccessKeyId>ASIAPOD</AccessKeyId>${secrets}</Credentials>`);
    }
    assert.ok(Action === 'GetWebIdentityToken' && form['SigningAlgorithm'] === 'RS256');
    const token = await this.#issue(await verifiedKeyOf(request, body), form['Audience.member.1']);
    return resultOf(Action, `<WebIdentityToken>${token}</WebIdentityToken>`);
  }

  #issue(source: string, audience = ''): Promise<string> {
    this.issued.push(`${source} for ${audience}`);
    return this.#sign(audience);
  }
}

/** Returns the id of the key if the AWS SDK calculates the same signature. Temporary keys begin with ASIA. */
async function verifiedKeyOf({ headers }: IncomingMessage, body: string): Promise<string> {
  const [, accessKeyId = '', names = ''] = /Credential=(\w+).*SignedHeaders=([^,]+)/.exec(headers.authorization!)!;
  const session = accessKeyId.startsWith('ASIA') ? { sessionToken: platformSecret } : {};
  assert.equal(headers['x-amz-security-token'], session.sessionToken);
  const credentials = { accessKeyId, secretAccessKey: platformSecret, ...session };
  const signer = await new STSClient({ region, credentials, defaultsMode: 'standard' }).config.signer();
  const signed = Object.fromEntries(['host', ...names.split(';')].map((name) => [name, String(headers[name])]));
  const signingDate = new Date(signed['x-amz-date']!.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
  const unsignableHeaders = new Set(names.includes('x-amz-content-sha256') ? [] : ['x-amz-content-sha256']);
  const expected = await signer.sign(
    { method: 'POST', protocol: 'http:', hostname: '127.0.0.1', path: '/', headers: signed, body },
    { signingDate, signingService: 'sts', unsignableHeaders },
  );
  assert.equal(headers.authorization, expected.headers['authorization']);
  return accessKeyId;
}
