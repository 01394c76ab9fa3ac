import { TargetError } from '@env-cli/outbox';
import { cloudAdapter, InvalidTarget, type ProviderAdapter } from '@env-cli/provider-common';
import { ConsulKvTargetSchema, NomadVariablesTargetSchema } from '@env-cli/wire';

import { openConsulTarget, openNomadTarget } from './hashicorp-provider.ts';
import { consulDefinition, nomadDefinition } from './hashicorp-target.ts';
import { addressOf, type MemberEnvironment, tokenExposure, variablesOf } from './server-access.ts';
import { consulOptions, nomadOptions } from './target-options.ts';

/** The part of a member's configuration that mirrors to Consul and Nomad use. */
export interface HashicorpProviderSettings {
  readonly hashicorp: {
    /** Whether mirrors to cloud stores can be created and are delivered to. */
    readonly enabled: boolean;
    readonly env: MemberEnvironment;
  };
}

export const consulAdapter = withRootPrefix(
  cloudAdapter({
    schema: ConsulKvTargetSchema,
    options: consulOptions,
    sectionOf: ({ hashicorp }: HashicorpProviderSettings) => hashicorp,
    definitionOf({ layout, values }, { env }, isUpdate) {
      assertKnown('consul', values['server']!, env);
      if (!isUpdate) assertTokenProtected('consul', values['server']!, env);
      return consulDefinition(layout, values);
    },
    open: (definition, context, { env }) => openConsulTarget(definition, context, env),
  }),
);

export const nomadAdapter = withRootPrefix(
  cloudAdapter({
    schema: NomadVariablesTargetSchema,
    options: nomadOptions,
    sectionOf: ({ hashicorp }: HashicorpProviderSettings) => hashicorp,
    definitionOf({ values }, { env }, isUpdate) {
      assertKnown('nomad', values['server']!, env);
      if (!isUpdate) assertTokenProtected('nomad', values['server']!, env);
      return nomadDefinition(values);
    },
    open: (definition, context, { env }) => openNomadTarget(definition, context, env),
  }),
);

/** Returns the prefix of a whole store as `/`. In a message, an empty prefix means the default. */
function withRootPrefix<Message, Init, Settings>(adapter: ProviderAdapter<Message, Init, Settings>): typeof adapter {
  return {
    ...adapter,
    targetOf(definition) {
      const options = definition.options.map(({ key, value }) => ({ key, value: key === 'prefix' ? value || '/' : value }));
      return adapter.targetOf({ ...definition, options });
    },
  };
}

/** This member must know the name of the server, so that a mistyped name is found at once. */
function assertKnown(program: 'consul' | 'nomad', server: string, env: MemberEnvironment): void {
  try {
    addressOf(variablesOf(program, server), env);
  } catch (error) {
    throw error instanceof TargetError ? new InvalidTarget('server', `is unknown: ${error.message}`) : error;
  }
}

/** An existing mirror can still be changed. Its calls fail with the same remedy. */
function assertTokenProtected(program: 'consul' | 'nomad', server: string, env: MemberEnvironment): void {
  const exposure = tokenExposure(variablesOf(program, server), env);
  if (exposure !== null) throw new InvalidTarget('server', exposure);
}
