import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import type { PortState } from '@env-cli/replica';
import { until } from '@env-cli/support/testing';
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { HoldingProxy } from '../../../../test/support/holding-proxy.ts';
import type { GrpcPeers } from './grpc-peers.ts';
import { PeerPort } from './peer-port.ts';
import { listen, RecordingHost } from './testing/recording-host.ts';

let host: RecordingHost;
let observer: GrpcPeers;
let running: GrpcPeers;
let stopping: GrpcPeers;

const at = (memberId: number, { port }: { readonly port: number }) => ({ memberId, address: `127.0.0.1:${port}` });

beforeEach(async () => {
  const hosts = [1, 2, 3].map((memberId) => Object.assign(new RecordingHost(memberId), { known: [1, 2, 3] }));
  host = hosts[0]!;
  [observer, running, stopping] = [await listen(host), await listen(hosts[1]!), await listen(hosts[2]!)];
  stopping.setMembers([at(1, observer)]);
});
afterEach(() => Promise.all([observer, running, stopping].map((peers) => peers.close())));

/** Stops member 3 after the connection to member 2 has broken. A report about member 2 would come first. */
async function reportsAfterStop(): Promise<number[]> {
  await until(() => host.lost.includes(2));
  await stopping.close();
  await until(() => host.stoppedPeers.includes(3));
  return host.stoppedPeers;
}

test('a member that stops is reported, but not one that only closes its streams', async () => {
  observer.setMembers([at(2, running), at(3, stopping)]);
  await until(() => observer.connected.length === 2 && stopping.connected.length === 1);
  running.setMembers([]);
  expect(await reportsAfterStop()).toEqual([3]);
});

test('a member is not reported as stopped if its proxy stops and refuses connections', async () => {
  const proxy = await HoldingProxy.to(running.port);
  observer.setMembers([at(2, proxy), at(3, stopping)]);
  await until(() => observer.connected.length === 2 && stopping.connected.length === 1);
  await proxy.close();
  expect(await reportsAfterStop()).toEqual([3]);
});

test('a probe distinguishes a port that closes connections from one that refuses them', async () => {
  const server = createServer((accepted) => accepted.end('settings')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').resume();
  await once(socket, 'connect');
  const port = new PeerPort(socket, new Metadata());
  const probe = (): Promise<PortState> => new Promise((resolve) => port.probe(resolve));
  const before = await probe();
  await once(server.close(), 'close');
  expect([before, await probe()]).toEqual(['closed', 'refused']);
  // The headers are those of an earlier version.
  expect(port.mayHaveProxy).toBe(true);
});
