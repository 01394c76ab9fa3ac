import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { type Client, type ClusterStatus, connect, EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { LocalCluster } from '../../support/cluster.ts';
import { fileDifferences, hashDifferences, settled } from '../../support/equality.ts';
import { Random } from '../../support/random.ts';
import { changesOf, Follower, historyViolations } from './checks.ts';
import { FaultyDisk } from './faulty-disk.ts';
import { blockThread, inspectorAddress, type ThreadName } from './inspector.ts';
import type { FaultyNetwork } from './network.ts';
import { loadPrefix, Workload } from './workload.ts';

/** The election timeout of the members, in milliseconds. Each member waits between one and two times this value. */
export const electionMs = 1000;

/** Maximum time in milliseconds until the cluster has recovered after the last fault. */
export const recoveryMsMax = 60_000;

export interface TrialOptions {
  /** Determines the faults and the operations of clients. Their exact times also depend on the machine. */
  readonly seed: number;
  /** The path of the linearizability checker. See porcupine.ts. */
  readonly porcupine: string;
  /** The trial closes the network. */
  readonly network: FaultyNetwork;
  /** True if disk faults are available. */
  readonly faultyDisks: boolean;
  /** Pause of a client between two operations, in milliseconds. A shorter pause means more load. Defaults to 10. */
  readonly pauseMs?: number;
  /** The directory for all data. Defaults to a temporary directory that `close` removes. */
  readonly directory?: string;
  /** Called when all directories exist, before the first member starts. */
  readonly prepare?: (cluster: LocalCluster) => void;
  /** See the option of {@link LocalCluster}. */
  readonly shortLived?: boolean;
  /** Defaults to 3. */
  readonly memberCount?: number;
}

/** A cluster under load with faults in its processes, network and disks. Afterwards, its guarantees are checked. */
export class Trial {
  readonly cluster: LocalCluster;
  readonly network: FaultyNetwork;
  readonly workload: Workload;
  /** Used for all random choices of faults. */
  readonly random: Random;
  /** The target directory of a mirror that contains all environments of the workload. */
  readonly mirrorDir: string;
  readonly #porcupine: string;
  readonly #disks: ReadonlyMap<number, FaultyDisk>;
  readonly #clients: Client[] = [];
  readonly #followers: Follower[] = [];
  #admin: Client | null = null;
  #memberIdLast: number;

  /** Starts a trial with ready members and a running workload. The caller closes it. */
  static async start(options: TrialOptions): Promise<Trial> {
    const { network, memberCount = 3, faultyDisks, shortLived = false } = options;
    const disks = new Map<number, FaultyDisk>();
    let cluster: LocalCluster;
    try {
      cluster = await LocalCluster.create({
        memberCount,
        network,
        shortLived,
        ...(options.directory === undefined ? {} : { directory: options.directory }),
        // Small segments, so that the log often creates and removes them.
        flags: [
          '--log-segment-size=1MiB',
          '--hash-check-interval=1s',
          '--heartbeat-interval=100ms',
          '--election-ticks=10',
          '--write-buffer-threshold=0B',
        ],
        nodeFlags: (id) => [`--inspect=${network.hostOf(id)}:0`],
        memberEnv: (id) => disks.get(id)?.env ?? {},
      });
    } catch (error) {
      await network.close();
      throw error;
    }
    const trial = new Trial(cluster, disks, options);
    try {
      if (faultyDisks) {
        const directory = join(cluster.directory, 'faulty');
        mkdirSync(directory);
        for (const { id } of cluster.members) disks.set(id, new FaultyDisk(directory, `member-${id}`));
      }
      options.prepare?.(cluster);
      for (const { id } of cluster.members) cluster.startMember(id);
      await cluster.ready(recoveryMsMax);
      await trial.#begin();
      return trial;
    } catch (error) {
      await trial.close();
      throw error;
    }
  }

  private constructor(cluster: LocalCluster, disks: ReadonlyMap<number, FaultyDisk>, options: TrialOptions) {
    this.cluster = cluster;
    this.network = options.network;
    // The faults and the workload have separate generators, because the number of client operations depends on the speed of the
    // machine.
    this.random = new Random(options.seed);
    this.workload = new Workload(new Random(options.seed ^ 0x5bd1e995), options.pauseMs ?? 10);
    this.mirrorDir = join(cluster.directory, 'mirrored');
    this.#porcupine = options.porcupine;
    this.#memberIdLast = cluster.members.length;
    this.#disks = disks;
  }

  /** The ids of the places in which members run. */
  get ids(): number[] {
    return this.cluster.members.map(({ id }) => id);
  }

  get hasFaultyDisks(): boolean {
    return this.#disks.size > 0;
  }

  disk(id: number): FaultyDisk {
    const disk = this.#disks.get(id);
    if (disk === undefined) throw new Error('this trial has no disk faults');
    return disk;
  }

  /** A client with a long timeout, which waits until the cluster has recovered. */
  get admin(): Client {
    if (this.#admin === null) throw new Error('the trial has not started');
    return this.#admin;
  }

  /** The leader, or the first member if no leader is known. */
  async leaderId(): Promise<number> {
    const { leaderId } = await this.admin.cluster.status();
    return this.cluster.members.find(({ memberId }) => memberId === leaderId)?.id ?? this.ids[0]!;
  }

  /**
   * Replaces a stopped member with a new one that has a new id and an empty data directory. Waits until it is a voter. Returns
   * its id.
   */
  async replace(id: number): Promise<number> {
    const { memberId } = this.cluster.member(id);
    const newMemberId = ++this.#memberIdLast;
    const joining = this.cluster.joinMember(id, newMemberId);
    await until(() => joining.log.includes('Add it: '), recoveryMsMax);
    await this.#retryChange(() => this.admin.cluster.replaceMember({ memberId, newMemberId, peerAddress: joining.peerAddress }));
    const votes = new RegExp(`voters: [^;]*\\b${newMemberId}\\b`);
    await until(() => votes.test(joining.log), recoveryMsMax);
    return newMemberId;
  }

  /** A random member that is not the leader. */
  async followerId(): Promise<number> {
    const leader = await this.leaderId();
    return this.random.pick(this.ids.filter((id) => id !== leader));
  }

  /**
   * Repeats a membership change while a network fault prevents the leader from reaching the new member or from confirming the
   * change.
   */
  async #retryChange(change: () => Promise<unknown>): Promise<void> {
    const deadline = performance.now() + recoveryMsMax;
    for (;;) {
      try {
        await change();
        return;
      } catch (error) {
        const isTransient = error instanceof EnvCliError && ['MEMBER_UNREACHED', 'OUTCOME_UNKNOWN'].includes(error.reason);
        if (!isTransient || performance.now() > deadline) throw error;
        await pause(electionMs / 10);
      }
    }
  }

  /** The running members. */
  get running(): number[] {
    return this.cluster.members.filter(({ process }) => process !== null).map(({ id }) => id);
  }

  /** The cluster status as one member reports it. */
  async viewOf(id: number): Promise<ClusterStatus> {
    const client = await connect(this.cluster.member(id).apiAddress, { followLeader: false, timeoutMs: recoveryMsMax });
    try {
      return await client.cluster.status();
    } finally {
      await client.close();
    }
  }

  /** Starts all stopped members except `except`, and waits until all running members are ready. */
  async repair(except?: number): Promise<void> {
    for (const { id, process } of this.cluster.members) if (process === null && id !== except) this.cluster.startMember(id);
    await this.cluster.ready(recoveryMsMax);
  }

  /** Blocks the event loop of a thread; see {@link blockThread}. */
  async block(id: number, thread: ThreadName, blockMs: number): Promise<void> {
    const address = inspectorAddress(this.cluster.member(id).log);
    if (address === null) throw new Error(`member ${id} did not log the address of its inspector`);
    await blockThread(address, thread, blockMs);
  }

  /**
   * Removes all faults, stops the load, and returns one line for each violated guarantee. The time in which the cluster accepts a
   * write again, becomes ready and reaches the same state on all members is also limited.
   */
  async violations(): Promise<string[]> {
    await this.network.set([]);
    for (const disk of this.#disks.values()) disk.disarm();
    for (const id of this.ids) this.cluster.signal(id, 'SIGCONT');
    await this.repair();
    await this.admin.environments.set('healed', { X: '1' }, { createIfAbsent: true, timeoutMs: recoveryMsMax });
    await this.workload.stop();
    const { workload, admin } = this;
    const changes = await changesOf(admin, workload);
    const checked = { porcupine: this.#porcupine, directory: this.cluster.directory };
    const violations = await historyViolations(workload, changes, checked);
    const newest = changes.at(-1)?.revision ?? 0;
    for (const follower of this.#followers) {
      await follower.reached(newest, recoveryMsMax);
      violations.push(...follower.differences(changes));
    }
    const { behind } = await admin.mirrors.wait({ names: ['files'], timeoutMs: recoveryMsMax });
    if (behind.length > 0) violations.push('the mirror did not catch up after the last write');
    violations.push(...(await fileDifferences(admin, this.mirrorDir, loadPrefix)));
    violations.push(...hashDifferences(await settled(this.cluster, recoveryMsMax)));
    violations.push(...(await admin.cluster.status()).alarms.map((alarm) => `alarm ${alarm.kind} of member ${alarm.memberId}`));
    return violations;
  }

  async close(): Promise<void> {
    await this.workload.stop().catch(() => undefined);
    await Promise.all(this.#followers.map((follower) => follower.stop().catch(() => undefined)));
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.cluster.close();
    await this.network.close();
  }

  async #begin(): Promise<void> {
    const addresses = this.cluster.members.map(({ apiAddress }) => apiAddress);
    mkdirSync(this.mirrorDir, { mode: 0o700 });
    this.#admin = await connect(addresses, { timeoutMs: recoveryMsMax });
    this.#clients.push(this.#admin);
    const target = { provider: 'file', directory: this.mirrorDir, format: 'dotenv' } as const;
    await this.#admin.mirrors.create({ name: 'files', prefix: loadPrefix, target });
    for (const { id, apiAddress } of this.cluster.members) {
      const client = await connect(apiAddress, { followLeader: false });
      this.#clients.push(client);
      this.#followers.push(new Follower(client, `member ${id}`));
    }
    await this.workload.start(addresses);
  }
}
