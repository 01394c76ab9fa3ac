import { type Client, connect } from '@env-cli/client';

import { type ClusterOptions, LocalCluster } from '../../support/cluster.ts';
import { allLinks } from './network.ts';
import { Proxies } from './proxies.ts';

/** The delay between two regions in each direction. */
export const delayMs = 100;

/** Real members in regions, with delays between the regions. */
export class StretchedCluster {
  readonly cluster: LocalCluster;
  readonly proxies: Proxies;
  readonly #regions: readonly string[];
  readonly #clients: Client[] = [];

  private constructor(cluster: LocalCluster, proxies: Proxies, regions: readonly string[]) {
    this.cluster = cluster;
    this.proxies = proxies;
    this.#regions = regions;
  }

  /** `regions` has the region of each place, including the spare ones. */
  static async start(regions: readonly string[], options: ClusterOptions = {}): Promise<StretchedCluster> {
    const proxies = new Proxies(Math.random);
    const memberCount = regions.length - (options.spareCount ?? 0);
    // Earlier versions ignore these variables.
    const memberEnv = (id: number) => ({ ENV_CLI_LOCATION_REGION: regions[id - 1]!, ENV_CLI_LOCATION_ZONE: `zone-${id}` });
    const cluster = await LocalCluster.create({ ...options, memberCount, memberEnv, network: proxies });
    const stretched = new StretchedCluster(cluster, proxies, regions);
    try {
      // Earlier versions give a hello only one second during the bootstrap.
      if (options.program === undefined) await stretched.cutOff(null);
      for (let id = 1; id <= memberCount; id++) cluster.startMember(id);
      await cluster.ready();
      await stretched.cutOff(null);
      return stretched;
    } catch (error) {
      await stretched.close();
      throw error;
    }
  }

  /** Empty for 0, which stands for clients behind a proxy. */
  regionOf(id: number): string {
    return this.#regions[id - 1] ?? '';
  }

  /** Stops all traffic to and from a region without an error for the senders. Null restores all links. */
  cutOff(region: string | null): Promise<void> {
    const ids = [0, ...this.cluster.members.map(({ id }) => id)];
    const links = allLinks(ids).filter(({ from, to }) => this.regionOf(from) !== this.regionOf(to));
    return this.proxies.set([
      { kind: 'delay', delayMs, links },
      { kind: 'cut', links: links.filter(({ from, to }) => this.regionOf(from) === region || this.regionOf(to) === region) },
    ]);
  }

  /** A client with the addresses of all members, in the order of their ids. Only those of its region have no delay. */
  async clientIn(region: string): Promise<Client> {
    const members = this.cluster.members.filter(({ memberId }) => memberId > 0);
    const addresses = members.map(({ id, listens, apiAddress }) => (this.regionOf(id) === region ? listens.api : apiAddress));
    const client = await connect(addresses, { timeoutMs: 60_000, connectTimeoutMs: 60_000 });
    this.#clients.push(client);
    return client;
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.cluster.close();
    await this.proxies.close();
  }
}
