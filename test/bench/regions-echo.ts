import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';

import type { LocalFederation } from '../regions/federation.ts';

/** Runs `use` with a function that sends one byte through a relay and waits for its return. All calls share one TCP connection. */
export async function withEcho<T>(federation: LocalFederation, use: (echo: () => Promise<void>) => Promise<T>): Promise<T> {
  const server = createServer({ noDelay: true }, (socket) => socket.on('error', () => undefined).pipe(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const [host, port] = (await federation.relayTo((server.address() as AddressInfo).port)).split(':');
  const waiting: (() => void)[] = [];
  const socket = connect({ host: host!, port: Number(port), noDelay: true });
  socket.on('data', ({ length }) => waiting.splice(0, length).forEach((resolve) => resolve()));
  try {
    return await use(
      () =>
        new Promise((resolve) => {
          waiting.push(resolve);
          socket.write('.');
        }),
    );
  } finally {
    socket.destroy();
    server.close();
  }
}
