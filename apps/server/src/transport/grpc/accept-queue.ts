import { once } from 'node:events';
import type { AddressInfo } from 'node:net';

import { http2ServersOf } from '@env-cli/peers-grpc';
import type { Server } from '@grpc/grpc-js';

/**
 * Connections that can wait for their handshake. The system can have a lower limit, such as `net.core.somaxconn` of Linux. With the 511
 * of Node.js, most programs of a fleet that starts together would get no response, and could not tell a busy member from a lost one.
 */
export const waitingConnectionsMax = 16_384;

/** grpc-js has no option for the length of the queue, so each bound server listens again. Call it before the first connection. */
export async function lengthenAcceptQueue(server: Server): Promise<void> {
  const listening = http2ServersOf(server).map((each) => {
    const { address: host, port } = each.address() as AddressInfo;
    each.close();
    return once(each.listen({ host, port, backlog: waitingConnectionsMax }), 'listening');
  });
  await Promise.all(listening);
}
