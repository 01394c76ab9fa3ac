import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { connectRegions } from '@env-cli/client';

import { agentOptionsOf } from '../../../apps/cli/src/programs/agent/agent-options.ts';
import { FileRemover } from '../../../apps/cli/src/programs/agent/file-remover.ts';
import { FollowedEnvironment } from '../../../apps/cli/src/programs/agent/followed-environment.ts';
import { FollowedPrefix } from '../../../apps/cli/src/programs/agent/followed-prefix.ts';
import { originsOf, OutputFile } from '../../../apps/cli/src/programs/agent/output-file.ts';
import { Outputs } from '../../../apps/cli/src/programs/agent/outputs.ts';
import { replyTo, type Site } from '../../../apps/cli/src/serving/routes.ts';
import { historyName } from '../../../libs/clients/client/src/testing/fake-history-member.ts';

export type AgentKind = 'name' | 'file' | 'prefix';

export interface Reading {
  readonly status: number;
  readonly value: string;
  readonly ageMs: number;
}

/** A busy machine must not look like a disk that hangs, for which the agent gives up its order. */
const cacheWaitMs = 300_000;

function log(): void {}

/** The parts of an agent in this process, with short pauses. Its folder outlasts its runs. */
export class SimulatedAgent {
  readonly #folder = mkdtempSync(join(tmpdir(), 'env-cli-sequence-'));
  readonly #cache = join(this.#folder, 'cache');
  readonly #file = join(this.#folder, 'till.json');
  readonly #kind: AgentKind;
  #site!: Site;
  #stop: (() => Promise<void>) | null = null;
  #check: () => void = () => undefined;
  /** Why there are no updates, or null. */
  problem: () => string | null = () => null;

  constructor(kind: AgentKind) {
    this.#kind = kind;
    writeFileSync(join(this.#folder, 'key'), randomBytes(32), { mode: 0o600 });
  }

  async start(address: string): Promise<void> {
    const options = agentOptionsOf([this.#kind === 'prefix' ? 'shop/' : historyName], {
      password: false,
      cacheDir: this.#cache,
      cacheKeyFile: join(this.#folder, 'key'),
      ...(this.#kind === 'file' && { file: [this.#file] }),
    });
    const quick = { consistency: 'eventual', connectTimeoutMs: 50, backoff: { initialMs: 1, maxMs: 3 } } as const;
    const router = await connectRegions([{ name: 'eu', addresses: address }], quick);
    const files = options.files.map((file) => new OutputFile(file));
    for (const file of files) await file.prepare();
    const prefixes = options.prefixes.map((prefix) => new FollowedPrefix(prefix, options, log));
    const environments = options.environments.map((name) => new FollowedEnvironment(name, options, originsOf(files, name)));
    const remover = await FileRemover.open(router.client('eu'), options);
    const outputs = new Outputs({ environments, prefixes, files, remover, codeVariables: {}, log, cacheWaitMs });
    const stop = new AbortController();
    const running = Promise.all([
      outputs.run(stop.signal),
      ...[...environments, ...prefixes].map((each) => each.run(router, stop.signal, () => outputs.notify())),
    ]);
    this.#site = { environments, prefixes, password: null, isReady: () => outputs.isReady, cacheWaitMs };
    this.#check = () => outputs.notify();
    this.problem = () => (environments[0] ?? prefixes[0]!).outage?.message ?? null;
    this.#stop = async () => {
      stop.abort();
      await running;
      await router.close();
    };
  }

  /** The cache stays as it is at this moment, without the writes of a graceful shutdown. */
  async kill(): Promise<void> {
    const kept = `${this.#cache}-kept`;
    const exists = existsSync(this.#cache);
    // A write in another thread can rename a file meanwhile.
    for (let isCopied = !exists; !isCopied;) {
      try {
        rmSync(kept, { recursive: true, force: true });
        cpSync(this.#cache, kept, { recursive: true, filter: (path) => !path.endsWith('.tmp') });
        isCopied = true;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    }
    await this.#stop?.();
    rmSync(this.#cache, { recursive: true, force: true });
    if (exists) renameSync(kept, this.#cache);
  }

  async read(): Promise<Reading> {
    const headers = { host: 'localhost', 'x-env-cli-agent': 'true' };
    const reply = await replyTo({ method: 'GET', url: `/v1/environments/${historyName}?variable=K`, headers }, this.#site);
    return { status: reply.status, value: reply.body, ageMs: Number(reply.headers?.['age']) * 1000 };
  }

  /** Null without a file. */
  get fileValue(): string | null {
    try {
      return (JSON.parse(readFileSync(this.#file, 'utf8')) as { K: string }).K;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      return null;
    }
  }

  /** Whether the record of the file names this epoch. A restore that changes no value reaches it with the next check, which this requests. */
  hasRecorded(epoch: number): boolean {
    let record = '';
    try {
      record = readFileSync(join(this.#folder, '.till.json.env-cli'), 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
    const isRecorded = record.includes(`epoch\\":${epoch},`);
    if (!isRecorded) this.#check();
    return isRecorded;
  }

  /** Null without a cache. */
  get cacheFile(): string | null {
    const name = existsSync(this.#cache) ? readdirSync(this.#cache).find((each) => !each.endsWith('.tmp')) : undefined;
    return name === undefined ? null : join(this.#cache, name);
  }

  async close(): Promise<void> {
    await this.#stop?.();
    rmSync(this.#folder, { recursive: true });
  }
}
