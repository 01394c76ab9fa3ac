import { TargetError } from '@env-cli/outbox';
import { InvalidTarget, type ProviderAdapter } from '@env-cli/provider-common';

import { openConsulTarget, openNomadTarget } from './hashicorp-provider.ts';
import { consulDefinition, nomadDefinition } from './hashicorp-target.ts';
import { addressOf, type MemberEnvironment, tokenExposure, variablesOf } from './server-access.ts';

/** The part of a member's configuration that mirrors to Consul and Nomad use. */
export interface HashicorpProviderSettings {
  readonly hashicorp: {
    readonly env: MemberEnvironment;
  };
}

export const consulAdapter: ProviderAdapter<HashicorpProviderSettings> = {
  definitionOf({ layout, values }, { hashicorp: { env } }, isUpdate) {
    assertKnown('consul', values['server']!, env);
    if (!isUpdate) assertTokenProtected('consul', values['server']!, env);
    return consulDefinition(layout, values);
  },
  open: (definition, context, { hashicorp: { env } }) => openConsulTarget(definition, context, env),
};

export const nomadAdapter: ProviderAdapter<HashicorpProviderSettings> = {
  definitionOf({ values }, { hashicorp: { env } }, isUpdate) {
    assertKnown('nomad', values['server']!, env);
    if (!isUpdate) assertTokenProtected('nomad', values['server']!, env);
    return nomadDefinition(values);
  },
  open: (definition, context, { hashicorp: { env } }) => openNomadTarget(definition, context, env),
};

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
