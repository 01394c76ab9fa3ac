import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createSecureServer, type Http2Session, type OutgoingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';

import { atEnd } from '../../../kit/lifetime.ts';
import type { SdkCluster } from '../sdk-cluster.ts';

/**
 * Relays calls to the first member. When the member has responded to `method`, the relay calls `onLost` and then breaks the connection
 * of the client, which never gets the response. Returns the address of the relay.
 */
export async function startLosingRelay(
  cluster: SdkCluster,
  method: 'Write' | 'WatchSet',
  onLost: () => Promise<unknown>,
): Promise<string> {
  const pem = (name: string): Buffer => readFileSync(cluster.pem(name));
  const member = connect(`https://${cluster.processes.member(1).apiAddress}`, { ca: pem('ca') });
  const sessions: Http2Session[] = [member];
  const server = createSecureServer({ cert: pem('member-1'), key: pem('member-1-key') });
  server.on('session', (session) => sessions.push(session));
  server.on('stream', (client, headers) => {
    const call = client.pipe(member.request(headers));
    // Both streams fail when a connection is broken.
    for (const stream of [client, call]) stream.on('error', () => undefined);
    if (headers[':path'] === `/envcli.v1.Environments/${method}`) {
      call.once('data', () => void onLost().finally(() => client.session?.destroy()));
      return;
    }
    let trailers: OutgoingHttpHeaders = {};
    call.on('response', (response) => (client as ServerHttp2Stream).respond(response, { waitForTrailers: true }));
    call.on('trailers', (received) => (trailers = received));
    call.pipe(client).on('wantTrailers', () => client.sendTrailers(trailers));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  atEnd(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
