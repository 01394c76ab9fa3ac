import { eventually, until } from '@env-cli/support/testing';
import { expect } from '@jest/globals';

import { type Cluster, type KitOptions, useCluster } from '../kit/cluster.ts';
import { bundledMember, type LocalCluster } from '../support/cluster.ts';
import { previousRelease, serverOf } from './packed-build.ts';

/** The version of a member: the previous release or the current sources. */
export type Version = 'earlier' | 'present';

/** The time for which all members must be ready before the feature level rises. */
const raiseAfter = '--level-raise-after=1s';
/** A member that buffered too early would have outdated rows after its downgrade. */
const alwaysBuffered = '--write-buffer-threshold=0B';
/** Maximum time in milliseconds to wait for one event. Shared machines can be slow. */
export const waitMs = 180_000;

/** A cluster in which each member can run another version. */
export class MixedCluster {
  readonly kit: Cluster;
  readonly cluster: LocalCluster;
  readonly #versions: Map<number, Version>;

  private constructor(kit: Cluster, versions: Map<number, Version>) {
    this.kit = kit;
    this.cluster = kit.processes;
    this.#versions = versions;
  }

  /** Starts a cluster of the kit with the previous release on all members. */
  static async start(options: KitOptions = {}): Promise<MixedCluster> {
    const earlier = serverOf(previousRelease);
    const versions = new Map<number, Version>();
    const runsPresent = (memberId: number): boolean => versions.get(memberId) === 'present';
    const kit = await useCluster({
      ...options,
      program: (memberId) => (runsPresent(memberId) ? bundledMember : earlier),
      memberFlags: (memberId) => (runsPresent(memberId) ? [raiseAfter, alwaysBuffered] : []),
    });
    return new MixedCluster(kit, versions);
  }

  /** Stops a member gracefully and starts it with another version. Returns the exit code of the previous process. */
  async change(memberId: number, version: Version): Promise<number | null> {
    const exitCode = await this.cluster.end(memberId, 'SIGTERM');
    this.#versions.set(memberId, version);
    this.cluster.member(memberId).log = '';
    this.cluster.startMember(memberId);
    return exitCode;
  }

  /** Resolves once a member has applied all entries that were committed at the time of the call. */
  async waitUntilApplied(memberId: number): Promise<void> {
    const { client } = this.kit;
    const { commitIndex } = await client.cluster.status();
    const address = this.cluster.member(memberId).apiAddress;
    await until(async () => (await client.cluster.status({ address })).appliedIndex >= commitIndex);
  }

  async metric(memberId: number, name: string): Promise<number> {
    const { metricsHost, metricsPort } = this.cluster.member(memberId);
    const metrics = await (await fetch(`http://${metricsHost}:${metricsPort}/metrics`)).text();
    return Number(new RegExp(`^env_cli_${name} (\\d+)$`, 'm').exec(metrics)?.[1]);
  }

  /** Resolves once the log of a member contains a string. */
  async waitForLog(memberId: number, text: string): Promise<void> {
    const member = this.cluster.member(memberId);
    await eventually(`'${text}' in the log of member ${memberId}`, () => member.log.includes(text), waitMs);
  }
}

/** Expects that all three members send their messages on gRPC streams. At most one of them may run the earlier build. */
export async function expectOnlyStreams(mixed: MixedCluster): Promise<void> {
  for (const member of mixed.cluster.members) {
    await until(async () => (await mixed.metric(member.id, 'peers_connected')) === 2, waitMs);
    expect(member.log).not.toMatch(/malformed|received no data|was refused/);
  }
}
