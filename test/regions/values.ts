import type { Client, Consistency } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';

const waitMsMax = 100_000;

/** Sets the only variable of an environment. */
export async function write(client: Client, name: string, value: string): Promise<void> {
  await client.environments.set(name, { X: value }, { createIfAbsent: true });
}

export async function read(client: Client, name: string, consistency: Consistency = 'strong'): Promise<string | null> {
  const { environment } = await client.environments.get(name, { consistency, view: 'full' });
  return environment.variables[0]?.value ?? null;
}

/** Waits until the region of a client has a value. */
export async function arrived(client: Client, name: string, value: string): Promise<void> {
  await eventually(`${name} has its value`, async () => (await read(client, name, 'eventual')) === value, waitMsMax);
}
