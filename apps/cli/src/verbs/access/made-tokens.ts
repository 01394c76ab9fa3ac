import type { Client, ServiceToken } from '@env-cli/client';

import { formatTime, oneLine } from '../../output/text.ts';

/**
 * Returns the tokens that a subject created, and those that their services created afterwards: the subject can have used its token for
 * this. The chain ends at a token that no longer exists.
 */
export function tokensMadeBy(subject: string, tokens: readonly ServiceToken[]): readonly ServiceToken[] {
  const byCreator = new Map<string, ServiceToken[]>();
  for (const token of tokens) {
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

/**
 * Lists the tokens that the user can see. It asks only where the user has the right, because members record each denial. `namespaces`
 * are used in place of all namespaces if the user cannot list these at once.
 */
export async function visibleTokens(client: Client, namespaces: readonly string[]): Promise<readonly ServiceToken[]> {
  const { mode, grants } = await client.access.whoAmI();
  const own = grants.filter(({ role }) => role === 'maintainer' || role === 'admin');
  const everywhere = own.filter(({ namespace }) => namespace === '*');
  const seesAll = mode === 'off' || everywhere.some(({ environments }) => environments === '');
  const all = seesAll ? await tokensIn(client, '*') : null;
  if (all !== null) return all;
  const candidates = [...own.map(({ namespace }) => namespace), ...(seesAll || everywhere.length > 0 ? namespaces : [])];
  const named = [...new Set(candidates)].filter((namespace) => namespace !== '*');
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
    if ((error as { readonly reason?: string }).reason === 'ACCESS_DENIED') return null;
    throw error;
  }
  return tokens;
}
