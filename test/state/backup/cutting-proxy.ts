import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';

/** A TCP proxy for a local port that fails after its clients have sent `bytesMax`. */
export async function cuttingProxy(port: number, bytesMax: number, fault: 'reset once' | 'reset' | 'hang') {
  const sockets: Socket[] = [];
  const cut = Promise.withResolvers<void>();
  let remainingBytes = bytesMax;
  const server = createServer((client) => {
    const store = connect(port, '127.0.0.1');
    const close = (): void => {
      client.destroy();
      store.destroy();
    };
    sockets.push(client.on('error', close).on('close', close));
    store.on('error', close).pipe(client);
    client.on('data', (chunk) => {
      remainingBytes -= chunk.length;
      if (remainingBytes >= 0) {
        store.write(chunk);
        return;
      }
      cut.resolve();
      if (fault === 'reset once') remainingBytes = Infinity;
      if (fault !== 'hang') close();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    cut: cut.promise,
    close(): void {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** A TCP proxy for a local port that loses the first response after which `hasEffect` is true. It also works with TLS. */
export async function responseLosingProxy(port: number, hasEffect: () => Promise<boolean>) {
  const sockets: Socket[] = [];
  let hasLost = false;
  async function* responses(chunks: AsyncIterable<Buffer>) {
    for await (const chunk of chunks) {
      if (!hasLost && (hasLost = await hasEffect())) throw new Error('the response is lost');
      yield chunk;
    }
  }
  const server = createServer((client) => {
    const store = connect(port, '127.0.0.1');
    sockets.push(client, store);
    client.pipe(store);
    pipeline(store, responses, client).catch(() => client.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    hasLost: () => hasLost,
    close(): void {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
