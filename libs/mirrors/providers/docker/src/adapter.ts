import { TargetError } from '@env-cli/outbox';
import { InvalidTarget, type ProviderAdapter } from '@env-cli/provider-common';

import { openDockerTarget } from './docker-provider.ts';
import { dockerDefinition } from './docker-target.ts';
import { engineAddressOf, type MemberEnvironment } from './engine-address.ts';

/** The part of a member's configuration that mirrors to Docker Swarm use. */
export interface DockerProviderSettings {
  readonly docker: {
    readonly env: MemberEnvironment;
  };
}

export const dockerSwarmAdapter: ProviderAdapter<DockerProviderSettings> = {
  definitionOf({ layout, values }, { docker: { env } }) {
    assertKnown(values['server']!, env);
    return dockerDefinition(layout, values);
  },
  open: (definition, context, { docker: { env } }) => openDockerTarget(definition, context, env),
};

/** This member must know the name of the engine, so that a mistyped name is found at once. */
function assertKnown(server: string, env: MemberEnvironment): void {
  try {
    engineAddressOf(server, env);
  } catch (error) {
    throw error instanceof TargetError ? new InvalidTarget('server', `is unknown: ${error.message}`) : error;
  }
}
