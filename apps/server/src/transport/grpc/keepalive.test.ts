import { once } from 'node:events';
import { connect, createServer, type ServerHttp2Session } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { keepAlive, pingIntervalMs, pingTimeoutMs } from './keepalive.ts';

let session: ServerHttp2Session;
let end: () => void;

beforeEach(async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  server.on('session', (opened) => (session = opened));
  const client = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).on('error', () => undefined);
  client.request({ ':method': 'POST' }).on('error', () => undefined);
  await once(server, 'stream');
  end = () => {
    session.destroy();
    client.destroy();
    server.close();
  };
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  keepAlive(session);
});

afterEach(() => {
  jest.useRealTimers();
  end();
});

test('a member keeps a client that replies to a ping, and disconnects it when a reply is late', async () => {
  jest.advanceTimersByTime(pingIntervalMs);
  // Replies keep their order.
  await promisify((done: (error: Error | null) => void) => session.ping(done))();
  jest.advanceTimersByTime(pingIntervalMs);
  expect(session.destroyed).toBe(false);
  jest.advanceTimersByTime(pingTimeoutMs);
  expect(session.destroyed).toBe(true);
});

test('a member keeps the running calls after GOAWAY, although it can send no ping', () => {
  session.close();
  jest.advanceTimersByTime(2 * (pingIntervalMs + pingTimeoutMs));
  expect(session.destroyed).toBe(false);
});
