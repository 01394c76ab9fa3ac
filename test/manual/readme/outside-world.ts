import { once } from 'node:events';
import { mkdirSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { TestAuthority } from '../../../apps/server/src/testing/certificates.ts';
import { FakeCloudFunctions } from '../../../libs/mirrors/providers/google/src/testing/fake-cloud-functions.ts';
import { FakeCloudKms } from '../../../libs/mirrors/providers/google/src/testing/fake-cloud-kms.ts';
import { FakeCloudRun } from '../../../libs/mirrors/providers/google/src/testing/fake-cloud-run.ts';
import { FakeParameterManager } from '../../../libs/mirrors/providers/google/src/testing/fake-parameter-manager.ts';
import { FakeRuntimeConfig } from '../../../libs/mirrors/providers/google/src/testing/fake-runtime-config.ts';
import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { emulatorOrSkip, RunningEmulator } from '../../support/aws-emulators.ts';
import { AzureFake } from '../../support/azure/azure-fake.ts';
import { DockerEngine, dockerOrSkip } from '../../support/docker-engine.ts';
import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../support/hashicorp-servers.ts';
import { kubernetesOrSkip, KubernetesServer } from '../../support/kubernetes-server.ts';
import { Relay } from './relay.ts';

const programs = {
  aws: emulatorOrSkip('ministack'),
  consul: hashicorpOrSkip('consul'),
  nomad: hashicorpOrSkip('nomad'),
  vault: hashicorpOrSkip('vault'),
  kubernetes: kubernetesOrSkip(),
  docker: dockerOrSkip(),
};

/** The servers that this machine cannot run. With `CI=true`, a missing server is an error instead. */
export const missingServers: readonly string[] = Object.entries(programs).flatMap(([name, found]) =>
  found === null ? [name] : [],
);

export const awsRegion = 'eu-west-1';

/** Our own fake of the service of Google that exchanges tokens. */
async function startTokenService(): Promise<{ readonly port: number; stop(): void }> {
  const token = {
    access_token: 'federated',
    issued_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    expires_in: 3_600,
  };
  const server = createServer((request, response) => {
    request.resume();
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(token));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { port: (server.address() as AddressInfo).port, stop: () => server.close().closeAllConnections() };
}

/** Azure and Google Cloud are our own fakes, AWS is an emulator, and the others are the real programs. */
const starters = {
  aws: () => RunningEmulator.start(programs.aws!),
  azure: () => AzureFake.start(),
  secretmanager: () => FakeSecretManager.start(),
  parametermanager: () => FakeParameterManager.start(),
  run: () => FakeCloudRun.start(),
  cloudfunctions: () => FakeCloudFunctions.start(),
  runtimeconfig: () => FakeRuntimeConfig.start(),
  cloudkms: () => FakeCloudKms.start(),
  googleTokens: startTokenService,
  consul: () => HashicorpServer.start('consul', programs.consul!),
  nomad: () => HashicorpServer.start('nomad', programs.nomad!),
  vault: () => HashicorpServer.start('vault', programs.vault!),
  kubernetes: () => KubernetesServer.start(programs.kubernetes!, { controllers: [] }),
  docker: () => DockerEngine.start(programs.docker!),
};

export type ServerName = keyof typeof starters;

/** All servers that members call. Those in {@link missingServers} are absent. */
export type Servers = { readonly [Name in ServerName]: Awaited<ReturnType<(typeof starters)[Name]>> };

export async function startServers(): Promise<Servers> {
  const available = Object.entries(starters).filter(([name]) => !missingServers.includes(name));
  const results = await Promise.allSettled(available.map(async ([name, start]) => [name, await start()] as const));
  const started = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const servers = Object.fromEntries(started) as Servers;
  const failure = results.find((result) => result.status === 'rejected');
  if (failure === undefined) return servers;
  await stopServers(servers);
  throw failure.reason;
}

export async function stopServers(servers: Servers): Promise<void> {
  await Promise.all(Object.values(servers).map(async (server) => ('stop' in server ? server.stop() : server.close())));
}

/** The way from a member to all servers: one relay with TLS for each server, and the settings that name the relays. */
export interface Routes {
  readonly relays: ReadonlyMap<ServerName, Relay>;
  readonly env: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
}

/** Starts the relays, and writes certificates and credentials into a new folder. */
export async function routesTo(servers: Servers, folder: string): Promise<Routes> {
  mkdirSync(folder);
  const written = (name: string, content: string): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const { caFile, certFile, keyFile } = new TestAuthority(folder, 'ca').issue('cert', 'DNS:localhost,IP:127.0.0.1');
  // Docker expects ca.pem, cert.pem and key.pem in one folder.
  copyFileSync(keyFile, join(folder, 'key.pem'));
  const pair = { cert: readFileSync(certFile), key: readFileSync(keyFile) };

  const relays = new Map<ServerName, Relay>();
  for (const [name, server] of Object.entries(servers) as [ServerName, Servers[ServerName]][]) {
    const hasTls = name === 'azure' || name === 'kubernetes';
    const ALPNProtocols = [name === 'secretmanager' || name === 'parametermanager' ? 'h2' : 'http/1.1'];
    relays.set(name, await Relay.to(placeOf(server), hasTls ? null : { ...pair, ALPNProtocols }));
  }
  const urlOf = (name: ServerName, host = '127.0.0.1'): string => `https://${host}:${relays.get(name)?.port ?? 1}`;

  const googleServices = ['secretmanager', 'parametermanager', 'run', 'cloudfunctions', 'runtimeconfig', 'cloudkms'] as const;
  // With federation, each client of Google first makes an HTTP call, also a client that uses gRPC.
  const googleCredentials = {
    type: 'external_account',
    audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/provider',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    token_url: `${urlOf('googleTokens')}/v1/token`,
    credential_source: { file: written('subject-token', 'a token of another identity provider') },
  };
  const { aws, azure, kubernetes } = servers as Partial<Servers> & Pick<Servers, 'azure'>;
  const kubeconfig =
    kubernetes && readFileSync(kubernetes.kubeconfig('members'), 'utf8').replace(kubernetes.address, urlOf('kubernetes'));
  const env = {
    ...aws?.clientEnv,
    AWS_ENDPOINT_URL: urlOf('aws'),
    ...azure.env,
    ENV_CLI_AZURE_ENDPOINT_URL: urlOf('azure'),
    ...Object.fromEntries(
      googleServices.map((name) => [`CLOUDSDK_API_ENDPOINT_OVERRIDES_${name.toUpperCase()}`, urlOf(name, 'localhost')]),
    ),
    // The SDK must not look for the metadata server of a cloud.
    METADATA_SERVER_DETECTION: 'none',
    CONSUL_HTTP_ADDR: urlOf('consul'),
    CONSUL_HTTP_TOKEN: managementToken,
    NOMAD_ADDR: urlOf('nomad'),
    VAULT_ADDR: urlOf('vault'),
    VAULT_TOKEN: managementToken,
    KUBECONFIG: written('kubeconfig', kubeconfig ?? ''),
    DOCKER_HOST: urlOf('docker').replace('https:', 'tcp:'),
    DOCKER_CERT_PATH: folder,
    DOCKER_TLS_VERIFY: '1',
    NODE_EXTRA_CA_CERTS: written('authorities.pem', [caFile, azure.caFile].map((file) => readFileSync(file, 'utf8')).join('')),
    // gRPC would prefer the certificates in this variable.
    GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: '',
    // The proxy of this machine must not apply.
    ...Object.fromEntries(
      ['http_proxy', 'https_proxy', 'no_proxy', 'HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].map((name) => [name, '']),
    ),
  };
  const flags = [
    ...(aws === undefined ? [] : [`--aws-region=${awsRegion}`, `--aws-account-id=${aws.account}`]),
    `--azure-tenant-id=${azure.entra.tenant}`,
    '--azure-client-id-env=FAKE_CLIENT_ID',
    '--azure-client-secret-env=FAKE_CLIENT_SECRET',
    `--azure-subscription-id=${azure.management.subscription}`,
    '--gcp-project-id=test-project',
    `--gcp-credentials-file=${written('google.json', JSON.stringify(googleCredentials))}`,
  ];
  return { relays, env, flags };
}

function placeOf(server: Servers[ServerName]): { readonly path: string } | { readonly host: string; readonly port: number } {
  if ('socketPath' in server) return { path: server.socketPath };
  const port = 'port' in server ? server.port : Number(new URL('url' in server ? server.url : server.address).port);
  return { host: '127.0.0.1', port };
}
