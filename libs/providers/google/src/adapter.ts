import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { type CloudProvider, TargetError } from '@env-cli/outbox';
import {
  InvalidTarget,
  layoutOf,
  objectValuesOf,
  optionOf,
  type ProviderAdapter,
  type TargetDefinition,
  wireObjectsOf,
} from '@env-cli/provider-common';
import {
  type GcpParameterManagerTarget,
  type GcpParameterManagerTargetSchema,
  type GcpSecretManagerTarget,
  type GcpSecretManagerTargetSchema,
  MirrorLayout,
  MirrorObjectsSchema,
} from '@env-cli/wire';

import { openGoogleTarget } from './google-provider.ts';
import type { GoogleSettings } from './google-settings.ts';
import { googleDefinition } from './google-target.ts';

/** The part of a member's configuration that mirrors to Google Cloud use. */
export interface GoogleProviderSettings {
  readonly google: {
    /** Whether mirrors to cloud stores can be created and are delivered to. */
    readonly enabled: boolean;
    /** The project of mirrors that name none. Empty: the mirror must name it. */
    readonly project: string;
    readonly secretManagerPrefix: string;
    readonly credentials: GoogleSettings;
  };
}

/** The prefix of mirrors to Parameter Manager that name none. */
const parameterPrefix = 'env-cli-';

/** The fields that both targets have. */
type CommonTarget = Omit<GcpParameterManagerTarget, '$typeName'>;

export const secretManagerAdapter: ProviderAdapter<
  GcpSecretManagerTarget,
  MessageInitShape<typeof GcpSecretManagerTargetSchema>,
  GoogleProviderSettings
> = {
  definitionOf: (target, { google }) => {
    const layout = layoutOf(target.objects ?? create(MirrorObjectsSchema), 'objects.');
    const options = commonOptionsOf(target, google, google.secretManagerPrefix);
    return googleDefinition('gcp-secret-manager', layout, { ...options, replica_locations: target.replicaLocations });
  },
  targetOf: (definition) => ({ ...targetOf(definition), replicaLocations: optionOf(definition)('replica_locations') }),
  open,
};

export const parameterManagerAdapter: ProviderAdapter<
  GcpParameterManagerTarget,
  MessageInitShape<typeof GcpParameterManagerTargetSchema>,
  GoogleProviderSettings
> = {
  definitionOf: (target, { google }) => {
    if (target.objects?.layout === MirrorLayout.PER_VARIABLE) {
      throw new InvalidTarget('objects.layout', 'must be MIRROR_LAYOUT_BLOB: a parameter contains a whole environment');
    }
    return googleDefinition('gcp-parameter-manager', 'blob', commonOptionsOf(target, google, parameterPrefix));
  },
  targetOf,
  open,
};

function commonOptionsOf(
  target: CommonTarget,
  google: GoogleProviderSettings['google'],
  defaultPrefix: string,
): Record<string, string> {
  if (!google.enabled) throw new InvalidTarget('', 'cannot be used: cloud.enabled is false in the configuration of this member');
  const { projectId, location, prefix, keepVersions, kmsKey, serviceAccount } = target;
  return {
    project: projectId === '' ? google.project : projectId,
    location,
    prefix: prefix === '' ? defaultPrefix : prefix,
    ...objectValuesOf(target.objects ?? create(MirrorObjectsSchema), 'objects.'),
    ...(keepVersions === 0 ? {} : { keep_versions: String(keepVersions) }),
    kms_key: kmsKey,
    service_account: serviceAccount,
  };
}

function targetOf(definition: TargetDefinition) {
  const option = optionOf(definition);
  return {
    projectId: option('project'),
    location: option('location'),
    prefix: option('prefix'),
    objects: wireObjectsOf(definition),
    keepVersions: Number(option('keep_versions') || '2'),
    kmsKey: option('kms_key'),
    serviceAccount: option('service_account'),
  };
}

function open(...[definition, context, { google }]: Parameters<typeof secretManagerAdapter.open>): CloudProvider {
  if (google.enabled) return openGoogleTarget(definition, context, google.credentials);
  throw new TargetError('refused', 'cloud.enabled is false in the configuration of the member that leads');
}
