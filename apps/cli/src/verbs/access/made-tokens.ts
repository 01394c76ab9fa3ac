import type { Client, ServiceToken } from '@env-cli/client';

import { formatTime, oneLine } from '../../output/text.ts';

/**
 * Returns the tokens that a subject created, and those that their services created afterwards: the subject can have used its token for
 * this. Contains only tokens that the user can see.
 */
export async function tokensMadeBy(
  client: Client,
  subject: string,
  namespaces: readonly string[],
): Promise<readonly ServiceToken[]> {
  const byCreator = new Map<string, ServiceToken[]>();
  for (const token of await visibleTokens(client, namespaces)) {
    const same = byCreator.get(token.createdBy);
    if (same === undefined) byCreator.set(token.createdBy, [token]);
    else same.push(token);
  }
  const made = new Set(byCreator.get(subject));
  // The loop also visits the tokens that it adds.
  for (const known of made)
    for (const token of byCreator.get(principalOf(known)) ?? []) if (token.createTime >= known.createTime) made.add(token);
  return [...made];
}

/** The identity that a token proves. */
export function principalOf({ namespace, service }: ServiceToken): string {
  return `service:${namespace}/${service}`;
}

/** `token 4f2a of service:default/shop/api until 2027-01-31 00:00:00Z`. */
export function formatToken(token: ServiceToken): string {
  return `token ${token.id} of ${oneLine(principalOf(token))} until ${formatTime(token.expireTime)}`;
}

/** Users with few rights and earlier members cannot list all namespaces at once. Then only `namespaces` are listed. */
async function visibleTokens(client: Client, namespaces: readonly string[]): Promise<readonly ServiceToken[]> {
  const all = await tokensIn(client, '*');
  if (all !== null) return all;
  const named = [...new Set(namespaces)].filter((namespace) => namespace !== '*');
  const found: ServiceToken[] = [];
  for (const namespace of named) found.push(...((await tokensIn(client, namespace)) ?? []));
  return found;
}

/** Null if the cluster refuses the list. */
async function tokensIn({ identities }: Client, namespace: string): Promise<readonly ServiceToken[] | null> {
  const tokens: ServiceToken[] = [];
  try {
    for await (const token of identities.tokens('', { namespace })) tokens.push(token);
  } catch (error) {
    const { reason } = error as { readonly reason?: string };
    if (reason === 'ACCESS_DENIED' || reason === 'INVALID_FIELD') return null;
    throw error;
  }
  return tokens;
}
