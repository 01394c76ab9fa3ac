import type { ProviderAdapter } from '@env-cli/provider-common';

import { openGoogleTarget } from './google-provider.ts';
import type { GoogleSettings } from './google-settings.ts';
import { googleDefinition } from './google-target.ts';

/** The part of a member's configuration that mirrors to Google Cloud use. */
export interface GoogleProviderSettings {
  readonly google: {
    /** The project of mirrors that name none. Empty: the mirror must name it. */
    readonly project: string;
    readonly secretManagerPrefix: string;
    readonly credentials: GoogleSettings;
  };
}

/** The prefix of mirrors to Parameter Manager that name none. */
const parameterPrefix = 'env-cli-';

type GoogleSection = GoogleProviderSettings['google'];

export const secretManagerAdapter: ProviderAdapter<GoogleProviderSettings> = {
  definitionOf: ({ layout, values }, { google }) =>
    googleDefinition('gcp-secret-manager', layout, {
      ...withMemberProject(values, google),
      prefix: values['prefix'] || google.secretManagerPrefix,
    }),
  open: (definition, context, { google }) => openGoogleTarget(definition, context, google.credentials),
};

export const parameterManagerAdapter: ProviderAdapter<GoogleProviderSettings> = {
  definitionOf: ({ values }, { google }) =>
    googleDefinition('gcp-parameter-manager', 'blob', {
      ...withMemberProject(values, google),
      prefix: values['prefix'] || parameterPrefix,
    }),
  open: (definition, context, { google }) => openGoogleTarget(definition, context, google.credentials),
};

/** Adds the project of the member to the options of a target that names none. */
export function withMemberProject(values: Readonly<Record<string, string>>, { project }: GoogleSection): Record<string, string> {
  return { ...values, project: values['project'] || project };
}
