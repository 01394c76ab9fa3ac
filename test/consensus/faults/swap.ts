import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { LocalCluster, type MemberProcess } from '../../support/cluster.ts';
import { hashDifferences, settled } from '../../support/equality.ts';
import { Random } from '../../support/random.ts';
import { changesOf, historyViolations } from './checks.ts';
import { StrongReads } from './strong-reads.ts';
import { electionMs, recoveryMsMax } from './trial.ts';
import { Workload } from './workload.ts';

/** The exit code of a removed member. See docs/reference/configuration.md, "Exit codes of env-cli-server". */
export const exitOfRemoved = 4;

/** Number of successful reads at each member before the next change. */
const readsMin = 10;

const memberCount = 5;
/** Maximum number of members to replace at the same time. The new members join before the old ones leave. */
const atOnceMax = 2;
/** The names of the readers that use the SDK with all addresses. Each other reader has the name of its member. */
const sdkReaders = ['the SDK at the leader', 'the SDK where it is'] as const;

export interface SwapOptions {
  /** Determines the writes of the clients. */
  readonly seed: number;
  /** Pause of a client between two operations, in milliseconds. */
  readonly pauseMs: number;
  readonly report?: (line: string) => void;
}

/**
 * Five members under load that are replaced by new ones, while strong reads are recorded. New members are added first, then the
 * old ones are removed.
 */
export class Swap {
  readonly cluster: LocalCluster;
  readonly workload: Workload;
  readonly reads: StrongReads;
  readonly #admin: Client;
  readonly #report: (line: string) => void;
  #memberIdLast = memberCount;

  static async start(options: SwapOptions): Promise<Swap> {
    const cluster = await LocalCluster.create({
      memberCount,
      spareCount: atOnceMax,
      flags: [
        '--log-segment-size=1MiB',
        '--hash-check-interval=1s',
        '--heartbeat-interval=100ms',
        `--election-ticks=${electionMs / 100}`,
      ],
    });
    let swap: Swap | null = null;
    try {
      for (const { id, memberId } of cluster.members) if (memberId > 0) cluster.startMember(id);
      await cluster.ready(recoveryMsMax);
      swap = new Swap(
        cluster,
        await connect(cluster.addresses, { timeoutMs: recoveryMsMax, connectTimeoutMs: recoveryMsMax }),
        options,
      );
      await swap.#begin();
      return swap;
    } catch (error) {
      await (swap ?? cluster).close();
      throw error;
    }
  }

  private constructor(cluster: LocalCluster, admin: Client, { seed, pauseMs, report = () => undefined }: SwapOptions) {
    this.cluster = cluster;
    this.workload = new Workload(new Random(seed), pauseMs);
    this.reads = new StrongReads(this.workload);
    this.#admin = admin;
    this.#report = report;
  }

  /** The places that have a member. */
  get #taken(): MemberProcess[] {
    return this.cluster.members.filter(({ memberId }) => memberId > 0);
  }

  /** The ids of the members in the cluster. */
  async memberIds(): Promise<number[]> {
    return (await this.#admin.cluster.members()).members.map(({ memberId }) => memberId);
  }

  /**
   * Replaces all members, `atOnce` at a time. The leader is in the first group. Returns the exit codes and the last log lines of
   * the removed members.
   */
  async swapAll(
    atOnce: number,
  ): Promise<{ readonly memberId: number; readonly code: number | null; readonly lastLog: string }[]> {
    const { leaderId } = await this.#admin.cluster.status();
    const all = this.#taken.toSorted((a, b) => Number(b.memberId === leaderId) - Number(a.memberId === leaderId));
    const removedMembers = [];
    for (let at = 0; at < all.length; at += atOnce) {
      const leaving = all.slice(at, at + atOnce);
      const leavingIds = leaving.map(({ memberId }) => memberId);
      const added = await this.#addMembers(leaving.length);
      removedMembers.push(...(await this.#removeMembers(leaving)));
      this.#report(`${performance.now().toFixed(0)} ms: members ${added.join(', ')} replaced ${leavingIds.join(', ')}`);
    }
    return removedMembers;
  }

  /** Stops the load and returns one line for each violated guarantee. */
  async violations(porcupine: string): Promise<string[]> {
    await this.reads.endAll();
    await this.workload.stop();
    const changes = await changesOf(this.#admin, this.workload);
    const { directory } = this.cluster;
    return [
      ...(await historyViolations(this.workload, changes, { porcupine, directory })),
      ...hashDifferences(await settled(this.cluster, recoveryMsMax)),
      ...(await this.#admin.cluster.status()).alarms.map((alarm) => `alarm ${alarm.kind} of member ${alarm.memberId}`),
    ];
  }

  async close(): Promise<void> {
    await this.reads.endAll().catch(() => undefined);
    await this.workload.stop().catch(() => undefined);
    await this.#admin.close();
    await this.cluster.close();
  }

  async #begin(): Promise<void> {
    const { cluster, reads, workload } = this;
    const addresses = cluster.members.map(({ apiAddress }) => apiAddress);
    // No member stays, so the reader gets all addresses.
    await workload.start(addresses, [addresses.join(',')]);
    await reads.begin(sdkReaders[0], cluster.addresses, { followLeader: true });
    await reads.begin(sdkReaders[1], cluster.addresses, { followLeader: false });
    await this.#readAt(this.#taken);
  }

  /**
   * Starts a reader at each of the members, and waits until all of them have returned some results. A member that is removed
   * earlier would prove nothing.
   */
  async #readAt(members: readonly MemberProcess[]): Promise<void> {
    const readers = members.map(({ memberId }) => `member ${memberId}`);
    for (const [at, { apiAddress }] of members.entries())
      await this.reads.begin(readers[at]!, apiAddress, { followLeader: false });
    const successfulReadsOf = (name: string): number =>
      this.reads.made.filter(({ reader, failure }) => reader === name && failure === null).length;
    await until(() => readers.every((reader) => successfulReadsOf(reader) > readsMin), recoveryMsMax);
  }

  /** Starts new members, adds them in one change, and waits until they are voters. Returns their ids. */
  async #addMembers(count: number): Promise<number[]> {
    const { cluster } = this;
    const free = cluster.members.filter(({ memberId }) => memberId === 0).slice(0, count);
    for (const { id } of free) cluster.joinMember(id, ++this.#memberIdLast);
    const ids = free.map(({ memberId }) => memberId);
    await until(() => free.every(({ log }) => log.includes('Add it: ')), recoveryMsMax);
    await this.#admin.cluster.changeMembers({ add: free });
    await cluster.ready(recoveryMsMax);
    for (const { log, votes } of free.map((member) => ({
      log: () => member.log,
      votes: new RegExp(`voters: [^;]*\\b${member.memberId}\\b`),
    })))
      await until(() => votes.test(log()), recoveryMsMax);
    await this.#readAt(free);
    return ids;
  }

  /** Removes members in one change, and waits until they have exited. */
  async #removeMembers(leaving: readonly MemberProcess[]): Promise<{ memberId: number; code: number | null; lastLog: string }[]> {
    const { cluster, reads } = this;
    // End the readers at these members first, as an operator would do with clients. The clients of the SDK find the other members
    // without help.
    await Promise.all(leaving.map(({ memberId }) => reads.end(`member ${memberId}`)));
    const ended = leaving.map(({ id }) => cluster.exited(id, recoveryMsMax));
    this.#report(`${performance.now().toFixed(0)} ms: ${leaving.map(({ memberId }) => memberId).join(', ')} will be removed`);
    const removed = this.#admin.cluster.changeMembers({ remove: leaving.map(({ memberId }) => memberId) });
    const [codes] = await Promise.all([Promise.all(ended), removed]);
    const removedMembers = leaving.map(({ memberId, log }, at) => ({ memberId, code: codes[at]!, lastLog: log.slice(-2000) }));
    for (const { id } of leaving) cluster.vacate(id);
    return removedMembers;
  }
}
