import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { type ClientHttp2Stream, connect as connectHttp2 } from 'node:http2';

import { create, toBinary } from '@bufbuild/protobuf';
import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Environments, WatchRequestSchema } from '@env-cli/wire';
import { afterEach, expect, jest, test } from '@jest/globals';

import { ClientConnections } from '../../../apps/server/src/calls/connections/client-connections.ts';
import { TestClient } from '../../../apps/server/src/testing/test-server.ts';
import { GrpcConnection } from '../../../apps/server/src/transport/grpc/grpc-connection.ts';
import { framed, HttpUser, writeOf } from '../http/requests.ts';
import { ServedApi } from '../http/served-api.ts';

const options = { 'server.connection_age_max': 1_000 };
const start = { watchId: 1n, action: { case: 'start', value: { scope: { case: 'name', value: 'app' } } } } as const;
const ends: (() => unknown)[] = [];
let api: ServedApi;

afterEach(async () => {
  jest.restoreAllMocks();
  for (const end of ends.splice(0)) await end();
  await api.close();
});

function addReader(): void {
  const view = api.member.view.bind(api.member);
  const members = [...view().members, { ...view().members[0]!, memberId: 9, voter: false }];
  jest.spyOn(api.member, 'view').mockImplementation(() => ({ ...view(), members }));
}

const figure = (name: string): number => api.server.modules.get(ClientConnections).figures()[name]!;

async function createApp(user = new HttpUser(api.origin)): Promise<void> {
  await user.call('Environments/Write', writeOf('create', 'app', { NEW_NAME: '1' }));
}

test('a plain gRPC client gets GOAWAY, and its watch continues', async () => {
  api = await ServedApi.start(undefined, options);
  const session = connectHttp2(`http://${api.server.address}`);
  ends.push(() => session.destroy());
  const watch = session.request({
    ':method': 'POST',
    ':path': '/envcli.v1.Environments/Watch',
    'content-type': 'application/grpc',
  });
  let received = '';
  watch.on('data', (part: Buffer) => (received += part.toString()));
  watch.write(framed(toBinary(WatchRequestSchema, create(WatchRequestSchema, start))));
  await api.untilWatches(1);
  addReader();
  await once(session, 'goaway');
  await createApp();
  await until(() => received.includes('NEW_NAME'));
  expect(watch.closed).toBe(false);
});

test('a plain client with grpc-js keeps its connection until its watch has ended', async () => {
  api = await ServedApi.start(undefined, options);
  const client = new TestClient(api.server.address);
  ends.push(() => client.close());
  const watch = client.stream(Environments, 'watch');
  watch.send(start);
  await watch.next();
  const close = jest.spyOn(GrpcConnection.prototype, 'close');
  addReader();
  await until(() => figure('client_connections_aged_total') > 0);
  expect(close).not.toHaveBeenCalled();
  watch.cancel();
  await until(() => figure('client_connections') === 0);
});

test('a plain client with grpc-js keeps its connection for a call that began during the renewal', async () => {
  api = await ServedApi.start(undefined, { 'server.connection_age_max': 0 });
  const attach = jest.spyOn(ClientConnections.prototype, 'attach');
  const session = connectHttp2(`http://${api.server.address}`);
  ends.push(() => session.destroy());
  const headers = { ':method': 'POST', 'content-type': 'application/grpc', 'user-agent': 'grpc-node-js/1' };
  const begin = (): ClientHttp2Stream => session.request({ ...headers, ':path': '/envcli.v1.Environments/Get' }).resume();
  const first = begin();
  await until(() => attach.mock.calls[0]?.[1].isBusy() ?? false);
  const [, connection] = attach.mock.calls[0]!;
  const close = jest.spyOn(connection, 'close');
  connection.renew();
  const second = begin();
  for (const call of [begin(), first]) await once(call.end(framed(new Uint8Array())), 'close');
  expect(close).not.toHaveBeenCalled();
  second.end(framed(new Uint8Array()));
  await once(session, 'goaway');
});

test('a watch of the SDK moves to a new connection without an interruption', async () => {
  api = await ServedApi.start(undefined, options);
  const client = await connect(api.server.address, { attemptMs: 60_000 });
  ends.push(() => client.close());
  const onInterrupted = jest.fn();
  await client.environments.watch({ name: 'app', onInterrupted }).started;
  const accept = jest.spyOn(ClientConnections.prototype, 'accept');
  addReader();
  await until(() => accept.mock.calls.length >= 2 && figure('client_connections') === 1);
  await api.untilWatches(1);
  expect(onInterrupted).not.toHaveBeenCalled();
});

test('with HTTP/1.1, a response announces the end of an old connection', async () => {
  api = await ServedApi.start(undefined, options);
  const agent = new Agent({ keepAlive: true });
  ends.push(() => agent.destroy());
  const header = async (): Promise<string | undefined> => {
    const [response] = (await once(get(`${api.origin}/readyz`, { agent }), 'response')) as [IncomingMessage];
    await once(response.resume(), 'end');
    return response.headers.connection;
  };
  expect(await header()).toBe('keep-alive');
  addReader();
  await until(() => figure('client_connections_aged_total') > 0);
  expect(await header()).toBe('close');
});

test('with HTTP/2, an old connection gets GOAWAY, and its stream continues', async () => {
  api = await ServedApi.start('required', options);
  const user = await api.user('ann', 2);
  const watch = user.watch(['app']);
  await watch.next();
  expect(api.server.modules.get(ClientConnections).countsByCaller()).toEqual(new Map([['ann', 1]]));
  addReader();
  await once(user.session!, 'goaway');
  await createApp(await api.user('bob'));
  expect(JSON.stringify((await watch.next()).value)).toContain('NEW_NAME');
});

test('a trusted proxy keeps its connection of HTTP/2 at a renewal, because it would fail the requests that cross a GOAWAY', async () => {
  api = await ServedApi.start('optional', { ...options, 'http.trusted_proxies': ['127.0.0.1'] });
  const proxy = await api.user(null, 2);
  await proxy.send('/readyz');
  addReader();
  await until(() => figure('client_connections_aged_total') > 0);
  expect([(await proxy.send('/readyz')).status, proxy.session!.closed]).toEqual([200, false]);
});
