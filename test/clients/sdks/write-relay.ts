import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

import type { Client } from '@env-cli/client';

/** Sets `A` in the first environment and `B` in the second one to the same new number, in one transaction. */
export function pairWriter(client: Client, [first, second]: readonly [string, string]): () => Promise<unknown> {
  let count = 0;
  return () => {
    const value = String((count += 1));
    return client.environments.write({
      operations: [
        { kind: 'set', environment: first, variables: { A: value }, createIfAbsent: true },
        { kind: 'set', environment: second, variables: { B: value }, createIfAbsent: true },
      ],
    });
  };
}

/** Runs `work` with the address of a relay that completes `write` before it passes on data of a client, and so between any two reads. */
export async function withWriteRelay<T>(
  target: string,
  write: () => Promise<unknown>,
  work: (address: string) => Promise<T>,
): Promise<T> {
  const sockets = new Set<Socket>();
  let writes: Promise<unknown> = Promise.resolve();
  const server = createServer((client) => {
    const member = connect(Number(target.split(':').at(-1)), '127.0.0.1');
    for (const socket of [client, member]) {
      sockets.add(socket);
      socket.on('error', () => undefined).on('close', () => [client, member].forEach((each) => each.destroy()));
    }
    member.pipe(client);
    client.on('data', (chunk) => {
      writes = writes.then(write).then(() => member.write(chunk));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    return await work(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    server.close();
    for (const socket of sockets) socket.destroy();
    await writes;
  }
}
