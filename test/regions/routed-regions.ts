import { connectRegions, type RouterOptions, type TrafficRouter } from '@env-cli/client';
import { rejoin } from '@env-cli/federation';

import type { AgeTimes } from '../../apps/server/src/calls/reads/state-ages.ts';
import { RegionLinks } from '../../apps/trial/src/region-links.ts';
import type { FakeMember } from '../../apps/server/src/testing/fake-member.ts';
import { PlacedRegions } from '../../apps/server/src/testing/placed-regions.ts';

export const names = ['eu', 'us', 'ap'];
export type Backup = FakeMember['tables'];

/** Three regions in one process, with relays that cut their clients off. `eu` is the home. */
export class RoutedRegions {
  regions!: PlacedRegions;
  readonly addresses: Record<string, string> = {};
  readonly #links = new RegionLinks(() => 0);
  readonly #routers: TrafficRouter[] = [];

  readonly #ports = new Map<string, number>();
  #times: AgeTimes | null = null;

  async start(): Promise<void> {
    this.regions = await PlacedRegions.start(names, () => ({ options: { 'server.watch_progress_interval': 100 } }));
    for (const to of names) {
      const ports = this.#ports;
      this.#notePort(to);
      this.addresses[to] = await this.#links.open({
        from: 'client',
        to,
        get port() {
          return ports.get(to)!;
        },
      });
    }
    await this.regions.place('p/');
  }

  /** From now on, the members report lags, and a silent home is a problem after a short time. */
  measureLags(): void {
    this.#times = { intervalMs: 50, problemAfterMs: 400 };
    this.regions.measureLags(this.#times);
  }

  backUp(region: string): Backup {
    return this.regions.all.get(region).member.tables.clone();
  }

  /** Clients reach the restored region at the same address. */
  async restore(region: string, backup: Backup): Promise<void> {
    // Another suite can get the port of the stopped member.
    this.#ports.set(region, 1);
    await this.regions.all.restore(region, backup);
    if (this.#times !== null) this.regions.all.get(region).server.measureLags(this.#times);
    this.#notePort(region);
  }

  rejoin(region: string): Promise<void> {
    return rejoin(this.regions.all.get(region).operation, { alone: false });
  }

  #notePort(region: string): void {
    this.#ports.set(region, Number(this.regions.all.get(region).server.address.split(':').at(-1)));
  }

  /** Clients reach only these regions. */
  reach(...reached: readonly string[]): void {
    this.#links.heal();
    for (const name of names) if (!reached.includes(name)) this.#links.cut(name);
  }

  async router(regions: readonly string[] = names, options: RouterOptions = {}): Promise<TrafficRouter> {
    const endpoints = regions.map((name) => ({ name, addresses: this.addresses[name]! }));
    const quick = { followLeader: false, connectTimeoutMs: 150, backoff: { maxMs: 20 }, consistency: 'eventual' } as const;
    const router = await connectRegions(endpoints, { ...quick, ...options });
    this.#routers.push(router);
    return router;
  }

  /** Sets the variable `A` at the home, and waits for the copies. */
  async set(name: string, value: string): Promise<void> {
    await this.regions.set('eu', name, value);
    for (const region of names) await this.regions.value(region, name);
  }

  async reset(): Promise<void> {
    await Promise.all(this.#routers.splice(0).map((router) => router.close()));
    this.#links.heal();
    this.regions.heal();
  }

  async close(): Promise<void> {
    this.#links.close();
    await this.regions.close();
  }
}
