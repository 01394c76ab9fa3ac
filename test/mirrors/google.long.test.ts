import { createVerify, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { until } from '@env-cli/support/testing';
import { ServerCredentials } from '@grpc/grpc-js';
import { describe, expect, test } from '@jest/globals';

import { TestAuthority } from '../../apps/server/src/testing/certificates.ts';
import { FakeCloudRun } from '../../libs/mirrors/providers/google/src/testing/fake-cloud-run.ts';
import { FakeParameterManager } from '../../libs/mirrors/providers/google/src/testing/fake-parameter-manager.ts';
import { FakeSecretManager } from '../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { type Cluster, useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { closedAtEnd, stoppedAtEnd } from '../kit/lifetime.ts';

const email = 'env-cli@test-project.iam.gserviceaccount.com';
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
const closedPort = 'http://127.0.0.1:9';

/** A key file. The SDK signs its tokens itself and calls none of the addresses. */
const serviceAccountKey = {
  type: 'service_account',
  project_id: 'test-project',
  private_key_id: 'test',
  private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  client_email: email,
  client_id: '1',
  auth_uri: closedPort,
  token_uri: closedPort,
};

/** The claims of a token that the test key signed; null for any other token. */
function claimsOf(authorization: string): Record<string, unknown> | null {
  const [head = '', body = '', signature = ''] = authorization.replace(/^Bearer /, '').split('.');
  const isSigned = createVerify('RSA-SHA256').update(`${head}.${body}`).verify(publicKey, signature, 'base64url');
  return isSigned ? (JSON.parse(Buffer.from(body, 'base64url').toString()) as Record<string, unknown>) : null;
}

/** Returns a token that names the called service. Refuses the subject token `expired`. */
async function exchange(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const isRefused = (await text(request)).includes('expired');
  const exchanged = {
    access_token: 'federated',
    issued_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    expires_in: 3_600,
  };
  const impersonated = { accessToken: `impersonated ${request.url}`, expireTime: new Date(Date.now() + 3_600_000).toISOString() };
  const token = request.url === '/v1/token' ? exchanged : impersonated;
  response.writeHead(isRefused ? 400 : 200, { 'content-type': 'application/json' });
  response.end(JSON.stringify(isRefused ? { error: 'invalid_grant' } : token));
}

/** Our own fake of the services that exchange tokens. */
async function startTokenServer(): Promise<Server> {
  const server = createServer((request, response) => void exchange(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

const folder = useFolder();
const files = new TestAuthority(folder, 'ca').issue('google', 'DNS:localhost,IP:127.0.0.1');
const pair = { cert_chain: readFileSync(files.certFile), private_key: readFileSync(files.keyFile) };
const fake = stoppedAtEnd(await FakeSecretManager.start(ServerCredentials.createSsl(null, [pair])));
const parameters = stoppedAtEnd(await FakeParameterManager.start());
const services = stoppedAtEnd(await FakeCloudRun.start(files));
const tokenUrl = `http://127.0.0.1:${(closedAtEnd(await startTokenServer()).address() as AddressInfo).port}`;

/** The token and the resource of the write of a secret. */
function writeOf(secretId: string) {
  const call = fake.calls.find(({ method, request }) => method === 'addSecretVersion' && request.parent.endsWith(`/${secretId}`));
  return ['authorization', 'x-goog-request-params'].map((name) => String(call?.metadata.get(name)[0]));
}

describe('a mirror of a real member to Google Cloud (our fakes)', () => {
  let cluster: Cluster;
  const cli = async (...words: string[]): Promise<string> => (await cluster.admin.run(words)).stdout;

  async function start(credentials: object): Promise<void> {
    const path = join(folder, 'credentials.json');
    writeFileSync(path, JSON.stringify(credentials));
    const env = {
      NODE_EXTRA_CA_CERTS: files.caFile,
      // gRPC would prefer the certificates in this variable.
      GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: '',
      CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: `https://localhost:${fake.port}/`,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_PARAMETERMANAGER: `http://127.0.0.1:${parameters.port}`,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_RUN: `https://localhost:${services.port}`,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_IAMCREDENTIALS: tokenUrl,
      // The SDK must not look for the metadata server of a cloud.
      METADATA_SERVER_DETECTION: 'none',
      GCE_METADATA_HOST: '127.0.0.1:9',
      // A call to any other host fails on this machine.
      HTTPS_PROXY: closedPort,
      HTTP_PROXY: closedPort,
      NO_PROXY: 'localhost,127.0.0.1',
      // The SDK would log requests with their values.
      GOOGLE_SDK_NODE_LOGGING: 'all',
    };
    const flags = ['--gcp-project-id=test-project', `--gcp-credentials-file=${path}`];
    cluster = await useCluster({ needs: 'mirrors', env, flags });
  }

  test('a write of the command line arrives as a secret and a parameter, with the service account of the configuration', async () => {
    await start(serviceAccountKey);
    await cli('mirror', 'create', 'google', '--scope', '/', '--gcp-secret-manager');
    await cli('mirror', 'create', 'config', '--scope', '/', '--gcp-parameter-manager');
    await cli('set', 'shop/prod', '--create', 'DB_URL=postgres://prod', '--wait', 'mirrored');
    expect(fake.value('env-cli-shop-prod--DB_URL')).toBe('postgres://prod');
    const [token = '', resource] = writeOf('env-cli-shop-prod--DB_URL');
    expect(claimsOf(token)).toMatchObject({ iss: email });
    expect(resource).toBe('parent=projects%2Ftest-project%2Fsecrets%2Fenv-cli-shop-prod--DB_URL');
    const created = parameters.calls.find(({ method }) => method === 'createParameterVersion')?.request;
    expect(created?.parent).toBe('projects/test-project/locations/global/parameters/env-cli-shop-prod');
    expect(created?.parameterVersion.payload.data.toString()).toBe('{"DB_URL":"postgres://prod"}');
    const mirrors = await cli('mirror', 'list');
    expect(mirrors).toContain('gcp-secret-manager:test-project/global:env-cli- (per-variable)');
    expect(mirrors).toContain('gcp-parameter-manager:test-project/global:env-cli- (blob)');
    expect(cluster.processes.member(1).log).not.toContain('postgres://prod');
    expect(cluster.processes.member(1).log).not.toContain(Buffer.from('postgres://prod').toString('base64'));
  });

  test('the tags of a mirror survive an update, and an empty option removes them', async () => {
    await start(serviceAccountKey);
    const tags = async (): Promise<unknown> => JSON.parse(await cli('mirror', 'list', '-o', 'json')).mirrors[0].target.tags;
    await cli('mirror', 'create', 'tagged', '--scope', '/', '--gcp-secret-manager', '--tag', 'team=shop');
    await cli('mirror', 'update', 'tagged', '--drift=report');
    expect(await tags()).toBe('team=shop');
    await cli('mirror', 'update', 'tagged', '--tag', '');
    expect(await tags()).toBeUndefined();
  });

  test('a service of Cloud Run starts a new revision with the variables, and refers to the secrets of another mirror', async () => {
    await start(serviceAccountKey);
    const secretKeyRef = { secret: 'env-cli-shop-prod--PASSWORD', version: 'latest' };
    const env = [{ name: 'PASSWORD', valueSource: { secretKeyRef } }];
    services.deploy('shop-prod', {}, { template: { containers: [{ image: 'app', env }] } });
    const replicas = ['--gcp-secret-manager', '--replica-locations', 'europe-west1,europe-west4'];
    await expect(cli('mirror', 'create', 'secrets', '--scope', '/', ...replicas, '--location', 'eu')).rejects.toThrow(
      'only global secrets',
    );
    await cli('mirror', 'create', 'secrets', '--scope', '/', ...replicas, '--tag', 'team=shop', '--tag', 'tier=1');
    await cli(
      'mirror',
      'create',
      'run',
      '--scope',
      '/',
      '--gcp-cloud-run',
      '--location',
      'europe-west1',
      '--secrets-from',
      'secrets',
      '--restart-interval',
      '0s',
    );
    await cli('set', 'shop/prod', '--create', '--secret', 'PASSWORD=s3cret');
    await cli('set', 'shop/prod', 'MODE=fast', '--wait', 'mirrored');
    expect(services.contentOf('shop-prod')).toEqual({ PASSWORD: JSON.stringify({ secretKeyRef }), MODE: 'fast' });
    expect(fake.value('env-cli-shop-prod--PASSWORD')).toBe('s3cret');
    const created = fake.calls.findLast(({ method }) => method === 'createSecret')?.request;
    expect(created?.secret.labels).toMatchObject({ team: 'shop', tier: '1' });
    expect(created?.secret.replication.userManaged.replicas).toMatchObject([
      { location: 'europe-west1' },
      { location: 'europe-west4' },
    ]);
    expect(claimsOf(String(services.requests[0]!.headers['authorization']))).toMatchObject({ iss: email });
    expect(await cli('mirror', 'list')).toContain('gcp-cloud-run:test-project/europe-west1:{environment}');
    expect(await cli('mirror', 'status', 'run')).toContain('service shop-prod runs revision');
    expect(cluster.processes.member(1).log).not.toContain('s3cret');
  });

  test('a mirror uses workload identity federation, and impersonates its own service account', async () => {
    writeFileSync(join(folder, 'subject-token'), 'expired');
    await start({
      type: 'external_account',
      audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/provider',
      subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
      token_url: `${tokenUrl}/v1/token`,
      credential_source: { file: join(folder, 'subject-token') },
    });
    await cli('mirror', 'create', 'own', '--scope', '/', '--gcp-secret-manager', '--target-prefix', 'own');
    await cli(
      'mirror',
      'create',
      'other',
      '--scope',
      '/',
      '--gcp-secret-manager',
      '--target-prefix',
      'other',
      '--service-account',
      email,
    );
    await cli('set', 'shop', '--create', 'A=1');
    await until(async () => (await cli('mirror', 'status', 'own')).includes('the credentials could not be renewed'));
    writeFileSync(join(folder, 'subject-token'), 'a token of another identity provider');
    await cli('mirror', 'wait');
    expect(writeOf('own-shop--A')[0]).toBe('Bearer federated');
    expect(writeOf('other-shop--A')[0]).toBe(`Bearer impersonated /v1/projects/-/serviceAccounts/${email}:generateAccessToken`);
  });
});
