import type { MirrorDefinition, MirrorLayout } from '@env-cli/mirroring';
import { InvalidOption, TargetError } from '@env-cli/outbox';
import {
  FlatNames,
  type FlatNameRules,
  flatPrefixOf,
  objectPoliciesOf,
  type ObjectTarget,
  optionValuesOf,
  storedOptionsOf,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { type GoogleStore, targetOptions } from './target-options.ts';

/** The place of a mirror in Google Cloud, and the identity that writes there. */
export interface GooglePlace {
  readonly project: string;
  /** A region. Empty: the global store. */
  readonly location: string;
  /** The service account to impersonate. Empty: the members use their own credentials. */
  readonly serviceAccount: string;
}

/** The target of a mirror to Google Cloud. */
export interface GoogleTarget extends GooglePlace, ObjectTarget {
  readonly names: FlatNames;
  /** The regions that store global secrets. Empty: Google chooses them. */
  readonly replicaLocations: readonly string[];
  /** The name of a Cloud KMS key. Empty: a key of Google. */
  readonly kmsKey: string;
  /** All options by key. */
  readonly optionValues: Readonly<Record<string, string>>;
}

/** Names consist of letters, digits, `_` and `-` (CreateSecretRequest.secret_id in service.proto). */
const nameRules: FlatNameRules = {
  fold: (name) => name.replaceAll(/[/.]/g, '-'),
  templates: { 'per-variable': '{environment}--{variable}', blob: '{environment}' },
};

export function isGoogleStore(provider: string): provider is GoogleStore {
  return Object.hasOwn(targetOptions, provider);
}

/**
 * Creates a definition. `values` contains options by key; missing options have their defaults. Throws {@link TargetError}
 * (`refused`) for invalid options.
 */
export function googleDefinition(
  provider: GoogleStore,
  layout: MirrorLayout,
  values: Readonly<Record<string, string>>,
): TargetDefinition {
  const { project = '', location = '' } = values;
  if (project === '') throw projectUnknown();
  const place = location === '' ? 'global' : location;
  const { prefix, segments } = flatPrefixOf(values['prefix'] ?? '', nameRules.fold);
  const definition = {
    provider,
    targetKey: [provider, project, place, ...segments].join('/'),
    options: storedOptionsOf(provider, targetOptions[provider], { ...values, prefix }),
    layout,
  };
  checkLocations(googleTargetOf(definition));
  return definition;
}

function checkLocations({ location, replicaLocations, kmsKey }: GoogleTarget): void {
  if (location !== '' && replicaLocations.length > 0) {
    throw new TargetError('refused', 'only global secrets have replica locations: remove the location or the replica locations');
  }
  const keyPlace = /\/locations\/([^/]+)\//.exec(kmsKey)?.[1];
  if (keyPlace === undefined) return;
  if (replicaLocations.length > 1) {
    throw new TargetError(
      'refused',
      'each replica location needs a KMS key there, and a mirror has one key: name one replica location',
    );
  }
  const place = replicaLocations[0] ?? (location || 'global');
  // Cloud KMS calls this multi-region `europe`.
  if (keyPlace === place || (place === 'eu' && keyPlace === 'europe')) return;
  throw new TargetError('refused', `the KMS key is in ${keyPlace}, and the mirror writes to ${place}: use a key in ${place}`);
}

export function projectUnknown(): TargetError {
  return new InvalidOption(
    'project',
    'the project is unknown: set its ID in the mirror or as cloud.providers.gcp.project_id. The command gcloud projects list shows it',
  );
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function googleTargetOf({
  provider,
  options,
  layout,
}: Pick<MirrorDefinition, 'provider' | 'options' | 'layout'>): GoogleTarget {
  if (!isGoogleStore(provider)) throw new TargetError('refused', `${provider} is not a provider of Google Cloud`);
  const optionValues = optionValuesOf(provider, targetOptions[provider], options);
  return {
    project: optionValues['project']!,
    location: optionValues['location']!,
    serviceAccount: optionValues['service_account']!,
    replicaLocations: (optionValues['replica_locations'] ?? '').split(',').filter((each) => each !== ''),
    kmsKey: optionValues['kms_key']!,
    ...objectPoliciesOf(layout, optionValues),
    names: new FlatNames(optionValues['prefix']!, optionValues['name_template']!, layout, nameRules),
    optionValues,
  };
}
