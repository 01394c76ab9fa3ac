import type { Client, Environment } from '@env-cli/client';
import { fails, isBelowNamespace, unknown } from '@env-cli/delivering';

import type { References } from './environment-object.ts';
import { Obstacle } from './obstacle.ts';
import type { OpenStore } from './store-link.ts';

/** Access to the environment of an object, with the rights of that object. */
export interface Actor {
  readonly client: Client;
  readonly clusterId: string;
  readonly environment: string;
  /** The principal of the ServiceAccount. Null while access control is not on. */
  readonly principal: string | null;
  /** Reads the environment with its secrets. Returns null if it does not exist. */
  read(revision?: number): Promise<Environment | null>;
}

export async function actorFor(store: OpenStore, references: References): Promise<Actor> {
  const { clusterId, token } = store;
  const { environment } = references;
  const { client, principal } = await identityFor(store, references);
  const read = async (revision = 0): Promise<Environment | null> =>
    (await client.environments.batchGet([environment], { view: 'full', token, revision, home: false })).environments[0] ?? null;
  return { client, clusterId, environment, principal, read };
}

async function identityFor(store: OpenStore, { environment, account }: References): Promise<Pick<Actor, 'client' | 'principal'>> {
  // A remembered mode would lend the rights of the operator for a while after access control was switched on.
  const operator = await store.client.access.whoAmI();
  if (operator.mode !== 'on') {
    if (isBelowNamespace(environment, account.namespace)) return { client: store.client, principal: null };
    const message = `While access control is not on, spec.name must start with ${account.namespace}/. Change it, or switch access control on.`;
    throw new Obstacle(fails('NameNotAllowed', message));
  }
  const client = await store.accounts.of(account);
  const { principal } = await client.access.whoAmI();
  if (principal !== operator.principal) return { client, principal };
  throw new Obstacle(
    unknown('AccessDenied', 'The cluster ignores the token of the ServiceAccount. Check that no proxy removes it.'),
  );
}
