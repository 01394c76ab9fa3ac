import type { Client } from '@env-cli/client';

import type { LocalFederation } from '../regions/federation.ts';
import { write } from '../regions/values.ts';
import { all } from '../support/all-items.ts';

const prefix = 'shop/';

/** Stores parents, a template and a schema below `shop/`. They need level 4. */
export async function createLinks({ environments, links, schemas }: Client): Promise<void> {
  const sources = {
    'shop/base': { variables: { DB: 'localhost:5432', KEY: { value: 'a/b', secret: true }, POOL: '1' } },
    'shop/left': { parents: ['shop/base'], variables: { POOL: '2' } },
    'shop/right': { parents: ['shop/base'] },
    'shop/source': { variables: { OLD: 'kept' } },
  };
  for (const [name, content] of Object.entries(sources)) {
    await environments.create(name, content);
    await links.grant(name, { scope: prefix });
  }
  await schemas.put({ name: 'shop', scope: prefix, variables: { DB: { type: 'url' }, POOL: { type: 'number' } } });
  await environments.create('shop/app', {
    parents: ['shop/left', 'shop/right'],
    variables: { URL: { template: 'x:${KEY|url}' } },
  });
}

/** Stores links, a frozen value and a conflict below `shop/`, with their home in `eu` and a copy in `us`. */
export async function createLinkedData(federation: LocalFederation, [eu, us]: readonly [Client, Client]): Promise<void> {
  await createLinks(eu);
  await eu.environments.create('shop/frozen', { variables: { OLD: { template: '${shop/source:OLD}' } } });
  await eu.environments.unset('shop/source', ['OLD'], { freezeDependents: true });
  await write(eu, 'shop/conflict', 'first');
  await eu.regions.setPlacement(prefix);
  await federation.settled(prefix, 'eu');

  federation.cut('eu');
  await eu.environments.set('shop/conflict', { X: { value: 'lost', secret: true } });
  await us.regions.movePlacement(prefix, 'us', { force: 'eu is lost' });
  federation.heal();
  await federation.settled(prefix, 'us');
  await us.regions.movePlacement(prefix, 'eu');
  await federation.settled(prefix, 'eu');
}

/** What a region serves of {@link createLinkedData}. */
export async function linkedDataOf({ environments, schemas, regions }: Client) {
  const found = await all(environments.list({ prefix, view: 'full', consistency: 'strong' }));
  const { placements } = await regions.placements();
  const conflicts = (await all(regions.conflicts.list())).map(({ name }) => regions.conflicts.get({ name }, { view: 'full' }));
  return {
    values: Object.fromEntries(
      found.map(({ name, variables }) => [name, Object.fromEntries(variables.map((one) => [one.name, one.value]))]),
    ),
    secrets: found.map(({ variables }) => variables.filter(({ secret }) => secret).map(({ name }) => name)),
    schemas: (await all(schemas.list())).map(({ name, scope, variables }) => ({ name, scope, variables })),
    placements: placements.filter((one) => one.prefix === prefix).map(({ home, copies }) => ({ prefix, home, copies })),
    conflicts: (await Promise.all(conflicts)).map(({ variables }) => variables),
  };
}
