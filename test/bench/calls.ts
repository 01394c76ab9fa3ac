import type { Client } from '@env-cli/client';

import {
  environmentName,
  environmentsCount,
  largeEnvironmentName,
  largeEnvironmentsCount,
  smallVariableBytes,
  randomValues,
  valuesCount,
  variableBytes,
} from './payload.ts';
import { batchedEnvironments, type OperationName, secretsPerMixedWrite, variablesPerLargeWrite } from './workloads.ts';

/**
 * Makes the calls of one client through the SDK, each for its next environment. Names and values are created in advance, because
 * they are not part of the measurement.
 */
export class Calls {
  readonly #make: (n: number) => Promise<unknown>;
  #n = 0;

  constructor(client: Client, operation: OperationName, clientIndex: number) {
    this.#make = maker(client, operation, clientIndex);
  }

  next(): Promise<unknown> {
    return this.#make(this.#n++);
  }
}

function maker(client: Client, operation: OperationName, clientIndex: number): (n: number) => Promise<unknown> {
  const { environments } = client;
  const suffix = operation === 'batch-reveal' || operation === 'write-100-mixed' ? '-mixed' : '';
  const largeNames = Array.from({ length: largeEnvironmentsCount }, (_, n) => `${largeEnvironmentName(clientIndex, n)}${suffix}`);
  if (operation === 'batch' || operation === 'batch-reveal') {
    const batches = Array.from({ length: largeEnvironmentsCount / batchedEnvironments }, (_, n) =>
      largeNames.slice(n * batchedEnvironments, (n + 1) * batchedEnvironments),
    );
    if (operation === 'batch') return (n) => environments.batchGet(batches[n % batches.length]!);
    return async (n) => {
      const batch = await environments.batchGet(batches[n % batches.length]!, { view: 'full' });
      let revealed = 0;
      for (const { variables } of batch.environments)
        for (const { secret, value } of variables) if (value?.length === smallVariableBytes && secret) revealed++;
      if (revealed !== batchedEnvironments * secretsPerMixedWrite) throw new Error(`a batch revealed ${revealed} secrets`);
    };
  }
  if (operation === 'write-100-mixed') {
    return (n) => {
      const values = randomValues(variablesPerLargeWrite, smallVariableBytes);
      const variables = values.map((value, i) => [`VARIABLE_${i}`, { value, secret: i < secretsPerMixedWrite }] as const);
      return environments.set(largeNames[n % largeEnvironmentsCount]!, Object.fromEntries(variables), { createIfAbsent: true });
    };
  }
  if (operation === 'write-100' || operation === 'write-100-plain') {
    const values = randomValues(valuesCount, smallVariableBytes).map((value) =>
      Object.fromEntries(
        Array.from({ length: variablesPerLargeWrite }, (_, i) => [
          `VARIABLE_${i}`,
          operation === 'write-100' ? value : { value, secret: false },
        ]),
      ),
    );
    return (n) =>
      environments.set(largeNames[n % largeEnvironmentsCount]!, values[Math.floor(n / largeEnvironmentsCount) % valuesCount]!, {
        createIfAbsent: true,
      });
  }
  if (operation === 'write-secret' || operation === 'reveal') throw new TypeError(`only the production lines make ${operation}`);
  const names = Array.from({ length: environmentsCount }, (_, n) => environmentName(clientIndex, n));
  if (operation === 'write' || operation === 'write-plain') {
    const values = randomValues(valuesCount, variableBytes).map((value) => ({
      VALUE: operation === 'write' ? value : { value, secret: false },
    }));
    return (n) =>
      environments.set(names[n % environmentsCount]!, values[Math.floor(n / environmentsCount) % valuesCount]!, {
        createIfAbsent: true,
      });
  }
  return (n) => environments.get(names[n % environmentsCount]!, { consistency: operation });
}
