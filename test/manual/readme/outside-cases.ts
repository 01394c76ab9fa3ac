import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { MirrorTarget } from '@env-cli/client';

import { RawParameters } from '../../../libs/mirrors/providers/aws/src/testing/aws-stores.ts';
import { RawServices } from '../../../libs/mirrors/providers/aws/src/testing/ecs-services.ts';
import { RawFunctions } from '../../../libs/mirrors/providers/aws/src/testing/lambda-functions.ts';
import { groupOf } from '../../../libs/mirrors/providers/azure/src/testing/azure-containers.ts';
import { managementToken } from '../../support/hashicorp-servers.ts';
import { awsRegion, type ServerName, type Servers } from './outside-world.ts';

/** A target that is ready for one environment with the variable `MODE`. */
interface PreparedTarget {
  readonly options: object;
  /** Reads what the target contains, as another program does. The JSON of the result contains the value. */
  readonly read: () => unknown;
  /** The mirror watches the restarted workload for 30 s before it reports `synced`. The test ends when the value has arrived. */
  readonly isWatched?: true;
}

/** `name` is the name of the environment and of its workload. */
type Prepare<Prepared> = (servers: Servers, name: string, folder: string) => Prepared | Promise<Prepared>;

/** The server that a member calls, and the preparation of that server. */
type Case<Prepared> = readonly [server: ServerName | null, prepare: Prepare<Prepared>];

function awsPlace({ aws }: Servers): { readonly account: string; readonly region: string; readonly endpoint: string } {
  return { account: aws.account, region: awsRegion, endpoint: aws.endpoint };
}

/** The emulator checks no signature. */
async function callAws<Result>({ aws }: Servers, service: string, target: string, body: object): Promise<Result> {
  const credential = `Credential=${aws.clientEnv['AWS_ACCESS_KEY_ID']}/20260101/${awsRegion}/${service}/aws4_request`;
  const authorization = `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=host, Signature=0`;
  const headers = { 'content-type': 'application/x-amz-json-1.1', 'x-amz-target': target, authorization };
  return (await (await fetch(aws.endpoint, { method: 'POST', headers, body: JSON.stringify(body) })).json()) as Result;
}

async function callHashicorp(url: string, init: RequestInit = {}): Promise<string> {
  const response = await fetch(url, {
    ...init,
    headers: { 'x-consul-token': managementToken, 'x-vault-token': managementToken },
  });
  if (!response.ok) throw new Error(`${url}: HTTP ${response.status}`);
  return response.text();
}

const decoded = (base64 = ''): string => Buffer.from(base64, 'base64').toString();
const workloads = { restartIntervalMs: 0 };

/** One case for each kind of mirror target. */
export const targetCases: Readonly<Record<Exclude<MirrorTarget['provider'], 'unknown' | 'generic'>, Case<PreparedTarget>>> = {
  file: [
    null,
    (_servers, name, folder) => ({
      options: { directory: join(folder, name), format: 'dotenv' },
      read: () => readFileSync(join(folder, name, `${name}.env`), 'utf8'),
    }),
  ],
  'aws-ssm': [
    'aws',
    (servers, name) => ({
      options: { prefix: name },
      read: () => new RawParameters(awsPlace(servers), `/${name}/`).parameters(),
    }),
  ],
  'aws-secrets-manager': [
    'aws',
    (servers, name) => ({
      options: { prefix: 'shop', layout: 'blob' },
      read: () => callAws(servers, 'secretsmanager', 'secretsmanager.GetSecretValue', { SecretId: `shop/${name}` }),
    }),
  ],
  'aws-lambda': [
    'aws',
    async (servers, name) => {
      const functions = new RawFunctions(awsPlace(servers));
      await functions.create(name);
      return { options: workloads, read: () => functions.variables(name) };
    },
  ],
  'aws-ecs': [
    'aws',
    async (servers, name) => {
      const services = new RawServices(awsPlace(servers));
      await services.create(name, {});
      return { options: workloads, read: () => services.variables(name) };
    },
  ],
  'azure-key-vault': [
    'azure',
    ({ azure }, name) => {
      const vault = azure.vault(name);
      return { options: { vault: name }, read: () => vault.values() };
    },
  ],
  'azure-app-configuration': [
    'azure',
    ({ azure }, name) => {
      const store = azure.store(name);
      return { options: { store: name }, read: () => store.values(name) };
    },
  ],
  'azure-functions': [
    'azure',
    ({ azure }, name) => {
      const app = azure.management.app(name, name);
      return { options: { ...workloads, resourceGroup: name }, read: () => app.settings(), isWatched: true };
    },
  ],
  'azure-container-instances': [
    'azure',
    ({ azure }, name) => {
      const group = azure.management.containers(name, name, groupOf({ web: { image: 'nginx' } }));
      return {
        options: { ...workloads, resourceGroup: name, plainValues: true },
        read: () => group.variables(),
        isWatched: true,
      };
    },
  ],
  'gcp-secret-manager': [
    'secretmanager',
    ({ secretmanager }, name) => ({ options: { prefix: name }, read: () => secretmanager.value(`${name}-${name}--MODE`) }),
  ],
  'gcp-parameter-manager': [
    'parametermanager',
    ({ parametermanager }, name) => ({
      options: { prefix: name },
      read: () =>
        parametermanager.calls
          .filter(({ method }) => method === 'createParameterVersion')
          .map(({ request }) => String(request.parameterVersion.payload.data)),
    }),
  ],
  'gcp-cloud-run': [
    'run',
    ({ run }, name) => {
      run.deploy(name);
      return { options: { ...workloads, location: 'europe-west1' }, read: () => run.contentOf(name) };
    },
  ],
  'gcp-functions': [
    'cloudfunctions',
    ({ cloudfunctions }, name) => {
      cloudfunctions.deploy(name);
      return { options: { ...workloads, location: 'europe-west1' }, read: () => cloudfunctions.contentOf(name) };
    },
  ],
  'gcp-runtime-config': [
    'runtimeconfig',
    ({ runtimeconfig: { configs } }, name) => ({
      options: { prefix: name },
      read: () => [...configs.values()].map(({ variables }) => variables.get('MODE')),
    }),
  ],
  kubernetes: [
    'kubernetes',
    ({ kubernetes }, name) => ({
      options: { context: 'tests', kubernetesNamespace: 'default' },
      read: async () => {
        const secret = await kubernetes.call<{ data: { MODE: string } }>('GET', `/api/v1/namespaces/default/secrets/${name}`);
        return decoded(secret?.data.MODE);
      },
    }),
  ],
  'consul-kv': [
    'consul',
    ({ consul }, name) => ({
      options: { prefix: name },
      read: () => callHashicorp(`${consul.address}/v1/kv/${name}/${name}/MODE?raw`),
    }),
  ],
  'nomad-variables': [
    'nomad',
    ({ nomad }, name) => ({ options: { prefix: name }, read: () => callHashicorp(`${nomad.address}/v1/var/${name}/${name}`) }),
  ],
  'docker-swarm': [
    'docker',
    ({ docker }) => ({
      // Docker returns the content of configs, but not that of secrets.
      options: { configs: true },
      read: async () =>
        (await docker.call<{ Spec: { Data: string } }[]>('GET', '/configs'))?.map(({ Spec }) => decoded(Spec.Data)),
    }),
  ],
};

/** One case for each key service. The preparation creates a key, and returns its name for `--master-key-kms` without the kind. */
export const keyCases: Readonly<Record<string, Case<string>>> = {
  aws: [
    'aws',
    async (servers) =>
      (await callAws<{ KeyMetadata: { Arn: string } }>(servers, 'kms', 'TrentService.CreateKey', {})).KeyMetadata.Arn,
  ],
  azure: ['azure', ({ azure }, name) => `https://clusters.vault.azure.net${azure.vault('clusters').keys.create(name)}`],
  gcp: ['cloudkms', ({ cloudkms }, name) => cloudkms.createKey(name)],
  vault: [
    'vault',
    async ({ vault }, name) => {
      await callHashicorp(`${vault.address}/v1/sys/mounts/${name}`, { method: 'PUT', body: JSON.stringify({ type: 'transit' }) });
      await callHashicorp(`${vault.address}/v1/${name}/keys/master`, { method: 'PUT', body: '{}' });
      return `${name}/master`;
    },
  ],
};
