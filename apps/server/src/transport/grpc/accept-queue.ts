import { once } from 'node:events';
import type { Http2Server } from 'node:http2';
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
  await Promise.all(
    http2ServersOf(server)
      .filter(({ listening }) => listening)
      .map(listenAgain),
  );
}

async function listenAgain(server: Http2Server): Promise<void> {
  const { address: host, port } = server.address() as AddressInfo;
  // After this event, grpc-js would no longer pass renewed certificates to the server.
  const closeListeners = server.rawListeners('close') as (() => void)[];
  server.removeAllListeners('close').close();
  await once(server, 'close');
  for (const listener of closeListeners) server.on('close', listener);
  await once(server.listen({ host, port, backlog: waitingConnectionsMax }), 'listening');
}
