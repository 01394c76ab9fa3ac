import { type Client, type ClusterStatus, connect, type TlsOptions } from '@env-cli/client';
import type { ClusterFacts, Observation, PodFacts } from '@env-cli/operating';

import type { ObjectName } from '../../kube/resource.ts';
import { messageOf } from '../../running/log.ts';
import { memberAddress } from '../names.ts';

export interface ClusterView extends Pick<Observation, 'cluster' | 'responses'> {
  /** A client of the leader that returned `cluster`. The caller closes it. */
  readonly leader: Client | null;
  /** Why a call failed; empty if none did. */
  readonly problem: string;
}

/** A member that hangs delays each step by this time. */
const timeoutMs = 3_000;
/** For members whose pod is ready. One slow response must not make a Store unready. */
const attemptsMax = 3;

/** Asks the running members for their status, and the leader for the member list. */
export async function viewCluster(store: ObjectName, pods: readonly PodFacts[], tls: TlsOptions | null): Promise<ClusterView> {
  // A terminating leader leads until its process gets the signal.
  const asked = pods.filter(({ running, stranded, terminating }) => running && (terminating || !stranded));
  if (tls === null || asked.length === 0) return { cluster: null, responses: [], leader: null, problem: '' };
  const open = (id: number): Promise<Client> =>
    connect(memberAddress(store, id, 'api'), { tls, lazy: true, followLeader: false });
  const asking = await open(asked[0]!.id);
  const results = await Promise.allSettled(
    asked.map(({ id, ready }) => statusAt(asking, memberAddress(store, id, 'api'), ready ? attemptsMax : 1)),
  );
  await asking.close();
  const statuses = results.flatMap((result) =>
    result.status === 'fulfilled' && result.value.clusterId !== '' ? [result.value] : [],
  );
  const responses = statuses.map(({ memberId, clusterId, featureLevel, featureLevelMax }) => ({
    id: memberId,
    clusterId,
    level: featureLevel,
    levelMax: featureLevelMax,
  }));
  const failed = results.find((result) => result.status === 'rejected');
  const leaderless = { cluster: null, responses, leader: null, problem: failed ? messageOf(failed.reason) : '' };
  const [leading] = statuses.filter(({ role }) => role === 'leader').toSorted((a, b) => b.epoch - a.epoch || b.term - a.term);
  if (!leading) return leaderless;
  const leader = await open(leading.memberId);
  try {
    return { ...leaderless, leader, cluster: await clusterFacts(store, leader, leading, statuses) };
  } catch (error) {
    await leader.close();
    return { ...leaderless, problem: messageOf(error) };
  }
}

async function statusAt(client: Client, address: string, attempts: number): Promise<ClusterStatus> {
  try {
    return await client.cluster.status({ address, timeoutMs });
  } catch (error) {
    if (attempts === 1) throw error;
    return await statusAt(client, address, attempts - 1);
  }
}

async function clusterFacts(
  store: ObjectName,
  leader: Client,
  leading: ClusterStatus,
  statuses: readonly ClusterStatus[],
): Promise<ClusterFacts> {
  const { members, highestMemberId } = await leader.cluster.members();
  return {
    clusterId: leading.clusterId,
    highestId: highestMemberId,
    members: members.map(({ memberId, role, connected, peerAddress }) => {
      const own = peerAddress === memberAddress(store, memberId, 'peer');
      // The operator does not call members that run elsewhere. They count as up to date while they are connected.
      const status = own ? statuses.find((one) => one.memberId === memberId) : leading;
      const alarms = leading.alarms.filter((alarm) => [0, memberId].includes(alarm.memberId)).map(({ kind }) => kind);
      return { memberId, role, connected, own, alarms, appliedIndex: status?.appliedIndex ?? null };
    }),
  };
}
