import { execFile } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { connectionPrefix } from '@env-cli/connections';
import type { HttpClient } from '@env-cli/http';
import { platformIdentityIn, shownPath, unreachable } from '@env-cli/support';

import type { TlsOptions } from '../connection/tls.ts';
import { EnvCliError } from '../errors/error.ts';
import type { Credentials, TokenFunction, TokenSource } from './credentials.ts';

/** In the programs of env-cli, the path of their copy of `@aws-sdk/client-sts`. tools/build/bundling.mjs defines it. */
declare const stsOfBundle: string | undefined;

/** STS refuses a token that outlasts the credentials, which EC2 replaces five minutes before their end. */
const awsTokenSeconds = 300;
/** Half of the default timeout of a call, so that a lost request is repeated. */
const serviceTimeoutMs = 5_000;
const commandTimeoutMs = 30_000;
/** Members accept tokens of at most 16 KiB. */
const tokenFileBytesMax = 64 * 1024;
const kubernetesPath = '/var/run/secrets/env-cli/token';
/** Azure: https://learn.microsoft.com/en-us/entra/identity/managed-identities-azure-resources/how-to-use-vm-token */
const azureMetadata = 'http://169.254.169.254';
/** Google Cloud: https://cloud.google.com/compute/docs/instances/verifying-instance-identity#request_signature */
const googleMetadata = 'http://metadata.google.internal';

/** Returns the function that gets tokens. Null if the client uses none. */
export function tokenFunctionOf(
  credentials: Credentials | undefined,
  tls: TlsOptions | null,
  environment: NodeJS.ProcessEnv = process.env,
): TokenFunction | null {
  if (credentials === undefined) return null;
  if (typeof credentials === 'function') return credentials;
  if (credentials !== 'auto') return (signal) => tokenOf(credentials, environment, signal);
  const { ENV_CLI_TOKEN: token, ENV_CLI_TOKEN_FILE: path } = environment;
  if (tls?.certFile !== undefined) return null;
  if (token !== undefined && token !== '') return () => Promise.resolve(token);
  if (path !== undefined && path !== '') return () => readToken(path);
  const next = 'Correct the variable, or set the option `credentials`.';
  const identity = platformIdentityIn(environment, (message) => new EnvCliError({ reason: 'INVALID_FIELD', message, next }));
  return identity === null ? null : (signal) => tokenOf(identity, environment, signal);
}

/** Whether the client can get its tokens over the network. */
export function usesTokenService(credentials: Credentials | undefined): boolean {
  if (credentials === 'auto') return Boolean(process.env['ENV_CLI_IDENTITY']);
  return typeof credentials === 'object' && ['github', 'aws', 'azure', 'gcp'].includes(credentials.kind);
}

/** Messages of errors never contain a response or the output of a program, because these can contain the token. */
async function tokenOf(source: TokenSource, environment: NodeJS.ProcessEnv, signal: AbortSignal): Promise<string> {
  switch (source.kind) {
    case 'file':
      return await readToken(source.path);
    case 'kubernetes':
      return await readToken(source.path ?? kubernetesPath);
    case 'command':
      return await outputOf(source.command, source.args ?? [], signal);
    case 'github':
      return await gitHubToken(source.audience, environment, signal);
    case 'aws':
      return await awsToken(source, environment, signal);
    case 'azure':
      return await azureToken(source, environment, signal);
    case 'gcp': {
      const host = environment['GCE_METADATA_HOST'];
      const server = source.endpoint ?? (host === undefined || host === '' ? googleMetadata : `http://${host}`);
      const query = new URLSearchParams({ audience: source.audience, format: 'full' });
      const address = `${server}/computeMetadata/v1/instance/service-accounts/default/identity?${query.toString()}`;
      return (await load('the metadata server of Google', address, { 'Metadata-Flavor': 'Google' }, signal)).trim();
    }
    default:
      return unreachable(source);
  }
}

async function readToken(path: string): Promise<string> {
  // `end` is the position of the last byte, so this reads one byte more than the limit.
  const bytes = await buffer(createReadStream(path, { end: tokenFileBytesMax })).catch((error: unknown) => {
    // The error contains the path, so it is not passed on as a cause.
    const { code } = error as NodeJS.ErrnoException;
    throw new Error(`the token file ${shownPath(path)} cannot be read (${code}). Its setting must be the path of a file`);
  });
  if (bytes.length > tokenFileBytesMax) throw new Error(`${path} has more than ${tokenFileBytesMax} bytes, so it is no token`);
  if (bytes.includes(connectionPrefix))
    throw new Error('the token file contains a connection. Name it in ENV_CLI_CONNECTION_FILE');
  return bytes.toString().trim();
}

/** The error of `execFile` contains the output, so it is not passed on as a cause. */
function outputOf(command: string, args: readonly string[], signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(command, args, { signal, timeout: commandTimeoutMs, windowsHide: true }, (error, stdout) => {
      if (error === null) resolve(stdout.trim());
      else reject(new Error(`the program ${command} failed (${error.code ?? 'it was stopped'})`));
    });
  });
}

/** https://docs.github.com/en/actions/reference/security/oidc#methods-for-requesting-the-oidc-token */
async function gitHubToken(audience: string, environment: NodeJS.ProcessEnv, signal: AbortSignal): Promise<string> {
  const { ACTIONS_ID_TOKEN_REQUEST_URL: url, ACTIONS_ID_TOKEN_REQUEST_TOKEN: token } = environment;
  if (!url || !token) throw new Error('this job of GitHub Actions cannot get tokens: add `id-token: write` to its permissions');
  const address = new URL(url);
  address.searchParams.set('audience', audience);
  const headers = { authorization: `Bearer ${token}` };
  return fieldOf(await load('the token service of GitHub', address.href, headers, signal, environment), 'value');
}

async function azureToken(
  { resource, clientId, endpoint }: Extract<TokenSource, { kind: 'azure' }>,
  environment: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<string> {
  const { IDENTITY_ENDPOINT: service, IDENTITY_HEADER: secret, AZURE_POD_IDENTITY_AUTHORITY_HOST: host } = environment;
  const query = new URLSearchParams({ resource, ...(clientId === undefined ? {} : { client_id: clientId }) });
  const name = 'the token service of Azure';
  // App Service, Functions and Container Apps have their own address.
  if (endpoint === undefined && service && secret) {
    query.set('api-version', '2019-08-01');
    return fieldOf(await load(name, `${service}?${query.toString()}`, { 'X-IDENTITY-HEADER': secret }, signal), 'access_token');
  }
  query.set('api-version', '2018-02-01');
  const address = endpoint ?? new URL('/metadata/identity/oauth2/token', host || azureMetadata).href;
  return fieldOf(await load(name, `${address}?${query.toString()}`, { Metadata: 'true' }, signal), 'access_token');
}

/** The part of `@aws-sdk/client-sts` that is used. */
interface StsPackage {
  readonly STSClient: new (options: object) => {
    send(command: object, options: { readonly abortSignal: AbortSignal }): Promise<{ readonly WebIdentityToken?: string }>;
    destroy(): void;
  };
  /** Missing before version 3.936.0. */
  readonly GetWebIdentityTokenCommand?: new (input: object) => object;
}

/** https://docs.aws.amazon.com/STS/latest/APIReference/API_GetWebIdentityToken.html */
async function awsToken(
  { audience, region, endpoint }: Extract<TokenSource, { kind: 'aws' }>,
  environment: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<string> {
  // The SDK of env-cli does not depend on this package. Programs at AWS often have it already.
  const name = typeof stsOfBundle === 'string' ? stsOfBundle : '@aws-sdk/client-sts';
  const needsPackage = 'the identity of AWS needs the package @aws-sdk/client-sts 3.936.0 or newer';
  const { STSClient, GetWebIdentityTokenCommand } = (await import(name).catch((cause: unknown) => {
    throw new Error(`${needsPackage}. Install it`, { cause });
  })) as StsPackage;
  if (GetWebIdentityTokenCommand === undefined) throw new Error(`${needsPackage}. Update it`);
  const http = await httpClientOf(environment);
  // One agent serves all addresses with TLS.
  const requestHandler = { httpsAgent: http.agentFor('https://sts.amazonaws.com') };
  const client = new STSClient({
    requestHandler,
    ...(region === undefined ? {} : { region }),
    ...(endpoint === undefined ? {} : { endpoint }),
  });
  try {
    const input = { Audience: [audience], SigningAlgorithm: 'RS256', DurationSeconds: awsTokenSeconds };
    const { WebIdentityToken } = await inTime("STS of AWS, or the source of the role's credentials,", signal, (abortSignal) =>
      client.send(new GetWebIdentityTokenCommand(input), { abortSignal }).catch(throwWithoutResponse),
    );
    return WebIdentityToken ?? '';
  } finally {
    client.destroy();
    http.close();
  }
}

/** The message of STS for a wrong signature can quote the session token. */
function throwWithoutResponse(error: Error & { readonly $metadata?: { readonly httpStatusCode?: number } }): never {
  if (error.message === 'Region is missing') throw new Error('the region of AWS is unknown. Set AWS_REGION');
  if (error.$metadata?.httpStatusCode === undefined) throw error;
  const needs = 'The role needs sts:GetWebIdentityToken, and its account needs outbound identity federation';
  throw new Error(`AWS returned ${error.name} with the status ${error.$metadata.httpStatusCode}. ${needs}`);
}

/** `proxies` contains variables such as `HTTPS_PROXY`. A metadata service gets none, because it responds only to its own machine. */
async function load(
  service: string,
  url: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
  proxies: NodeJS.ProcessEnv = {},
): Promise<string> {
  const http = await httpClientOf(proxies);
  const { status, body } = await inTime(service, signal, (limited) => http.send({ url, headers, signal: limited })).finally(() =>
    http.close(),
  );
  // The query can contain an identifier of the workload, and the address of GitHub contains one of the job.
  if (status !== 200) throw new Error(`${new URL(url).origin} returned the status ${status}`);
  return body.toString();
}

/** Does not wait for the end of `request`, because the SDK of AWS ignores the signal while it looks for credentials. */
function inTime<T>(service: string, signal: AbortSignal, request: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const ended = new AbortController();
  const end = (): void => ended.abort();
  signal.addEventListener('abort', end);
  if (signal.aborted) end();
  let timer: NodeJS.Timeout;
  return new Promise<T>((resolve, reject) => {
    timer = setTimeout(() => {
      reject(new Error(`${service} did not respond within ${serviceTimeoutMs / 1_000} s. Check that this machine can reach it`));
      end();
    }, serviceTimeoutMs).unref();
    request(ended.signal).then(resolve, reject);
  }).finally(() => {
    clearTimeout(timer);
    signal.removeEventListener('abort', end);
  });
}

/** Loads the library at its first use, because most clients make no HTTP call. */
async function httpClientOf(env: NodeJS.ProcessEnv): Promise<HttpClient> {
  return new (await import('@env-cli/http')).HttpClient({ env });
}

function fieldOf(text: string, name: string): string {
  try {
    const value = (JSON.parse(text) as Readonly<Record<string, unknown>>)[name];
    if (typeof value === 'string') return value;
  } catch {
    // The same error as for a missing field.
  }
  throw new Error(`the response has no field ${name}`);
}
