import { featureLevelMax } from '@env-cli/environments';
import type { GrpcPeers } from '@env-cli/peers-grpc';
import { ClusterBootstrap, type Hello, type HelloReply } from '@env-cli/replica';

import { MemberRefused } from '../member-refused.ts';
import { composeBootstrapEntry, composeRestoreEntry, type BootstrapFiles, readFirstEntry } from './first-entry.ts';
import { listenForHellos, HelloOnlyAdmission, type HelloListenerOptions, helloProblemOf } from './hello-only-admission.ts';
import type { KnownCluster } from './known-cluster.ts';
import type { RestoredMark } from './restored-mark.ts';

/** Interval in milliseconds between two hellos to a member. */
const retryIntervalMs = 200;
/** A hello on a new connection with TLS takes four round trips, which can cross continents. */
const helloTimeoutMs = 3_000;
/** Interval in milliseconds between two log messages about missing members. */
const reportMs = 10_000;

export interface BootstrapOptions extends HelloListenerOptions {
  readonly bootstrapId: Uint8Array;
  readonly diskId: Uint8Array;
  readonly apiAddress: string;
  readonly startNonce: number;
  /** Set if the state of this member was restored from a backup. */
  readonly restored: RestoredMark | null;
  /** The initial members of the cluster. Empty if this member was started without `--bootstrap`. */
  readonly initialMembers: readonly { readonly memberId: number; readonly address: string }[];
  readonly files: BootstrapFiles;
  readonly dataDir: string;
  /**
   * The cluster from `server.cluster_id`. The member accepts only the first entry of that cluster, and creates it only with
   * a permit. Null if the option is not set.
   */
  readonly knownCluster: KnownCluster | null;
}

/**
 * Returns the first entry of the cluster, as soon as it exists. This member may be the one that creates it. The entry is saved in
 * the data directory.
 *
 * Log, state and peer connections need the cluster id, so they do not exist yet.
 *
 * Rejects when the member is stopped, and when another member knows this member with a different disk.
 */
export async function bootstrapCluster(options: BootstrapOptions): Promise<Uint8Array> {
  const { memberId, initialMembers, files, log, restored, startNonce, dataDir, knownCluster } = options;
  if (!initialMembers.some((member) => member.memberId === memberId)) {
    const message =
      `member ${memberId} has not been part of a cluster yet, and it is not one of the initial members ` +
      `(${initialMembers.map((member) => member.memberId).join(', ') || 'none are given'}). Start all initial members with --bootstrap and the same --members, and include this member.`;
    throw new MemberRefused('not-an-initial-member', message);
  }
  const bootstrap = new ClusterBootstrap(
    {
      ...options,
      featureLevel: featureLevelMax,
      compose: (members, featureLevel) => {
        const coordinator = { memberId, startNonce, wallMs: Date.now() };
        // A restored cluster keeps the id of its backup.
        return restored === null
          ? composeBootstrapEntry(coordinator, members, featureLevel, knownCluster?.idForBootstrap(dataDir))
          : composeRestoreEntry(restored, coordinator, members);
      },
      read: readFirstEntry,
    },
    files,
  );
  const firstEntry = bootstrap.firstEntry ?? (await listenAndBootstrap(bootstrap, options));
  log({ level: 'info', message: 'the cluster is bootstrapped' });
  return firstEntry;
}

function listenAndBootstrap(bootstrap: ClusterBootstrap, options: BootstrapOptions): Promise<Uint8Array> {
  const report = (message: string): void => options.log({ level: 'info', message });
  const admission = new BootstrapAdmission(bootstrap, (message) => options.log({ level: 'warn', message }));
  return listenForHellos(options, admission, (peers) => requestFirstEntry(bootstrap, peers, report));
}

/** Sends hellos to the initial members until one returns the first entry of the cluster. */
async function requestFirstEntry(
  bootstrap: ClusterBootstrap,
  peers: GrpcPeers,
  report: (message: string) => void,
): Promise<Uint8Array> {
  let reportedMs = performance.now();
  while (!peers.closed) {
    if (bootstrap.firstEntry !== null) return bootstrap.firstEntry;
    const hellos = bootstrap.peers.map(async (member) => {
      const reply = await peers.hello(member, helloTimeoutMs).catch(helloProblemOf);
      if (typeof reply === 'string') return `member ${member.memberId} at ${member.address} does not respond${reply}`;
      const refusal = 'refusal' in reply ? reply.refusal : bootstrap.receiveReply(reply.welcome);
      if (refusal?.code === 'other-disk' || refusal?.code === 'older-disk')
        throw new MemberRefused(refusal.code, refusal.message);
      return refusal?.message ?? null;
    });
    const problems = (await Promise.all(hellos)).filter((problem) => problem !== null);
    if (bootstrap.firstEntry !== null) return bootstrap.firstEntry;
    if (performance.now() - reportedMs > reportMs) {
      reportedMs = performance.now();
      report(`the cluster is not bootstrapped yet: ${problems.join('; ') || 'waiting for the other initial members'}`);
    }
    await new Promise((resolve) => setTimeout(resolve, retryIntervalMs));
  }
  throw new MemberRefused('stopped', 'the member was stopped before its cluster was bootstrapped');
}

/** Accepts hellos while the cluster has no first entry, and refuses all other calls. */
class BootstrapAdmission extends HelloOnlyAdmission {
  readonly #bootstrap: ClusterBootstrap;
  readonly report: (message: string) => void;

  constructor(bootstrap: ClusterBootstrap, report: (message: string) => void) {
    super();
    this.#bootstrap = bootstrap;
    this.report = report;
  }

  hello(toMemberId: number): Hello {
    return this.#bootstrap.hello(toMemberId);
  }

  replyToHello(hello: Hello): HelloReply {
    return this.#bootstrap.receiveHello(hello);
  }
}
