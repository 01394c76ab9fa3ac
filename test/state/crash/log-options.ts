import { join } from 'node:path';
import type { LogFileOpening } from '@env-cli/log-file';

/** The log options of all processes in these tests. With small segments, many crashes happen during a change of segments. */
export function logOptions(directory: string): Omit<LogFileOpening, 'onFailure'> {
  return {
    directory: join(directory, 'log'),
    identity: { clusterId: new Uint8Array(16).fill(0xc1), memberId: 1, diskId: new Uint8Array(16).fill(0xd1) },
    createIfEmpty: true,
    options: { segmentBytes: 64 * 1024 },
  };
}
