import type { Client, TrafficRouter } from '@env-cli/client';
import type { RevealedVariable } from '@env-cli/formats';

import { requireRevealed } from '../../formats/require-revealed.ts';
import type { ProcessEnv } from './child.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { readOptions, type Invocation } from '../../invocation.ts';

export interface CommandEnv {
  /** The variables of this process, overridden by those of the environment. */
  readonly env: ProcessEnv;
  /** Only the variables of the environment. */
  readonly variables: readonly RevealedVariable[];
  /** The revision of the state that they were read from. */
  readonly revision: number;
}

export async function readCommandEnv(
  invocation: Invocation,
  client: Client | TrafficRouter,
  environment: string,
): Promise<CommandEnv> {
  const reader = 'environments' in client ? client.environments : client;
  const { environment: found, header } = await reader.get(environment, readOptions(invocation, 'full'));
  const variables = requireRevealed(environment, found.variables);
  const zero = variables.find(({ value }) => value.includes('\0'));
  if (zero !== undefined)
    throw refusedError(`the value of ${zero.name} contains a zero byte, which environment variables do not support`);
  const env = { ...invocation.io.env, ...Object.fromEntries(variables.map(({ name, value }) => [name, value])) };
  return { env, variables, revision: header.revision };
}
