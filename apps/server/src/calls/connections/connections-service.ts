import { memoryFigures } from '../../base/observability/process-memory.ts';
import type { OptionValues } from '../../base/options/table.ts';
import type { Service } from '../../base/services.ts';
import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import type { Member } from '../../member/member.ts';
import { ClientConnections } from './client-connections.ts';
import { capacityOfProcess } from './connection-limit.ts';

/** `member` returns null until the member has started, because the metrics port opens before it. */
export function connectionsService(
  options: OptionValues,
  tls: TlsIdentity | null,
  member: () => Member | null,
): Service<ClientConnections> {
  const hasReaders = (): boolean => {
    const view = member()?.view();
    // In a stretched cluster, the SDK would leave the nearest member for another region.
    if (view === undefined || view.isStretched) return false;
    return view.members.some(({ voter, takesPart, isJoining }) => takesPart && !voter && !isJoining);
  };
  return {
    start: () =>
      new ClientConnections({
        capacity: capacityOfProcess(),
        usedBytes: () => memoryFigures()['process_anonymous_bytes'] ?? 0,
        connectionsMax: options['server.connections_max'],
        ageMsMax: options['server.connection_age_max'],
        hasTls: tls !== null,
        hasReaders,
      }),
    stop: (connections) => connections.stop(),
    figures: (connections) => connections.figures(),
  };
}
