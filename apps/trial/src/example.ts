import { setTimeout as pause } from 'node:timers/promises';

import { type Client, EnvCliError, type PlacementOptions } from '@env-cli/client';

import { exampleEnvironments, exampleHistory, exampleRequest, protectedExample } from './example-data.ts';
import { exampleSchema, linkedHistory } from './example-links.ts';

const fillMsMax = 120_000;
const fillPollMs = 100;
/** The placement whose home is another region. */
const movedPrefix = 'stores/us/';

export interface ExampleOptions {
  /** An absolute path for a mirror of the production environments. Without it, there is no mirror. */
  readonly mirrorDirectory?: string;
  /** The regions besides that of the client. With them, some folders get placements. */
  readonly otherRegions?: readonly string[];
}

/** Loads the example data. Environments, placements and mirrors that exist stay as they are, so a second call changes nothing. */
export async function loadExample(client: Client, { mirrorDirectory, otherRegions = [] }: ExampleOptions = {}): Promise<void> {
  const [other] = otherRegions;
  const placed = other === undefined ? [] : await placeFolders(client, other);
  const created = new Set<string>();
  for (const creation of exampleEnvironments) {
    const write = client.environments.write({ operations: [creation] }, { reason: 'Load the example data' });
    if (await isNew(write)) created.add(creation.environment);
  }
  for (const [reason, all] of Object.entries(exampleHistory)) {
    const operations = all.filter(({ environment }) => created.has(environment));
    if (operations.length > 0) await client.environments.write({ operations }, { reason });
  }
  if (created.has(protectedExample)) {
    // A trial has no TLS, so its only user plays both parts.
    await client.protections.put([{ scope: protectedExample, selfApproval: true }]);
    await client.environments.set(protectedExample, exampleRequest.variables, { reason: exampleRequest.reason, request: true });
  }
  // The schema and the link grant must not apply to an environment of the user.
  if ((await isUnused(client, exampleSchema.scope)) && !(await isProtected(client, exampleSchema.scope))) {
    await client.schemas.put(exampleSchema);
    for (const [reason, operations] of Object.entries(linkedHistory)) await client.environments.write({ operations }, { reason });
  }
  if (mirrorDirectory !== undefined) {
    const target = { provider: 'file', directory: mirrorDirectory, format: 'json' } as const;
    await isNew(client.mirrors.create({ name: 'prod-json', selector: 'tier=1', target }));
  }
  for (const prefix of placed) await filled(client, prefix);
  if (other !== undefined && placed.includes(movedPrefix)) await client.regions.movePlacement(movedPrefix, other);
}

async function isUnused(client: Client, prefix: string): Promise<boolean> {
  const { done } = await client.environments.list({ prefix, namesOnly: true })[Symbol.asyncIterator]().next();
  return done === true;
}

async function isProtected(client: Client, prefix: string): Promise<boolean> {
  for await (const { scope } of client.protections.list()) if (scope.startsWith(prefix) || scope === '') return true;
  return false;
}

/** A protection refuses a creation whether the environment exists or not. */
async function isNew(creation: Promise<unknown>): Promise<boolean> {
  try {
    await creation;
    return true;
  } catch (error) {
    if (error instanceof EnvCliError && (error.code === 'ALREADY_EXISTS' || error.reason === 'PROTECTED')) return false;
    throw error;
  }
}

/** Places only unused folders, so that no environment of the user leaves its region. Returns their prefixes. */
async function placeFolders(client: Client, other: string): Promise<string[]> {
  const wanted: Readonly<Record<string, PlacementOptions>> = {
    'payments/': { copies: 'all' },
    'identity/': { copies: [other] },
    'web/': { shared: true },
    [movedPrefix]: { copies: 'all' },
  };
  const { placements } = await client.regions.placements();
  const placed: string[] = [];
  for (const [prefix, options] of Object.entries(wanted)) {
    if (placements.some((each) => each.prefix.startsWith(prefix) || prefix.startsWith(each.prefix))) continue;
    if (!(await isUnused(client, prefix))) continue;
    await client.regions.setPlacement(prefix, options);
    placed.push(prefix);
  }
  return placed;
}

async function filled(client: Client, prefix: string): Promise<void> {
  for (const untilMs = performance.now() + fillMsMax; performance.now() < untilMs; await pause(fillPollMs)) {
    const { placements } = await client.regions.status({ prefix });
    if (placements.every(({ copies }) => copies.every(({ pending }) => !pending))) return;
  }
  throw new Error(`the copies of ${prefix} were not filled within ${fillMsMax / 1000} s`);
}
