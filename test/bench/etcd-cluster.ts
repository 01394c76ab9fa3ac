import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';

interface EtcdMember {
  readonly client: string;
  readonly args: readonly string[];
  process: ChildProcess;
}

/** The answer of the JSON gateway. Ids are strings. */
interface EtcdStatus {
  readonly leader?: string;
  readonly header: { readonly member_id: string };
}

const membersCount = 3;
const logCharactersMax = 20_000;
const readyMsMax = 60_000;
const pollMs = 50;

/** The key for read benchmarks. */
export const readKey = 'bench';

/** Three etcd members on this machine with default settings. */
export class EtcdCluster {
  readonly #program: string;
  readonly #directory: string;
  readonly #members: EtcdMember[] = [];
  #log = '';

  /** Starts the members and waits for a leader. `directory` must not be used by others. */
  static async start(program: string, directory: string): Promise<EtcdCluster> {
    const cluster = new EtcdCluster(program, directory);
    try {
      await cluster.#start();
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  private constructor(program: string, directory: string) {
    this.#program = program;
    this.#directory = directory;
  }

  /** The addresses of all members as `host:port`, separated by commas. */
  get endpoints(): string {
    return this.#members.map((member) => member.client.replace('http://', '')).join(',');
  }

  get pids(): readonly number[] {
    return this.#members.flatMap((member) => member.process.pid ?? []);
  }

  /** Writes one key through the JSON gateway. */
  async put(key: string, value: string): Promise<void> {
    await this.#call(this.#members[0]!, 'kv/put', { key: base64(key), value: base64(value) });
  }

  /** Writes one key through the first member that accepts it. */
  async putAnywhere(key: string, value: string): Promise<void> {
    for (const member of this.#members) {
      try {
        return void (await this.#call(member, 'kv/put', { key: base64(key), value: base64(value) }));
      } catch {
        // The member was stopped, or it has no leader.
      }
    }
    throw new Error('no member of etcd accepts the write');
  }

  /** The address of the leader as `host:port`. */
  async leaderEndpoint(): Promise<string> {
    return new URL((await this.#leader()).client).host;
  }

  /** Sends a signal to the leader. Returns a function that starts it again and waits until it is ready. */
  async stopLeader(signal: NodeJS.Signals): Promise<() => Promise<void>> {
    const member = await this.#leader();
    const exited = once(member.process, 'exit');
    member.process.kill(signal);
    return async () => {
      await exited;
      member.process = this.#spawn(member.args);
      await this.#ready(member);
    };
  }

  /** Kills the members and removes their data. */
  async close(): Promise<void> {
    await Promise.all(
      this.#members.map(async ({ process: child }) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const exited = once(child, 'exit');
        child.kill('SIGKILL');
        await exited;
      }),
    );
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    const ports = await freePorts(membersCount * 2);
    const peers = Array.from({ length: membersCount }, (_, i) => `m${i + 1}=${url(ports[i * 2 + 1])}`).join(',');
    for (let i = 0; i < membersCount; i++) {
      const [client, peer] = [url(ports[i * 2]), url(ports[i * 2 + 1])];
      const args = [
        `--name=m${i + 1}`,
        `--data-dir=${join(this.#directory, `m${i + 1}`)}`,
        `--listen-client-urls=${client}`,
        `--advertise-client-urls=${client}`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
        `--initial-cluster=${peers}`,
        '--log-level=error',
      ];
      this.#members.push({ client, args, process: this.#spawn(args) });
    }
    for (const member of this.#members) await this.#ready(member);
  }

  #spawn(args: readonly string[]): ChildProcess {
    const child = spawn(this.#program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr.on('data', (chunk: Buffer) => (this.#log = `${this.#log}${chunk.toString()}`.slice(-logCharactersMax)));
    return child;
  }

  async #ready(member: EtcdMember): Promise<void> {
    const deadlineMs = performance.now() + readyMsMax;
    while (!(await this.#hasLeader(member))) {
      if (performance.now() > deadlineMs) throw new Error(`etcd did not start. Its log ends with:\n${this.#log}`);
      await pause(pollMs);
    }
  }

  async #leader(): Promise<EtcdMember> {
    for (const member of this.#members) {
      const { leader, header } = await this.#status(member);
      if (leader === header.member_id) return member;
    }
    throw new Error('etcd has no leader');
  }

  async #hasLeader(member: EtcdMember): Promise<boolean> {
    try {
      const { leader } = await this.#status(member);
      return leader !== undefined && leader !== '0';
    } catch {
      return false;
    }
  }

  async #status(member: EtcdMember): Promise<EtcdStatus> {
    return (await this.#call(member, 'maintenance/status', {})) as EtcdStatus;
  }

  async #call(member: EtcdMember, path: string, body: object): Promise<unknown> {
    const response = await fetch(`${member.client}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(5000),
    });
    if (!response.ok) throw new Error(`etcd returned status ${response.status} for ${path}`);
    return await response.json();
  }
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

function url(port: number | undefined): string {
  return `http://127.0.0.1:${port}`;
}
