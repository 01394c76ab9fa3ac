import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { type Start, withMemberSettings } from '../../apps/server/src/base/process-settings.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { isFullRun } from './full-run.ts';

/** A place in a {@link LocalCluster} with its member, which is a separate process. */
export interface MemberProcess {
  /**
   * The number of the place, from 1. Tests identify members by this number. It is also the member id until a new member takes the
   * place.
   */
  readonly id: number;
  /** The member id in the cluster. 0 means that the place is free. */
  memberId: number;
  dataDir: string;
  /** The API address for clients and other members. */
  readonly apiAddress: string;
  /** The peer address for other members. */
  readonly peerAddress: string;
  /** The addresses to which the member binds. */
  readonly listens: { readonly api: string; readonly peer: string };
  /** The port for metrics on {@link metricsHost}. */
  readonly metricsPort: number;
  readonly metricsHost: string;
  /** Null if the member is not running. */
  process: ChildProcess | null;
  /** The end of the log, at most {@link logCharactersMax} characters. */
  log: string;
}

/** The hosts of the members and the addresses between them. `memberId` is the number of the place. */
export interface MemberNetwork {
  /** The address to which a member binds. */
  hostOf(memberId: number): string;
  /** The command that starts the program of a member in its network, or an empty list. */
  launcherOf(memberId: number): readonly string[];
  /**
   * The address under which others reach a listener of a member. Both are `host:port`. Called once for each listener, before any
   * member runs.
   */
  reachedBy(memberId: number, listen: string): Promise<string>;
  /** Called with the process id after each start of a member. */
  started(memberId: number, pid: number): void;
}

export interface ClusterOptions {
  /** Defaults to 3. */
  readonly memberCount?: number;
  /** Number of free places for members that join later. Defaults to 0. */
  readonly spareCount?: number;
  /** Additional flags for all members. */
  readonly flags?: readonly string[];
  /** Additional flags for one member. Called at each start. */
  readonly memberFlags?: (memberId: number) => readonly string[];
  /** The program of a member. Called at each start. Defaults to {@link bundledMember}. */
  readonly program?: (memberId: number) => string;
  /** The Node.js of the members. Defaults to that of this process. */
  readonly node?: string;
  /** Options for Node.js for one member, for example for profiling. */
  readonly nodeFlags?: (memberId: number) => readonly string[];
  /**
   * Saves a third of the processor time of members that run only for seconds. V8 optimizes their code later, and they get their
   * memory settings without a second start of Node.js. Has no effect with `--full` or {@link node}.
   */
  readonly shortLived?: boolean;
  /** Additional environment variables for all members. */
  readonly env?: Readonly<Record<string, string>>;
  /** Additional environment variables for one member. Called at each start. */
  readonly memberEnv?: (memberId: number) => Readonly<Record<string, string>>;
  /** The network of the members. Defaults to direct connections on 127.0.0.1. */
  readonly network?: MemberNetwork;
  /** Store secrets without encryption, for control tests. Defaults to false, with a master key next to the data. */
  readonly plainSecrets?: boolean;
  /** The flags for the master key. Called at each start. Defaults to the master key next to the data. */
  readonly masterKeyFlags?: (memberId: number) => readonly string[];
  /** The directory for all data. Defaults to a temporary directory that `close` removes. */
  readonly directory?: string;
}

/** The member as the package contains it. */
export const bundledMember = 'dist/lib/main.js';

/** With these variables, the start of a member writes 4 MiB instead of 132. Tests of crashes, full disks and speed do without them. */
export const smallFiles = { ENV_CLI_STORAGE_LOG_SEGMENT_SIZE: '1MiB', ENV_CLI_STORAGE_RESERVE_SIZE: '1MiB' } as const;

const loopbackHost = '127.0.0.1';

/** All members on this machine with direct connections. */
export const loopback: MemberNetwork = {
  hostOf: () => loopbackHost,
  launcherOf: () => [],
  reachedBy: async (_memberId, listen) => listen,
  started: () => undefined,
};

const logCharactersMax = 200_000;
/** Pause between two requests for the readiness. More frequent requests take processor time from the members that start. */
const pollMs = 100;

/** A cluster of real server processes on this machine, with free ports and a temporary directory. */
export class LocalCluster {
  readonly members: readonly MemberProcess[];
  readonly directory: string;
  readonly #options: ClusterOptions;
  /**
   * The flags with which the member of each place joined or bootstrapped the cluster. They are used at each start, as in a unit
   * file.
   */
  readonly #membershipFlags = new Map<number, readonly string[]>();

  /** Creates the directories and selects the ports. Starts no member. */
  static async create(options: ClusterOptions = {}): Promise<LocalCluster> {
    const initialMemberCount = options.memberCount ?? 3;
    const count = initialMemberCount + (options.spareCount ?? 0);
    const directory = options.directory ?? mkdtempSync(join(tmpdir(), 'env-cli-'));
    const ports = await freePorts(count * 3);
    const network = options.network ?? loopback;
    const members: MemberProcess[] = [];
    for (let i = 0; i < count; i++) {
      const id = i + 1;
      const host = network.hostOf(id);
      const listens = { api: `${host}:${ports[i * 3]}`, peer: `${host}:${ports[i * 3 + 1]}` };
      members.push({
        id,
        memberId: id <= initialMemberCount ? id : 0,
        dataDir: join(directory, `member-${id}`),
        apiAddress: await network.reachedBy(id, listens.api),
        peerAddress: await network.reachedBy(id, listens.peer),
        listens,
        metricsPort: ports[i * 3 + 2]!,
        metricsHost: host,
        process: null,
        log: '',
      });
    }
    const cluster = new LocalCluster(members, directory, options);
    mkdirSync(directory, { recursive: true });
    if (!existsSync(cluster.masterKeyFile))
      writeFileSync(cluster.masterKeyFile, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
    return cluster;
  }

  /** Starts a cluster and waits until it is ready. */
  static async start(options: ClusterOptions = {}): Promise<LocalCluster> {
    const cluster = await LocalCluster.create(options);
    try {
      await cluster.startStopped();
    } catch (error) {
      // The test cannot close a cluster that it did not receive, and its process would wait for the members forever.
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  private constructor(members: readonly MemberProcess[], directory: string, options: ClusterOptions) {
    this.members = members;
    this.directory = directory;
    this.#options = options;
    const list = this.#listOf(members.filter(({ memberId }) => memberId > 0));
    for (const { id, memberId } of members) if (memberId > 0) this.#membershipFlags.set(id, ['--bootstrap', list]);
  }

  #listOf(members: readonly MemberProcess[]): string {
    return `--members=${members.map(({ memberId, peerAddress }) => `${memberId}=${peerAddress}`).join(',')}`;
  }

  /** The master key file of all members. */
  get masterKeyFile(): string {
    return join(this.directory, 'master.key');
  }

  /** The API addresses of all places, separated by commas. */
  get addresses(): string {
    return this.members.map((member) => member.apiAddress).join(',');
  }

  member(id: number): MemberProcess {
    const member = this.members[id - 1];
    if (member === undefined) throw new Error(`there is no member ${id}`);
    return member;
  }

  /**
   * Starts a new member with an empty directory at a place whose previous member has exited. The member waits until it is added
   * to the cluster.
   */
  joinMember(id: number, memberId: number): MemberProcess {
    const member = this.member(id);
    if (member.process !== null) throw new Error(`member ${id} is still running`);
    member.memberId = memberId;
    member.dataDir = join(this.directory, `member-${memberId}`);
    member.log = '';
    this.#membershipFlags.set(id, ['--join', this.#listOf(this.members.filter((other) => other.memberId > 0))]);
    return this.startMember(id);
  }

  /** Frees the place of a member that was removed and has exited. */
  vacate(id: number): void {
    const member = this.member(id);
    if (member.process !== null) throw new Error(`member ${id} is still running`);
    member.memberId = 0;
  }

  /** Starts the member of a place. */
  startMember(id: number): MemberProcess {
    const member = this.member(id);
    if (member.process !== null) throw new Error(`member ${id} is already running`);
    const membershipFlags = this.#membershipFlags.get(id);
    if (member.memberId === 0 || membershipFlags === undefined) throw new Error(`place ${id} is free`);
    const launcher = (this.#options.network ?? loopback).launcherOf(id);
    const [program, ...before] = [...launcher, this.#options.node ?? process.execPath];
    const { execArgv, env } = this.#startOf(id);
    const child = spawn(
      program!,
      [
        ...before,
        ...execArgv,
        this.#options.program?.(id) ?? bundledMember,
        `--member-id=${member.memberId}`,
        `--data-dir=${member.dataDir}`,
        `--listen=${member.listens.api}`,
        `--peer-listen=${member.listens.peer}`,
        `--metrics-port=${member.metricsPort}`,
        ...(member.apiAddress === member.listens.api ? [] : [`--advertise=${member.apiAddress}`]),
        ...(member.metricsHost === loopbackHost ? [] : [`--metrics-host=${member.metricsHost}`]),
        '--insecure',
        ...membershipFlags,
        ...(this.#options.masterKeyFlags?.(id) ?? [
          this.#options.plainSecrets === true ? '--plain-secrets' : `--master-key-file=${this.masterKeyFile}`,
        ]),
        '--log-format=json',
        ...(this.#options.flags ?? []),
        ...(this.#options.memberFlags?.(id) ?? []),
      ],
      { stdio: ['ignore', 'pipe', 'pipe'], env },
    );
    member.process = child;
    if (child.pid !== undefined) this.#options.network?.started(id, child.pid);
    const appendLog = (chunk: Buffer): void => {
      member.log = `${member.log}${chunk.toString()}`.slice(-logCharactersMax);
    };
    child.stdout?.on('data', appendLog);
    child.stderr?.on('data', appendLog);
    child.once('exit', () => {
      if (member.process === child) member.process = null;
    });
    return member;
  }

  /** Starts all members that are not running, and waits until the cluster is ready. */
  async startStopped(): Promise<void> {
    for (const { id, memberId, process } of this.members) if (memberId > 0 && process === null) this.startMember(id);
    await this.ready();
  }

  #startOf(id: number): Start {
    const { node, nodeFlags, shortLived = false, memberEnv } = this.#options;
    const execArgv = nodeFlags?.(id) ?? [];
    // Earlier versions ignore this variable, and would refuse the flag.
    const env = {
      ...process.env,
      ENV_CLI_BOOTSTRAP_ACCESS_OFF: 'true',
      ...this.#options.env,
      ...memberEnv?.(id),
      NODE_OPTIONS: '',
    };
    // A profiled member does not restart with its settings.
    if (execArgv.includes('--cpu-prof')) return withMemberSettings({ execArgv, env });
    if (!shortLived || isFullRun || node !== undefined) return { execArgv, env };
    return withMemberSettings({ execArgv: ['--efficiency-mode', ...execArgv], env });
  }

  /** Resolves when all running members are ready. Throws with the log of a member if it fails meanwhile, or after `timeoutMs`. */
  async ready(timeoutMs = 180_000): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    for (const [member, child] of this.members.map((each) => [each, each.process] as const)) {
      while (member.process !== null && !(await this.isReady(member.id))) {
        if (performance.now() > deadline)
          throw new Error(`member ${member.id} is not ready. Its log ends with:\n${member.log.slice(-4000)}`);
        await pause(pollMs);
      }
      if (member.process === null && (child?.exitCode ?? 0) !== 0)
        throw new Error(
          `member ${member.id} exited with code ${child?.exitCode}. Its log ends with:\n${member.log.slice(-4000)}`,
        );
    }
    const dead = this.members.filter((member) => member.process === null && member.log !== '');
    if (dead.length === this.members.length)
      throw new Error(`no member is running. The last log ends with:\n${dead.at(-1)?.log.slice(-4000)}`);
  }

  /** True if `/readyz` of a member returns status 200. */
  async isReady(id: number): Promise<boolean> {
    const { metricsHost, metricsPort } = this.member(id);
    try {
      const response = await fetch(`http://${metricsHost}:${metricsPort}/readyz`, { signal: AbortSignal.timeout(1000) });
      return response.status === 200;
    } catch {
      return false;
    }
  }

  /** Sends a signal to the process of a member. */
  signal(id: number, signal: NodeJS.Signals): void {
    const child = this.member(id).process;
    if (child?.pid !== undefined) process.kill(child.pid, signal);
  }

  /** Sends a signal and waits until the process has exited. Returns its exit code, or null if a signal ended it. */
  async end(id: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    const child = this.member(id).process;
    if (child === null) return null;
    const exited = once(child, 'exit') as Promise<[number | null]>;
    this.signal(id, signal);
    return (await exited)[0];
  }

  /** Waits until the process of a member exits by itself. */
  async exited(id: number, timeoutMs = 30_000): Promise<number | null> {
    const child = this.member(id).process;
    if (child === null) return null;
    const [code] = (await once(child, 'exit', { signal: AbortSignal.timeout(timeoutMs) })) as [number | null];
    return code;
  }

  /** Kills all running members. Removes the directory, except if it was set by the caller. */
  async close(): Promise<void> {
    await Promise.all(
      this.members.map(async (member) => {
        this.signal(member.id, 'SIGCONT');
        await this.end(member.id);
      }),
    );
    if (this.#options.directory === undefined) rmSync(this.directory, { recursive: true, force: true });
  }
}
