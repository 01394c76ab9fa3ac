import { TargetError } from '@env-cli/outbox';
import { cloudAdapter, InvalidTarget } from '@env-cli/provider-common';
import { DockerSwarmTargetSchema } from '@env-cli/wire';

import { openDockerTarget } from './docker-provider.ts';
import { dockerDefinition } from './docker-target.ts';
import { engineAddressOf, type MemberEnvironment } from './engine-address.ts';
import { dockerSwarmOptions } from './target-options.ts';

/** The part of a member's configuration that mirrors to Docker Swarm use. */
export interface DockerProviderSettings {
  readonly docker: {
    /** Whether mirrors to cloud stores can be created and are delivered to. */
    readonly enabled: boolean;
    readonly env: MemberEnvironment;
  };
}

export const dockerSwarmAdapter = cloudAdapter({
  schema: DockerSwarmTargetSchema,
  options: dockerSwarmOptions,
  sectionOf: ({ docker }: DockerProviderSettings) => docker,
  definitionOf({ layout, values }, { env }) {
    assertKnown(values['server']!, env);
    return dockerDefinition(layout, values);
  },
  open: (definition, context, { env }) => openDockerTarget(definition, context, env),
});

/** This member must know the name of the engine, so that a mistyped name is found at once. */
function assertKnown(server: string, env: MemberEnvironment): void {
  try {
    engineAddressOf(server, env);
  } catch (error) {
    throw error instanceof TargetError ? new InvalidTarget('server', `is unknown: ${error.message}`) : error;
  }
}
