import { totalmem } from 'node:os';
import { create, fromBinary } from '@bufbuild/protobuf';
import { ClusterLoadRequestSchema, type ClusterLoadResponse, ClusterLoadResponseSchema } from '@env-cli/wire';

import { memoryFigures } from '../../../base/observability/process-memory.ts';
import { forwardedRead, type LeaderCalls } from '../../../calls/leader-calls.ts';

export interface MemberLoad {
  /** The processor time since the start of the process. */
  readonly cpuSeconds: number;
  /** The memory without pages of files, as a share of the limit of the container or of the machine. */
  readonly memoryShare: number;
}

/** Shorter than the interval of the samples, so that they do not overlap. */
const timeoutMs = 3_000;

export function ownLoad(): MemberLoad {
  const { user, system } = process.cpuUsage();
  const bytes = memoryFigures()['process_anonymous_bytes'] ?? process.memoryUsage.rss();
  return {
    cpuSeconds: (user + system) / 1e6,
    memoryShare: bytes / Math.min(totalmem(), process.constrainedMemory() || Infinity),
  };
}

/** Returns null if the member does not respond, or has an earlier version. */
export function loadAt(calls: LeaderCalls, address: string): Promise<ClusterLoadResponse | null> {
  const call = forwardedRead('/envcli.v1.Cluster/Load', ClusterLoadRequestSchema, create(ClusterLoadRequestSchema));
  const caller = {
    // No client can have a name of this kind, and it has no grants.
    identity: { principal: 'member:leader', groups: [] },
    viaRegion: null,
    trace: null,
    deadline: performance.now() + timeoutMs,
    onCancelled: () => () => undefined,
  };
  return calls
    .callMember(address, call, caller)
    .then((response) => fromBinary(ClusterLoadResponseSchema, response))
    .catch(() => null);
}
