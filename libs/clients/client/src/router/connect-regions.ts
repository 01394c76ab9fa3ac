import { checkMethods, requireArguments } from '../arguments/checks.ts';
import { connect, type ClientOptions } from '../client.ts';
import { EnvCliError, noDetails } from '../errors/error.ts';
import { RegionLink, regionsMax } from './region-link.ts';
import { Routing } from './routing.ts';
import { TrafficRouter } from './traffic-router.ts';

/** How a router reaches one region. */
export interface RegionEndpoint extends Pick<ClientOptions, 'tls' | 'credentials'> {
  /** Names the region in results and messages. */
  readonly name: string;
  /** Members as `host:port`, separated by commas. */
  readonly addresses: string | readonly string[];
}

export interface RouterOptions extends Omit<ClientOptions, 'tls' | 'credentials' | 'lazy' | 'token'> {
  /** `seen` of earlier routers. This one does not go back behind them. Defaults to none. */
  readonly seen?: readonly string[];
  /** How often the router asks all regions whether a home has moved, in milliseconds. Defaults to 60,000. */
  readonly checkIntervalMs?: number;
}

/**
 * Creates a client of 1 to 16 regions of one federation. It connects with the first call. Names outside of placements belong to
 * the first region. `connectTimeoutMs` defaults to 2,000.
 */
export async function connectRegions(regions: readonly RegionEndpoint[], options: RouterOptions = {}): Promise<TrafficRouter> {
  requireArguments('connectRegions', [regions, options]);
  if (regions.length === 0 || regions.length > regionsMax || new Set(regions.map(({ name }) => name)).size < regions.length)
    throw new EnvCliError({ reason: 'INVALID_FIELD', message: `a router needs 1 to ${regionsMax} regions with different names` });
  const { seen = [], checkIntervalMs = 60_000, connectTimeoutMs = 2000, ...shared } = options;
  const links: RegionLink[] = [];
  for (const { name, addresses, ...own } of regions)
    links.push(new RegionLink(name, await connect(addresses, { ...shared, ...own, connectTimeoutMs, lazy: true })));
  const routing = new Routing(links, checkIntervalMs);
  if (!seen.every((text) => routing.seen.restore(text)))
    throw new EnvCliError({
      reason: 'INVALID_FIELD',
      message: '`seen` is damaged',
      details: { ...noDetails, violations: [{ field: 'options.seen', description: 'is damaged' }] },
      next: 'Pass `seen` of a router unchanged, or omit it.',
    });
  return new TrafficRouter(routing);
}

checkMethods({ TrafficRouter: TrafficRouter.prototype });
