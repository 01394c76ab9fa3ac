import type { Client } from '@env-cli/client';

const writesInFlight = 512;
const valueBytes = 100;

/** Paused mirrors to Consul, and environments with one variable that are due to each of them. */
export class DueEnvironments {
  readonly #names: readonly string[];
  /** The value of each environment. All differ. */
  readonly values: readonly string[];

  constructor(count: number) {
    this.#names = Array.from({ length: count }, (_, index) => `due/${index}`);
    this.values = this.#names.map((name) => name.padEnd(valueBytes, '.'));
  }

  async create(client: Client, mirrors: readonly string[], callsPerSecond: number): Promise<void> {
    for (const name of mirrors) {
      await client.mirrors.create({ name, prefix: 'due/', target: { provider: 'consul-kv', prefix: name, callsPerSecond } });
      await client.mirrors.pause(name);
    }
    const left = this.#names.entries();
    const writer = async (): Promise<void> => {
      for (const [index, name] of left)
        await client.environments.set(name, { VALUE: this.values[index]! }, { createIfAbsent: true });
    };
    await Promise.all(Array.from({ length: writesInFlight }, writer));
  }

  /** The keys of a mirror in Consul, in the order of `values`. */
  keysOf(mirror: string): string[] {
    return this.#names.map((name) => `${mirror}/${name}/VALUE`);
  }
}
