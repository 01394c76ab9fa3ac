import { type DeliveryContext, SourceUnavailable } from './job.ts';
import type { PlainVariable } from './provider.ts';

/** Long enough for a platform that masks it. */
const anyValue = new Uint8Array(8).fill(0x30);

/** The keys for `OutboxSource.recentNames`. */
export async function recentKeysOf(
  context: DeliveryContext,
  environment: string,
  leadingTo?: number,
): Promise<readonly string[]> {
  const names = await context.source.recentNames(context.mirror.id, environment, leadingTo).catch(unavailable);
  return names === null ? [] : keysOf(context, environment, names);
}

export function keysOf({ provider }: DeliveryContext, environment: string, names: readonly string[]): readonly string[] {
  // The name of a key does not depend on the value. A key whose name the store refuses was never written, and cannot be read.
  const variables = names.map((name) => ({ name, value: anyValue, secret: false }));
  return provider.render(environment, variables).flatMap(({ key, content }) => (content.kind === 'value' ? key : []));
}

/** The hashes of the bytes that the mirror renders for these variables, by key. They do not depend on the form of a stored key. */
export function variablesHashesOf(
  { provider, hash }: DeliveryContext,
  environment: string,
  variables: readonly PlainVariable[],
): ReadonlyMap<string, string> {
  const rendered = provider.render(environment, variables);
  return new Map(rendered.flatMap(({ key, content }) => (content.kind === 'value' ? [[key, hash(content.bytes)] as const] : [])));
}

export function unavailable(cause: unknown): never {
  throw new SourceUnavailable('the replicated state could not be read', { cause });
}
