import { randomInt } from 'node:crypto';

import { connectRegions, type Client, type TrafficRouter } from '@env-cli/client';

import type { Invocation } from '../invocation.ts';
import { endpointsOf, routerOptionsOf } from '../routing/router.ts';

/**
 * Thousands of agents with prefixes share a region, often over slow connections. They stay at any member and ping less. They wait
 * long for a handshake, because a member that all of them return to would only get busier from repeated ones.
 */
export const fleetOptions = {
  followLeader: false,
  keepaliveIntervalMs: 15_000,
  attemptMs: 20_000,
  backoff: { initialMs: 1000 },
} as const;

export interface AgentConnection {
  readonly router: TrafficRouter;
  /** The client of the first region. */
  readonly client: Client;
}

export async function connectAgent(invocation: Invocation, hasPrefixes: boolean): Promise<AgentConnection> {
  const regions = endpointsOf(invocation).map((region) =>
    hasPrefixes ? { ...region, addresses: rotated(region.addresses) } : region,
  );
  const router = await connectRegions(regions, { ...routerOptionsOf(invocation), ...(hasPrefixes && fleetOptions) });
  return { router, client: router.client(regions[0]!.name) };
}

/** Starts at a random member. */
export function rotated(addresses: string): string[] {
  const all = addresses.split(',');
  return [...all.splice(randomInt(all.length)), ...all];
}
