import { cloudAdapter, InvalidTarget } from '@env-cli/provider-common';
import { GcpParameterManagerTargetSchema, GcpSecretManagerTargetSchema, MirrorLayout } from '@env-cli/wire';

import { openGoogleTarget } from './google-provider.ts';
import type { GoogleSettings } from './google-settings.ts';
import { googleDefinition } from './google-target.ts';
import { targetOptions } from './target-options.ts';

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

type GoogleSection = GoogleProviderSettings['google'];

export const secretManagerAdapter = cloudAdapter({
  schema: GcpSecretManagerTargetSchema,
  options: targetOptions['gcp-secret-manager'],
  sectionOf,
  definitionOf: ({ layout, values }, google) =>
    googleDefinition('gcp-secret-manager', layout, {
      ...withMemberProject(values, google),
      prefix: values['prefix'] || google.secretManagerPrefix,
    }),
  open: (definition, context, { credentials }) => openGoogleTarget(definition, context, credentials),
});

export const parameterManagerAdapter = cloudAdapter({
  schema: GcpParameterManagerTargetSchema,
  options: targetOptions['gcp-parameter-manager'],
  sectionOf,
  checkMessage({ objects }) {
    if (objects?.layout === MirrorLayout.PER_VARIABLE) {
      throw new InvalidTarget('objects.layout', 'must be MIRROR_LAYOUT_BLOB: a parameter contains a whole environment');
    }
  },
  definitionOf: ({ values }, google) =>
    googleDefinition('gcp-parameter-manager', 'blob', {
      ...withMemberProject(values, google),
      prefix: values['prefix'] || parameterPrefix,
    }),
  open: (definition, context, { credentials }) => openGoogleTarget(definition, context, credentials),
});

export function sectionOf({ google }: GoogleProviderSettings): GoogleSection {
  return google;
}

/** Adds the project of the member to the options of a target that names none. */
export function withMemberProject(values: Readonly<Record<string, string>>, { project }: GoogleSection): Record<string, string> {
  return { ...values, project: values['project'] || project };
}
