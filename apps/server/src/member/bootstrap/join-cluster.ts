import { featureLevelMax } from '@env-cli/environments';
import type { GrpcPeers } from '@env-cli/peers-grpc';
import { type Hello, type HelloReply, joiningBootstrapId, noDiskClaims, protocolRange } from '@env-cli/replica';
import { shellWord } from '@env-cli/support';

import { MemberRefused } from '../member-refused.ts';
import type { ThreadLog } from '../threads/thread-messages.ts';
import { type BootstrapFiles, readFirstEntry } from './first-entry.ts';
import { listenForHellos, HelloOnlyAdmission, type HelloListenerOptions, helloProblemOf } from './hello-only-admission.ts';
import type { KnownCluster } from './known-cluster.ts';

/** Interval in milliseconds between two hellos to a member. */
const retryIntervalMs = 200;
/** A hello on a new connection with TLS takes four round trips, which can cross continents. */
const helloTimeoutMs = 3_000;
/** Interval in milliseconds between two log messages about the wait. */
const reportMs = 10_000;

export interface JoinOptions extends HelloListenerOptions {
  readonly diskId: Uint8Array;
  readonly apiAddress: string;
  readonly startNonce: number;
  /** Members of the cluster and this member, with their peer addresses. */
  readonly members: readonly { readonly memberId: number; readonly address: string }[];
  readonly files: BootstrapFiles;
  /** The cluster from `server.cluster_id`. Null: any cluster. */
  readonly knownCluster: KnownCluster | null;
}

/**
 * Waits until the cluster has added this member with its disk id. Returns the data of the first entry of the cluster, which is
 * saved in the data directory.
 *
 * Rejects if the member is stopped, if the cluster knows its id with a different disk, or if the cluster has removed it.
 */
export async function joinCluster(options: JoinOptions): Promise<Uint8Array> {
  const { memberId, log, files, members, knownCluster } = options;
  if (!members.some((member) => member.memberId !== memberId)) {
    const message = `member ${memberId} cannot join: --members names no other member of the cluster. Name the members with their peer addresses`;
    throw new MemberRefused('nobody-to-join', message);
  }
  const firstEntry = await listenForHellos(options, new JoinAdmission(options), (peers) => waitUntilAdded(peers, options));
  knownCluster?.expect(readFirstEntry(firstEntry).clusterId, 'the member that --members names');
  files.saveFirstEntry(firstEntry);
  log({ level: 'info', message: `member ${memberId} was added to the cluster` });
  return firstEntry;
}

/** The first entry of the cluster, or the reason why a member did not return it. */
type FirstEntryReply =
  | { readonly kind: 'first-entry'; readonly bytes: Uint8Array }
  | { readonly kind: 'unreachable' | 'refused'; readonly problem: string };

/** Sends hellos to the members until one of them accepts this member. */
async function waitUntilAdded(peers: GrpcPeers, options: JoinOptions): Promise<Uint8Array> {
  const { memberId, members, log } = options;
  const others = members.filter((member) => member.memberId !== memberId);
  let reported = { isReached: false, atMs: -Infinity };
  while (!peers.closed) {
    const replies = await Promise.all(others.map((member) => requestFirstEntry(peers, member)));
    const problems = replies.flatMap((reply) => (reply.kind === 'first-entry' ? [] : [reply.problem]));
    const firstEntry = replies.find((reply) => reply.kind === 'first-entry');
    if (firstEntry !== undefined) return firstEntry.bytes;
    const isReached = replies.some(({ kind }) => kind === 'refused');
    const nowMs = performance.now();
    if (isReached !== reported.isReached || nowMs - reported.atMs > reportMs) {
      reported = { isReached, atMs: nowMs };
      log(isReached ? waitingReport(options, problems) : unreachedReport(options, problems));
    }
    await new Promise((resolve) => setTimeout(resolve, retryIntervalMs));
  }
  throw new MemberRefused('stopped', 'the member was stopped before it was added to the cluster');
}

async function requestFirstEntry(
  peers: GrpcPeers,
  member: { readonly memberId: number; readonly address: string },
): Promise<FirstEntryReply> {
  const reply = await peers.hello(member, helloTimeoutMs).catch(helloProblemOf);
  if (typeof reply === 'string') {
    return { kind: 'unreachable', problem: `member ${member.memberId} at ${member.address} does not respond${reply}` };
  }
  if ('welcome' in reply) {
    const { firstEntry } = reply.welcome;
    // Another member that waits to be added has no first entry either.
    if (firstEntry.length > 0) return { kind: 'first-entry', bytes: firstEntry };
    return { kind: 'refused', problem: `member ${member.memberId} at ${member.address} waits to be added as well` };
  }
  const { code, message } = reply.refusal;
  if (code === 'other-disk' || code === 'removed-member') throw new MemberRefused(code, message);
  return { kind: 'refused', problem: message };
}

function waitingReport({ memberId, members }: JoinOptions, problems: readonly string[]): ThreadLog {
  const own = members.find((member) => member.memberId === memberId);
  const advice = `Add it: env-cli member add ${memberId} ${shellWord(own?.address ?? 'ITS-PEER-ADDRESS')}`;
  return { level: 'info', message: `member ${memberId} waits to be added to the cluster. ${advice} (${problems.join('; ')})` };
}

function unreachedReport({ memberId }: JoinOptions, problems: readonly string[]): ThreadLog {
  const next = 'Check that members of the cluster run and that --members names their peer addresses.';
  return {
    level: 'warn',
    message: `member ${memberId} cannot join: no member of the cluster responds. ${next} (${problems.join('; ')})`,
  };
}

/** The peer admission of a member that joins. It replies to hellos and refuses all other calls. */
class JoinAdmission extends HelloOnlyAdmission {
  readonly #options: JoinOptions;

  constructor(options: JoinOptions) {
    super();
    this.#options = options;
  }

  hello(toMemberId: number): Hello {
    const { memberId, diskId, apiAddress, startNonce } = this.#options;
    return {
      bootstrapId: joiningBootstrapId,
      clusterId: null,
      epoch: 0,
      memberId,
      diskId,
      toMemberId,
      protocolMin: protocolRange.min,
      protocolMax: protocolRange.max,
      featureLevel: featureLevelMax,
      apiAddress,
      coordinatorDiskId: null,
      startNonce,
      found: noDiskClaims,
    };
  }

  replyToHello(hello: Hello): HelloReply {
    const { memberId } = this.#options;
    if (hello.toMemberId === memberId) return { welcome: { hello: this.hello(hello.memberId), firstEntry: new Uint8Array() } };
    const message = `member ${hello.memberId} expects member ${hello.toMemberId} at this address, but this is member ${memberId}`;
    return { refusal: { code: 'not-me', message } };
  }

  report(message: string): void {
    this.#options.log({ level: 'warn', message });
  }
}
