import { parseStoreUrl, storeUrlForms } from '@env-cli/provider-registry/store-url';

import { Blocked } from '../blocked.ts';
import { memberAddress, partName, ports, regionPort } from '../names.ts';
import type { Store } from '../store-access.ts';
import type { RegionSpec, StoreSpec, Strings } from '../store-spec.ts';
import { clientVariables, dataFolder, dataMount, envOf } from './pod.ts';

export const tlsMount = '/etc/env-cli/tls';
export const regionMount = '/etc/env-cli/region';
export const mirrorTokensMount = '/etc/env-cli/mirror-tokens';
export const masterKeyMount = '/etc/env-cli/master-key';
export const masterKeyFile = 'master.key';

/** Options and their keys in the ConfigMap of the cluster. */
const recorded = {
  'server.bootstrap': 'bootstrap',
  'server.join': 'join',
  'server.members': 'members',
  'server.cluster_id': 'clusterId',
};

/** The place of the master key. Null if a key service or a command holds it. */
export function masterKeyOf({ metadata, spec }: Store): { readonly name: string; readonly key: string } | null {
  if (spec.masterKey) return spec.masterKey.secretKeyRef;
  if (spec.options?.['security.master_key_kms'] || spec.options?.['security.master_key_command']) return null;
  return { name: partName(metadata, 'master-key').name, key: masterKeyFile };
}

export function memberEnv(store: Store, id: number): { readonly name?: string }[] {
  const { metadata, spec } = store;
  const options = Object.entries({ ...spec.options, ...fixedOptions(store, id) });
  const { name } = partName(metadata, 'cluster');
  return [
    ...options.map(([option, value]) => ({ name: variableOf(option), value })),
    ...Object.entries(recorded).map(([option, key]) => ({
      name: variableOf(option),
      valueFrom: { configMapKeyRef: { name, key } },
    })),
    // The command line must reach its own member also while DNS is down.
    ...envOf(clientVariables(`localhost:${ports.api}`)),
    ...(spec.env ?? []),
  ];
}

/** Refuses settings that would take the members out of the control of the operator. Members check all others. */
export function checkOptions(store: Store): void {
  const { options = {}, env = [] } = store.spec;
  for (const field of ['backup', 'restoreFrom'] as const) {
    const url = store.spec[field]?.url;
    if (url && parseStoreUrl(url) === null) throw invalid(`${field}.url must be ${storeUrlForms}. Correct it.`);
  }
  const reserved = Object.keys({ ...recorded, ...fixedOptions(store, 1) }).map(variableOf);
  for (const option of Object.keys(options)) {
    if (!/^[a-z]+(\.[a-z0-9_]+)+$/.test(option))
      throw invalid(`options: '${option}' is no key such as storage.history_keep_time. Correct it.`);
    if (reserved.includes(variableOf(option))) throw invalid(`options: the operator sets ${option}. Remove it.`);
  }
  const all = memberEnv(store, 1);
  const twice = env.find(({ name }) => all.filter((other) => other.name === name).length > 1);
  if (twice) throw invalid(`env: ${twice.name} is already set. Remove it.`);
  if (!['', 'env-cli-operator'].includes(options['security.first_admin'] ?? '')) {
    throw invalid('options: this security.first_admin would lock out the operator. Set it to env-cli-operator.');
  }
}

function fixedOptions(store: Store, id: number): Strings {
  return {
    'server.member_id': String(id),
    'server.data_dir': `${dataMount}/${dataFolder}`,
    'server.listen': `0.0.0.0:${ports.api}`,
    'server.peer_listen': `0.0.0.0:${ports.peer}`,
    'server.advertise': memberAddress(store.metadata, id, 'api'),
    'server.level_raise_after': store.spec.upgrade.soak,
    // Only the operator issues certificates, and it keeps namespaces apart.
    'bootstrap.access_off': 'true',
    'security.tls_ca_file': `${tlsMount}/ca.crt`,
    'security.tls_cert_file': `${tlsMount}/tls.crt`,
    'security.tls_key_file': `${tlsMount}/tls.key`,
    ...(masterKeyOf(store) && { 'security.master_key_file': `${masterKeyMount}/${masterKeyFile}` }),
    ...(store.spec.region && regionOptions(store.spec.region)),
    ...backupOptions(store.spec),
    ...(store.spec.mirrorTokensSecretName && { 'mirrors.tokens_dir': mirrorTokensMount }),
    'observability.enabled': 'true',
    'observability.metrics_host': '0.0.0.0',
    'observability.metrics_port': String(ports.metrics),
  };
}

/** Undefined without an object store, so that the schedule of the Jobs restarts no member. */
export function backupOptions({ backup: { url, interval, keepCount } }: StoreSpec): Strings | undefined {
  return url ? { 'backup.url': url, 'backup.interval': interval, 'backup.keep_count': String(keepCount) } : undefined;
}

/** The variables from which members get their credentials for clouds. */
export function cloudEnv({ options = {}, env = [] }: StoreSpec): object[] {
  const cloud = Object.entries(options).filter(([option]) => option.startsWith('cloud.providers.'));
  return [...cloud.map(([option, value]) => ({ name: variableOf(option), value })), ...env];
}

function regionOptions({ name, advertise, principals }: RegionSpec): Strings {
  return {
    'distributed.region': name,
    'distributed.region_listen': `0.0.0.0:${regionPort}`,
    'distributed.region_advertise': advertise.join(','),
    'distributed.region_ca_file': `${regionMount}/ca.crt`,
    'distributed.region_cert_file': `${regionMount}/tls.crt`,
    'distributed.region_key_file': `${regionMount}/tls.key`,
    ...(principals && { 'distributed.region_principals': principals.join(',') }),
  };
}

function variableOf(option: string): string {
  return `ENV_CLI_${option.replaceAll('.', '_').toUpperCase()}`;
}

function invalid(message: string): Blocked {
  return new Blocked('InvalidSpec', message);
}
