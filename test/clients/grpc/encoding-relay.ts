import { once } from 'node:events';
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';

export interface EncodingRelay {
  readonly address: string;
  /** The headers of all calls, as the clients sent them. */
  readonly received: readonly IncomingHttpHeaders[];
  close(): void;
}

/** Passes calls to a member and adds the header `grpc-encoding`, so that grpc-js serves them. grpcurl cannot set this header. */
export async function startEncodingRelay(memberAddress: string): Promise<EncodingRelay> {
  const session = connect(`http://${memberAddress}`);
  const received: IncomingHttpHeaders[] = [];
  const server = createServer().on('stream', (client: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    received.push(headers);
    const member = session.request({ ...headers, 'grpc-encoding': 'identity' });
    let trailers: IncomingHttpHeaders = {};
    member.on('trailers', (sent: IncomingHttpHeaders) => (trailers = sent));
    member.on('response', (response) => {
      if (client.closed) return;
      const endStream = 'grpc-status' in response;
      client.respond(response, { endStream, waitForTrailers: !endStream });
      if (!endStream) member.pipe(client);
    });
    member.on('error', () => client.destroy());
    client.on('error', () => member.destroy());
    client.on('wantTrailers', () => client.sendTrailers(trailers));
    client.pipe(member);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): void => {
    session.destroy();
    server.close();
  };
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, received, close };
}
