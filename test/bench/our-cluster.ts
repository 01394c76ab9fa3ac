import type { Client } from '@env-cli/client';

import { LocalCluster } from '../support/cluster.ts';
import { type Build, ownBuild, sdkOf } from './build.ts';
import { Calls } from './calls.ts';
import { environmentsCount } from './payload.ts';
import { countsOf, type OperationName } from './workloads.ts';

/** Number of concurrent writes that create the environments. */
const seedInFlight = 512;
/** The same for environments with 100 variables. */
const largeSeedInFlight = 16;

/** Three members of env-cli with the environments for all workloads. */
export interface OurCluster {
  /** Its members run, and loads use its SDK. */
  readonly build: Build;
  readonly cluster: LocalCluster;
  readonly leaderId: number;
  /** The API address of the leader as `host:port`. */
  readonly leaderAddress: string;
  readonly pids: readonly number[];
}

/** Starts the members and creates the environments. `nodeFlags` returns options for Node.js. The caller closes `cluster`. */
export async function startOurs(
  directory: string,
  nodeFlags: (memberId: number) => readonly string[] = () => [],
  env: Readonly<Record<string, string>> = {},
  build: Build = ownBuild,
): Promise<OurCluster> {
  const cluster = await LocalCluster.start({ node: build.node, program: () => build.member, directory, nodeFlags, env });
  try {
    const { connect } = await sdkOf(build);
    const client = await connect(cluster.addresses, { timeoutMs: 60_000 });
    try {
      await seed(client, 'write-plain', environmentsCount, 0);
      await seed(client, 'write-plain', environmentsCount, 1);
      const { leaderId } = await client.cluster.status();
      const pids = cluster.members.flatMap((member) => member.process?.pid ?? []);
      return { build, cluster, leaderId, leaderAddress: cluster.member(leaderId).apiAddress, pids };
    } finally {
      await client.close();
    }
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

/** Creates the environments of one load. */
export async function seed(client: Client, operation: OperationName, count: number, clientIndex = 0): Promise<void> {
  const calls = new Calls(client, operation, clientIndex);
  let left = count;
  const writer = async (): Promise<void> => {
    while (left-- > 0) await calls.next();
  };
  await Promise.all(Array.from({ length: countsOf(operation) === 1 ? seedInFlight : largeSeedInFlight }, writer));
}
