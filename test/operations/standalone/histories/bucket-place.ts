import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

import { HttpClient } from '@env-cli/http';

import { atEnd } from '../../../kit/lifetime.ts';
import type { Seaweed } from '../../../support/object-stores.ts';
import type { Place } from './folder-place.ts';

/** A prefix in a bucket, behind a proxy that can refuse connections. It ends with the running test. */
export async function bucketPlace(store: Seaweed, prefix: string): Promise<Place & { readonly url: string }> {
  const sockets = new Set<Socket>();
  let isReachable = true;
  const cut = (): void => sockets.forEach((socket) => socket.destroy());
  const proxy = createServer((client) => {
    if (!isReachable) return void client.destroy();
    const target = connect(store.port, '127.0.0.1');
    for (const socket of [client, target])
      sockets.add(socket.on('error', () => [client, target].forEach((end) => end.destroy())));
    return void client.pipe(target).pipe(client);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const http = new HttpClient({ env: {} });
  atEnd(() => {
    proxy.close();
    http.close();
    cut();
  });
  const folder = `${store.filesUrl}/${prefix}/`;
  return {
    url: store.url(prefix, (proxy.address() as AddressInfo).port),
    faults: ['emptied', 'unreachable'],
    begin: async (fault) => {
      if (fault === 'emptied') return void (await http.send({ url: `${folder}?recursive=true`, method: 'DELETE' }));
      isReachable = false;
      return cut();
    },
    end: async () => void (isReachable = true),
    backups: async () => {
      if (!isReachable) return [];
      const { body } = await http.send({ url: `${folder}?limit=1000`, headers: { accept: 'application/json' } });
      return (
        Buffer.from(body)
          .toString()
          .match(/(?<=\/)env-cli-[\w-]+\.backup(?=")/g) ?? []
      );
    },
  };
}
