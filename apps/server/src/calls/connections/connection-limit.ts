import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

import { openFilesMax } from '@env-cli/http';

const kiB = 1024;
const miB = 1024 * kiB;

/** What connections use up. */
export interface Capacity {
  readonly files: number;
  readonly memoryBytes: number;
  /** The heap of the API thread. */
  readonly heapBytes: number;
}

/** Connections above the limit that can still finish their calls. */
export const closingMax = 32;

/** For the log, the state, peers, backups and running calls. */
const reserved: Capacity = { files: 150 + closingMax, memoryBytes: 320 * miB, heapBytes: 192 * miB };

/** An idle HTTPS client. An SDK client with a watch can need three times the memory, so {@link memoryShareMax} applies too. */
const perConnection: Capacity = { files: 1, memoryBytes: 80 * kiB, heapBytes: 64 * kiB };

/** Connections of a member that has less than its reserve. An idle member uses only a part of the reserve. */
export const connectionsMin: Capacity = { files: 32, memoryBytes: 512, heapBytes: 512 };

/** While the process uses more than this share of its memory, the number of connections does not grow. */
export const memoryShareMax = 0.85;

export function capacityOfProcess(): Capacity {
  return {
    files: openFilesMax(),
    // Without the limit of a cgroup, the first value is 0 or huge.
    memoryBytes: Math.min(process.constrainedMemory() || Infinity, totalmem()),
    heapBytes: getHeapStatistics().heap_size_limit,
  };
}

/** The number of client connections that the scarcest resource allows. */
export function connectionsMaxOf(capacity: Capacity): number {
  const allowedBy = (resource: keyof Capacity): number =>
    Math.max(connectionsMin[resource], Math.floor((capacity[resource] - reserved[resource]) / perConnection[resource]));
  return Math.min(allowedBy('files'), allowedBy('memoryBytes'), allowedBy('heapBytes'));
}
