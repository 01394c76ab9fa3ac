import { timestampFromMs } from '@bufbuild/protobuf/wkt';

import type { ClientUses } from '../../../base/tls/inbound-connections.ts';
import { certificateNoticeMs } from './warnings.ts';

/** For the certificates that end, and again for their possible successors. */
export const reportedClientsMax = 50;

/**
 * The part of the status about client certificates. A client can use its new certificate at another member, so only the reader
 * of all reports can tell whether one was replaced.
 */
export function reportedClients({ uses, open, sinceMs }: ClientUses, nowMs: number) {
  const lasting = uses.filter(({ endMs }) => endMs - nowMs > certificateNoticeMs);
  const successors = Map.groupBy(lasting, ({ principal }) => principal);
  const ending = uses.filter(
    (use) =>
      use.endMs - nowMs <= certificateNoticeMs &&
      (open.has(use) || !successors.get(use.principal)?.some(({ lastUseMs }) => lastUseMs >= use.lastUseMs)),
  );
  const reported = [
    ...ending.toSorted((a, b) => a.endMs - b.endMs).slice(0, reportedClientsMax),
    ...lasting.toSorted((a, b) => b.startMs - a.startMs).slice(0, reportedClientsMax),
  ];
  return {
    clientCertificates: reported.map((use) => ({
      principal: use.principal,
      endTime: timestampFromMs(use.endMs),
      lastUseTime: timestampFromMs(use.lastUseMs),
      connected: open.has(use),
    })),
    clientCertificatesOmitted: ending.length > reportedClientsMax,
    clientsSinceTime: timestampFromMs(sinceMs),
  };
}
