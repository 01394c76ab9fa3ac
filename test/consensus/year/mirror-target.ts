import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';

import { HashicorpServer, hashicorpOrSkip, managementToken } from '../../support/hashicorp-servers.ts';

export interface MirrorTarget {
  /** The environment variables with which a member reaches it. */
  readonly env: Readonly<Record<string, string>>;
  /** Reads all keys and values, without env-cli. */
  readonly read: () => Promise<Map<string, string>>;
  readonly stop: () => Promise<void>;
}

/** Starts Consul on loopback, and a relay to it at `host`. */
export async function startMirrorTarget(host: string): Promise<MirrorTarget> {
  const bin = hashicorpOrSkip('consul');
  if (bin === null) throw new Error('the mirrors need Consul');
  const consul = await HashicorpServer.start('consul', bin);
  const port = Number(new URL(consul.address).port);
  const relay = createServer({ noDelay: true }, (socket) => {
    pipeline(socket, connect({ port, host: '127.0.0.1', noDelay: true }), socket, () => {});
  });
  await once(relay.listen(0, host), 'listening');
  return {
    env: {
      CONSUL_HTTP_ADDR: `http://${host}:${(relay.address() as AddressInfo).port}`,
      CONSUL_HTTP_TOKEN: managementToken,
      CONSUL_ALLOW_UNENCRYPTED_TOKEN: 'true',
    },
    read: async () => {
      const response = await fetch(`${consul.address}/v1/kv/?recurse`, { headers: { 'X-Consul-Token': managementToken } });
      const rows = (await response.json()) as readonly { Key: string; Value: string | null }[];
      return new Map(rows.map(({ Key, Value }) => [Key, Buffer.from(Value ?? '', 'base64').toString()]));
    },
    stop: async () => {
      relay.close();
      await consul.stop();
    },
  };
}
