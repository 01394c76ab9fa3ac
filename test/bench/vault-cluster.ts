import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { HttpClient } from '@env-cli/http';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { offlineVault } from '../support/offline-vault.ts';
import { ended } from './client-process.ts';
import { createCertificates } from './production.ts';

const membersCount = 3;
const logCharactersMax = 2000;
const readyMsMax = 60_000;
const pollMs = 200;

/** Three voters of Vault on this machine, with Raft storage and TLS. The first one is the leader. */
export class VaultCluster {
  readonly ca: string;
  readonly #members: { readonly address: string; readonly process: ChildProcess }[] = [];
  readonly #client = new HttpClient({ env: {} });
  #rootToken = '';
  #log = '';

  static async start(program: string, directory: string): Promise<VaultCluster> {
    const { certs, ca } = await createCertificates(directory);
    const cluster = new VaultCluster(ca);
    try {
      await cluster.#spawn({ program, directory, certs });
      await cluster.#bootstrap();
      return cluster;
    } catch (error) {
      await cluster.close();
      throw new Error(`Vault did not start: ${String(error)}. Its log ends with:\n${cluster.#log}`, { cause: error });
    }
  }

  private constructor(ca: string) {
    this.ca = ca;
  }

  get pids(): readonly number[] {
    return this.#members.flatMap((member) => member.process.pid ?? []);
  }

  get addresses(): readonly string[] {
    return this.#members.map(({ address }) => address);
  }

  get leaderAddress(): string {
    return this.#members[0]!.address;
  }

  /** Calls the API with the root token: POST with a body, and otherwise GET. */
  async call<Result>(path: string, body?: object, address = this.leaderAddress): Promise<Result> {
    const response = await this.#client.send({
      url: `https://${address}/v1/${path}`,
      method: body === undefined ? 'GET' : 'POST',
      headers: { 'x-vault-token': this.#rootToken },
      body: body && JSON.stringify(body),
      tls: { ca: this.ca },
      timeoutMs: readyMsMax,
    });
    const text = response.body.toString();
    if (response.status >= 300) throw new Error(`Vault returned status ${response.status} for ${path}: ${text}`);
    return JSON.parse(text || '{}') as Result;
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map((member) => ended(member.process)));
  }

  async #spawn({ program, directory, certs }: Readonly<Record<'program' | 'directory' | 'certs', string>>): Promise<void> {
    const addresses = (await freePorts(membersCount * 2)).map((port) => `127.0.0.1:${port}`);
    for (let id = 1; id <= membersCount; id++) {
      const [name, address, peerAddress] = [`member-${id}`, addresses.pop()!, addresses.pop()!];
      const home = resolve(directory, name);
      const tls = { tls_cert_file: `${certs}/${name}.pem`, tls_key_file: `${certs}/${name}-key.pem` };
      const config = {
        // The lower multiplier shortens only the timeouts of elections.
        storage: { raft: { path: home, node_id: name, performance_multiplier: '2' } },
        listener: { tcp: { address, cluster_address: peerAddress, ...tls } },
        api_addr: `https://${address}`,
        cluster_addr: `https://${peerAddress}`,
        disable_mlock: true,
        log_level: 'error',
      };
      mkdirSync(home, { recursive: true });
      const file = join(home, 'vault.json');
      writeFileSync(file, JSON.stringify(config));
      const child = spawn(program, ['server', `-config=${file}`], {
        stdio: ['ignore', 'ignore', 'pipe'],
        env: { HOME: home, ...offlineVault },
      });
      child.stderr.on('data', (chunk: Buffer) => (this.#log = `${this.#log}${chunk.toString()}`.slice(-logCharactersMax)));
      this.#members.push({ address, process: child });
    }
  }

  async #bootstrap(): Promise<void> {
    for (const { address } of this.#members) await retried(() => this.call('sys/init', undefined, address));
    const created = await this.call<{ keys: string[]; root_token: string }>('sys/init', {
      secret_shares: 1,
      secret_threshold: 1,
    });
    this.#rootToken = created.root_token;
    const [key] = created.keys;
    await this.call('sys/unseal', { key });
    await this.#untilVoters(1);
    for (const { address } of this.#members.slice(1)) {
      await this.call(
        'sys/storage/raft/join',
        { leader_api_addr: `https://${this.leaderAddress}`, leader_ca_cert: this.ca },
        address,
      );
      await this.call('sys/unseal', { key }, address);
    }
    // New members begin without a vote, and writes would not wait for them.
    await this.#untilVoters(membersCount);
  }

  async #untilVoters(count: number): Promise<void> {
    await retried(async () => {
      const { data } = await this.call<{ data: { config: { servers: { voter: boolean }[] } } }>('sys/storage/raft/configuration');
      if (data.config.servers.filter(({ voter }) => voter).length < count)
        throw new Error(`Vault has fewer than ${count} voters`);
    });
  }
}

/** Repeats a step of the start until it succeeds. Rejects with its last error. */
export async function retried(step: () => Promise<unknown>): Promise<void> {
  for (const deadlineMs = performance.now() + readyMsMax; ; await pause(pollMs)) {
    try {
      return void (await step());
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
    }
  }
}
