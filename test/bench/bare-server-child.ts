// An HTTP/2 server of Node.js that gives each gRPC call the same response. No member can accept connections faster.
import { readFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';

/** About the size of a response with 50 secrets. */
const response = Buffer.alloc(6000);
const [cert, key] = process.argv.slice(2).map((path) => readFileSync(path));

const server = createSecureServer({ cert, key, noDelay: true });
server.on('stream', (stream) => {
  stream.on('error', () => undefined).resume();
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
  (stream as ServerHttp2Stream).respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.end(response);
});
server.listen(0, '127.0.0.1', () => process.send!((server.address() as AddressInfo).port));
process.on('disconnect', () => process.exit());
