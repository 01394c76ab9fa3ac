import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { createAuthority, type Credential, issue } from '@env-cli/certificates';
import { type Client, type ClientOptions, connect } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';

import { RegionLinks } from '../../apps/trial/src/region-links.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { type ClusterOptions, LocalCluster } from '../support/cluster.ts';
import { TrafficRecorder } from './traffic-recorder.ts';

const callMsMax = 60_000;
const waitMsDefault = 100_000;
const statusPauseMs = 100;

export interface FederationOptions {
  /** Each region has its name as its jurisdiction. */
  readonly regions: readonly string[];
  /** Members of each region. Defaults to 1. */
  readonly memberCount?: number;
  /** The time that the next chunk needs from one region to another. Defaults to none. */
  readonly delayMs?: () => number;
  /** The region whose decrypted traffic {@link LocalFederation.traffic} records. */
  readonly recorded?: string;
  /** Replaces options of a cluster. Own `memberFlags` must contain {@link LocalFederation.flagsOf}. */
  readonly cluster?: (region: string) => ClusterOptions;
  /** The directory in which the federation creates its own. Defaults to the temporary one. */
  readonly parent?: string;
}

interface LocalRegion {
  readonly cluster: LocalCluster;
  readonly client: Client;
  readonly credential: Credential;
  readonly ports: readonly number[];
  /** The entries of `distributed.regions`. */
  readonly routes: string[];
}

/** Regions of real processes on this machine, with relays between them. They accept all principals of each other. */
export class LocalFederation {
  readonly names: readonly string[];
  readonly directory: string;
  readonly authority: Credential;
  readonly traffic = new TrafficRecorder();
  readonly #links: RegionLinks;
  readonly #regions = new Map<string, LocalRegion>();
  readonly #clients: Client[] = [];

  /** Creates the certificates, directories and relays. Starts no member. */
  static async create(options: FederationOptions): Promise<LocalFederation> {
    const federation = new LocalFederation(options, await createAuthority());
    for (const name of options.regions) await federation.#createRegion(name, options);
    for (const from of options.regions) for (const to of federation.#others(from)) await federation.#link({ from, to }, options);
    return federation;
  }

  /** Starts a federation without placements. */
  static async start(options: FederationOptions): Promise<LocalFederation> {
    const federation = await LocalFederation.create(options);
    try {
      await Promise.all(options.regions.map((name) => federation.restart(name)));
      await federation.federate();
    } catch (error) {
      await federation.close();
      throw error;
    }
    return federation;
  }

  private constructor({ regions, parent = tmpdir(), delayMs = () => 0 }: FederationOptions, authority: Credential) {
    this.names = regions;
    this.directory = mkdtempSync(join(parent, 'env-cli-regions-'));
    this.authority = authority;
    this.#links = new RegionLinks(delayMs);
  }

  cluster(name: string): LocalCluster {
    return this.#region(name).cluster;
  }

  /** The shared client of a region. */
  client(name: string): Client {
    return this.#region(name).client;
  }

  /** Another client of a region. It closes with the federation. */
  connect(name: string, options: ClientOptions = {}): Promise<Client> {
    return this.#connect(this.cluster(name), options);
  }

  /** The addresses at which the members of a region listen for other regions. */
  addressesOf(name: string): string[] {
    return this.#region(name).ports.map((port) => `127.0.0.1:${port}`);
  }

  /** The flags that make a member part of its region. */
  flagsOf(name: string, memberId: number): string[] {
    const principals = this.#others(name).map((other) => `${other}=*`);
    return [
      `--region=${name}`,
      `--region-listen=${this.addressesOf(name)[memberId - 1]}`,
      `--region-advertise=${this.addressesOf(name).join()}`,
      `--regions=${this.#region(name).routes.join()}`,
      `--region-principals=${principals.join()}`,
      ...['ca', 'cert', 'key'].map((part) => `--region-${part}=${join(this.directory, name, `${part}.pem`)}`),
    ];
  }

  /** Writes a new certificate of a region, which then trusts only `authority`. Running members load it. */
  async certify(
    name: string,
    jurisdictions: readonly string[] = [name],
    authority: Credential = this.authority,
  ): Promise<Credential> {
    const credential = await issue(authority, { region: name, jurisdictions }, 30);
    mkdirSync(join(this.directory, name), { recursive: true });
    for (const [part, pem] of Object.entries({ ca: authority.certificate, cert: credential.certificate, key: credential.key }))
      writeFileSync(join(this.directory, name, `${part}.pem`), pem, { mode: 0o600 });
    return credential;
  }

  /** Lets the first region add the others, and waits until all know each other. */
  async federate(): Promise<void> {
    const { names } = this;
    for (const name of names.slice(1))
      await eventually(`${name} is added`, () => this.client(names[0]!).regions.add(name, this.addressesOf(name)), waitMsDefault);
    for (const name of names)
      await eventually(
        `${name} knows all regions`,
        async () => (await this.client(name).regions.list()).regions.length === names.length,
        waitMsDefault,
      );
  }

  /** Waits until all regions know a placement, and have completed their fills and recalls. */
  async settled(prefix: string, home: string, waitMsMax: number = waitMsDefault): Promise<void> {
    const look = async (): Promise<boolean> => {
      const { copies } = (await this.client(home).regions.status({ prefix })).placements[0]!;
      if (
        copies.every(
          ({ region, state, pending }) =>
            pending === null && state !== 'unknown' && (state === 'shared' || (state === 'home') === (region === home)),
        )
      )
        return true;
      throw new Error(JSON.stringify(copies));
    };
    await eventually(`all regions match the placement ${prefix}`, look, waitMsMax, statusPauseMs);
  }

  /** The address of a new relay to any port, with the delays of those between the regions. */
  relayTo(port: number): Promise<string> {
    return this.#links.open({ from: '', to: '', port });
  }

  /** Separates a region from all others. Its clients still reach it. */
  cut(name: string): void {
    this.#links.cut(name);
  }

  heal(): void {
    this.#links.heal();
  }

  /** Ends all members of a region with SIGKILL. */
  async kill(name: string): Promise<void> {
    const cluster = this.cluster(name);
    await Promise.all(cluster.members.map(({ id }) => cluster.end(id)));
  }

  async killLeader(name: string): Promise<void> {
    const leaderId = await eventually(
      `${name} has a leader`,
      async () => (await this.client(name).cluster.status()).leaderId || null,
      waitMsDefault,
    );
    await this.cluster(name).end(leaderId);
  }

  /** Starts the members of a region that are not running, and waits until all are ready. */
  async restart(name: string): Promise<void> {
    const cluster = this.cluster(name);
    for (const member of cluster.members) if (member.process === null) cluster.startMember(member.id);
    await cluster.ready();
  }

  /** The log lines of all members that report a bug. */
  faults(): string[] {
    const lines = this.names.flatMap((name) => this.cluster(name).members.flatMap(({ log }) => log.split('\n')));
    return lines.filter((line) => /"level":"fatal"|internal error|Warning: /.test(line));
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all(this.names.map((name) => this.cluster(name).close()));
    this.#links.close();
    this.traffic.close();
    rmSync(this.directory, { recursive: true, force: true });
  }

  #region(name: string): LocalRegion {
    const region = this.#regions.get(name);
    if (region === undefined) throw new Error(`there is no region ${name}`);
    return region;
  }

  #others(name: string): string[] {
    return this.names.filter((other) => other !== name);
  }

  async #connect({ addresses }: LocalCluster, options: ClientOptions): Promise<Client> {
    const client = await connect(addresses, { lazy: true, timeoutMs: callMsMax, connectTimeoutMs: callMsMax, ...options });
    this.#clients.push(client);
    return client;
  }

  async #createRegion(name: string, options: FederationOptions): Promise<void> {
    const cluster = await LocalCluster.create({
      memberCount: options.memberCount ?? 1,
      directory: join(this.directory, name),
      flags: ['--log-segment-size=4MiB', '--reserve-size=1MiB'],
      memberFlags: (id) => this.flagsOf(name, id),
      ...options.cluster?.(name),
    });
    const ports = await freePorts(cluster.members.length);
    this.#regions.set(name, {
      cluster,
      client: await this.#connect(cluster, {}),
      credential: await this.certify(name),
      ports,
      routes: [],
    });
  }

  async #link({ from, to }: { readonly from: string; readonly to: string }, { recorded }: FederationOptions): Promise<void> {
    const [caller, called] = [this.#region(from), this.#region(to)];
    const credentials = { caller: caller.credential, called: called.credential, ca: this.authority.certificate };
    for (const listening of called.ports) {
      const port = recorded === from || recorded === to ? await this.traffic.open(listening, credentials) : listening;
      caller.routes.push(`${to}=${await this.#links.open({ from, to, port })}`);
    }
  }
}
