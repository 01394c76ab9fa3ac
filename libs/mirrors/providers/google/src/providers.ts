import type { MirrorProvider } from '@env-cli/provider-common';

import { parameterBytesMax, secretBytesMax } from './preflight.ts';
import {
  regionNames,
  runtimeConfigOptions,
  secretLocationNames,
  targetOptions,
  workloadTargetOptions,
} from './target-options.ts';

const describe: MirrorProvider['describe'] = ({ provider, projectId, location, prefix, layout }) =>
  `${provider}:${projectId}/${location === '' ? 'global' : location}:${prefix} (${layout})`;

/** Parameters of Google Parameter Manager. */
export const gcpParameterManager = {
  name: 'gcp-parameter-manager',
  flag: '--gcp-parameter-manager',
  text: 'write parameters to Google Parameter Manager, one for each environment',
  site: { vendor: 'Google', service: 'Parameter Manager', account: ['projectId'], region: 'location' },
  options: targetOptions['gcp-parameter-manager'],
  store: {
    features: ['secrets', 'versions'],
    valueBytesMax: null,
    totalBytesMax: parameterBytesMax,
    acceptsEmptyValues: true,
    regionNames,
  },
  describe,
  load: async () => (await import('./adapter.ts')).parameterManagerAdapter,
} as const satisfies MirrorProvider;

/** Secrets of Google Secret Manager. */
export const gcpSecretManager = {
  name: 'gcp-secret-manager',
  flag: '--gcp-secret-manager',
  text: 'write secrets to Google Secret Manager',
  site: { vendor: 'Google', service: 'Secret Manager', account: ['projectId'], region: 'location' },
  options: targetOptions['gcp-secret-manager'],
  store: {
    features: ['secrets', 'versions'],
    valueBytesMax: secretBytesMax,
    totalBytesMax: null,
    acceptsEmptyValues: false,
    regionNames: secretLocationNames,
  },
  describe,
  load: async () => (await import('./adapter.ts')).secretManagerAdapter,
} as const satisfies MirrorProvider;

const describeWorkloads: MirrorProvider['describe'] = ({ provider, projectId, location, nameTemplate }) =>
  `${provider}:${projectId}/${location}:${nameTemplate}`;

/** Services of Cloud Run. */
export const gcpCloudRun = {
  name: 'gcp-cloud-run',
  flag: '--gcp-cloud-run',
  text: 'set the environment variables of services of Cloud Run',
  site: { vendor: 'Google', service: 'Cloud Run', account: ['projectId'], region: 'location' },
  options: workloadTargetOptions['gcp-cloud-run'],
  store: null,
  describe: describeWorkloads,
  load: async () => (await import('./workloads/workload-adapter.ts')).cloudRunAdapter,
} as const satisfies MirrorProvider;

/** Functions of the second generation of Cloud Functions. */
export const gcpFunctions = {
  name: 'gcp-functions',
  flag: '--gcp-functions',
  text: 'set the environment variables of functions of Cloud Functions',
  site: { vendor: 'Google', service: 'Cloud Functions', account: ['projectId'], region: 'location' },
  options: workloadTargetOptions['gcp-functions'],
  store: null,
  describe: describeWorkloads,
  load: async () => (await import('./workloads/workload-adapter.ts')).functionsAdapter,
} as const satisfies MirrorProvider;

/** Configs of Runtime Config. */
export const gcpRuntimeConfig = {
  name: 'gcp-runtime-config',
  flag: '--gcp-runtime-config',
  text: 'write configs to Runtime Config, which Google shuts down in 2027, one for each environment',
  site: { vendor: 'Google', service: 'Runtime Config', account: ['projectId'] },
  options: runtimeConfigOptions,
  // Without these facts, the program never proposes a store that ends soon.
  store: null,
  describe: ({ provider, projectId, prefix }) => `${provider}:${projectId}:${prefix}`,
  load: async () => (await import('./runtime-config/runtime-config-adapter.ts')).runtimeConfigAdapter,
} as const satisfies MirrorProvider;
