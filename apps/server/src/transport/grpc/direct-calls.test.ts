import { once } from 'node:events';
import { connect, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';

import { http2ServersOf } from '@env-cli/peers-grpc';
import { Client, credentials, Metadata, Server, ServerCredentials, type ServiceError, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import type { DirectCall } from './direct-call.ts';
import { serveDirectly } from './direct-calls.ts';

const asIs = (bytes: Buffer): Buffer => bytes;
const server = new Server();
const calls: DirectCall[] = [];
let address: string;
let client: Client;
/** Called with each direct call. */
let received: (call: DirectCall, request: Buffer) => void;

function receive(call: DirectCall, request: Buffer): void {
  calls.push(call);
  received(call, request);
}

function failBecauseRemoved(): void {
  throw new Error('a removed listener was called');
}

beforeAll(async () => {
  const definition = { requestStream: false, responseStream: false, requestDeserialize: asIs, responseSerialize: asIs } as const;
  const methods = { direct: { path: '/test/Direct', ...definition }, other: { path: '/test/Other', ...definition } };
  server.addService(methods as never, {
    direct: (_call: unknown, respond: (error: null, response: Buffer) => void) => respond(null, Buffer.from('grpc-js')),
    other: (_call: unknown, respond: (error: null, response: Buffer) => void) => respond(null, Buffer.from('grpc-js')),
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  serveDirectly(server, new Map([['/test/Direct', receive]]), 1_000, null);
  address = `127.0.0.1:${port}`;
  client = new Client(address, credentials.createInsecure());
});
afterAll(() => {
  client.close();
  server.forceShutdown();
});

/** Calls a method. Returns the response or the error, and the call, to cancel it. */
function start(path: string, metadata = new Metadata(), deadline = Infinity) {
  const { promise, resolve } = Promise.withResolvers<string | ServiceError>();
  const call = client.makeUnaryRequest(path, asIs, asIs, Buffer.from('hello'), metadata, { deadline }, (error, response) =>
    resolve(error ?? response!.toString()),
  );
  return { call, outcome: promise };
}

test('only the chosen methods are served directly', async () => {
  received = (call, request) => call.respond(Buffer.from(`direct ${request.toString()}`));
  expect(await start('/test/Direct').outcome).toBe('direct hello');
  expect(await start('/test/Other').outcome).toBe('grpc-js');
});

test('a direct call has the metadata, the path and the address of the client', async () => {
  const sent = new Metadata();
  sent.set('authorization', 'Bearer token');
  sent.add('proof-bin', Buffer.from([1, 2]));
  received = (call) => call.respond(Buffer.alloc(0));
  await start('/test/Direct', sent).outcome;
  const { metadata } = calls.at(-1)!;
  expect(['authorization', 'proof-bin', 'none'].map((key) => metadata.get(key))).toEqual([
    ['Bearer token'],
    [Buffer.from([1, 2])],
    [],
  ]);
  expect(calls.at(-1)!.getPath()).toBe('/test/Direct');
  expect(calls.at(-1)!.getDeadline()).toBe(Infinity);
});

test.each(['the client cancels it', 'its deadline passes'])('a direct call tells its handler when %s', async (when) => {
  const cancelled = Promise.withResolvers<void>();
  const arrived = Promise.withResolvers<void>();
  received = (call) => {
    call.once('cancelled', failBecauseRemoved);
    call.off('cancelled', failBecauseRemoved);
    call.once('cancelled', () => cancelled.resolve());
    arrived.resolve();
  };
  const { call, outcome } = start('/test/Direct', new Metadata(), when === 'its deadline passes' ? Date.now() + 300 : Infinity);
  await arrived.promise;
  if (when === 'the client cancels it') call.cancel();
  await cancelled.promise;
  const direct = calls.at(-1)!;
  expect(direct.cancelled).toBe(true);
  // A late response has no effect.
  direct.respond(Buffer.from('late'));
  expect(await outcome).toMatchObject({ code: when === 'the client cancels it' ? 1 : 4 });
});

test('a direct call with the flag "compressed" and without an encoding fails with INTERNAL', async () => {
  received = (call) => call.respond(Buffer.alloc(0));
  const session = connect(`http://${address}`);
  const stream = session.request({ ':method': 'POST', ':path': '/test/Direct', 'content-type': 'application/grpc' });
  stream.end(Uint8Array.of(1, 0, 0, 0, 0));
  const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
  session.destroy();
  expect(headers['grpc-status']).toBe(String(status.INTERNAL));
});

test('a closed stream does not keep its call in memory', async () => {
  received = (call) => call.respond(Buffer.from('done'));
  const { promise: closed, resolve } = Promise.withResolvers<ServerHttp2Stream>();
  http2ServersOf(server)[0]!.once('stream', (stream) => stream.once('close', () => resolve(stream as ServerHttp2Stream)));
  await start('/test/Direct').outcome;
  const stream = await closed;
  expect(['data', 'end', 'wantTrailers', 'close'].filter((event) => stream.listenerCount(event) > 0)).toEqual([]);
});
