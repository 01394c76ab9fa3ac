import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { masterKeyFile } from '@env-cli/encryption';
import { addRegion, type Operation } from '@env-cli/federation';
import type { Federation } from '@env-cli/regions';
import { constant } from '../base/providers.ts';
import { type AuditedEvent, noAudit } from '../calls/audit/audit.ts';
import { type MemberRegion, REGION, REGION_TRANSPORT } from '../calls/regions/region.ts';
import { Keyring } from '../calls/secrets/keyring.ts';
import { FakeMember } from './fake-member.ts';
import { MemoryNetwork } from './memory-network.ts';
import type { TestModuleOptions } from './test-modules.ts';
import { TestClient, TestServer } from './test-server.ts';

const waitMsMax = 20_000;

export interface TestRegion {
  readonly name: string;
  readonly member: FakeMember;
  readonly server: TestServer;
  readonly client: TestClient;
  readonly region: MemberRegion;
  /** For `setPlacement`, `moveHome` and the other requests of `libs/regions/federation`. */
  readonly operation: Operation;
  readonly audited: readonly AuditedEvent[];
  /** Waits until the state of this region satisfies a condition. */
  until(condition: (federation: Federation) => boolean): Promise<void>;
}

/** By default, a region encrypts with its own key, has its name as its jurisdiction, and accepts all forwarded principals. */
export interface TestRegionOptions extends TestModuleOptions {
  readonly jurisdictions?: readonly string[];
  readonly member?: FakeMember;
}

/** Regions of one member each in one process, with their real API, handlers and managers. */
export class TestRegions {
  readonly network = new MemoryNetwork();
  readonly #regions = new Map<string, TestRegion>();
  readonly #keyrings: Keyring[] = [];
  readonly #setups = new Map<string, { readonly options: TestRegionOptions; readonly masterKey: string }>();
  readonly #closed = new AbortController();

  /** Starts regions that do not know each other. */
  static async separate(
    names: readonly string[],
    optionsOf: (name: string) => TestRegionOptions = () => ({}),
  ): Promise<TestRegions> {
    const regions = new TestRegions();
    for (const name of names) await regions.#start(name, names, optionsOf(name));
    return regions;
  }

  /** Starts a federation without placements. */
  static async federated(names: readonly string[], optionsOf?: (name: string) => TestRegionOptions): Promise<TestRegions> {
    const all = await TestRegions.separate(names, optionsOf);
    for (const name of names.slice(1))
      await addRegion(all.get(names[0]!).operation, { name, addresses: [`${name}.test:7361`], force: false });
    for (const name of names) await all.get(name).until(({ regions }) => regions.length === names.length);
    return all;
  }

  get(name: string): TestRegion {
    return this.#regions.get(name) ?? assert.fail(`the test has no region ${name}`);
  }

  /** Replaces a region by a cluster that is restored from a clone of its tables. It has a new address, and has not rejoined. */
  async restore(name: string, backup: FakeMember['tables']): Promise<void> {
    const { client, server, member } = this.get(name);
    client.close();
    await server.close();
    assert.deepEqual(server.faults, []);
    await this.#start(name, [...this.#regions.keys()], {
      ...this.#setups.get(name)!.options,
      member: member.restoredFrom(backup),
    });
  }

  cut(name: string): void {
    this.network.cut(name);
  }

  heal(): void {
    this.network.heal();
  }

  /** Fails if a member has met a bug. */
  async close(): Promise<void> {
    this.#closed.abort();
    const regions = [...this.#regions.values()];
    for (const { client } of regions) client.close();
    await Promise.all(regions.map(({ server }) => server.close()));
    for (const keyring of this.#keyrings) keyring.stop();
    assert.deepEqual(
      regions.flatMap(({ server }) => server.faults),
      [],
    );
  }

  async #start(name: string, names: readonly string[], given: TestRegionOptions): Promise<void> {
    const { jurisdictions = [name], member = FakeMember.alone({}, undefined, new Uint8Array(randomBytes(16))) } = given;
    const audited: AuditedEvent[] = [];
    const masterKey = this.#setups.get(name)?.masterKey ?? randomBytes(32).toString('base64');
    this.#setups.set(name, { options: given, masterKey });
    const keyring = given.secrets === undefined ? await this.#newKeyring(member, masterKey) : null;
    const server = await TestServer.of(member, {
      audit: { ...noAudit, record: (event) => void audited.push(event) },
      ...given,
      ...(keyring && { secrets: keyring, keyring }),
      options: {
        'distributed.region': name,
        'distributed.region_advertise': [{ host: `${name}.test`, port: 7361 }],
        'distributed.region_principals': new Map(names.map((other) => [other, ['*']])),
        ...given.options,
      },
      providers: [constant(REGION_TRANSPORT, this.network.transportOf({ name, jurisdictions })), ...(given.providers ?? [])],
    });
    member.reportLeadership({ term: 1 });
    const region = server.modules.get(REGION)!;
    const { local } = region;
    const until: TestRegion['until'] = async (condition) => {
      for (const signal = AbortSignal.timeout(waitMsMax); ;) {
        const { appliedCount } = local;
        if (await local.read('any', (federation) => federation !== null && condition(federation))) return;
        await local.advanced(appliedCount, waitMsMax, signal);
      }
    };
    const operation = { local, propose: local.ports.member.propose, signal: this.#closed.signal };
    this.#regions.set(name, { name, member, server, client: new TestClient(server.address), region, operation, audited, until });
  }

  async #newKeyring(member: FakeMember, masterKey: string): Promise<Keyring> {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-region-'));
    try {
      const path = join(folder, 'master.key');
      writeFileSync(path, `${masterKey}\n`, { mode: 0o600 });
      const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
      const keyring = await Keyring.open(member, { masterKeys: masterKeyFile(path), log });
      this.#keyrings.push(keyring);
      return keyring;
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
}
