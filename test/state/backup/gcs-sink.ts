import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { StoreServer } from '../../support/object-stores.ts';

/** Counts and discards resumable uploads. fake-gcs-server hashes all earlier parts again for each part, which takes minutes for 1 GiB. */
export class GcsSink extends StoreServer {
  #object = { name: '', size: 0 };
  readonly #server = createServer((request, response) => {
    const { method, url = '', headers } = request;
    if (method === 'POST') this.#object = { name: new URLSearchParams(url).get('name')!, size: 0 };
    request.on('data', (chunk: Buffer) => (this.#object.size += method === 'PUT' ? chunk.length : 0));
    request.on('end', () => {
      const { size } = this.#object;
      const status = headers['content-range']?.endsWith(`/${size}`) === false ? 308 : 200;
      response.writeHead(status, { location: '/session', range: `bytes=0-${size - 1}`, 'content-type': 'application/json' });
      response.end(JSON.stringify({ kind: 'storage#objects', items: [this.#object] }));
    });
  });

  static missing(): null {
    return null;
  }

  static async start(): Promise<GcsSink> {
    const sink = new GcsSink();
    await once(sink.#server.listen(0, '127.0.0.1'), 'listening');
    return sink;
  }

  url(path: string): string {
    return `gs://backups/${path}?endpoint=http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  override stop(): Promise<void> {
    this.#server.close();
    return super.stop();
  }
}
