import { once } from 'node:events';
import { constants, createServer, type Http2Server, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';

import { until } from '@env-cli/support/testing';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { FakeMember } from '../testing/fake-member.ts';
import type { CallContext } from './admission/call-context.ts';
import { ForwardProofs } from './admission/forward-proof.ts';
import { type ForwardedCall, LeaderCalls } from './leader-calls.ts';

const proxyVariables = ['http_proxy', 'grpc_proxy', 'no_proxy', 'no_grpc_proxy'] as const;
const environment = Object.fromEntries(proxyVariables.map((name) => [name, process.env[name]]));

let leader: Http2Server;
let address: string;
let proofs: ForwardProofs;
let calls: LeaderCalls;
/** The reaction of the leader to a complete request. */
let onRequest: (stream: ServerHttp2Stream) => void;
const sessions = new Set<ServerHttp2Session>();

beforeEach(async () => {
  leader = createServer();
  leader.on('session', (session) => sessions.add(session));
  leader.on('stream', (stream) => {
    stream.on('error', () => undefined);
    stream.resume().once('end', () => onRequest(stream as ServerHttp2Stream));
  });
  leader.listen(0, '127.0.0.1');
  await once(leader, 'listening');
  address = `127.0.0.1:${(leader.address() as AddressInfo).port}`;
  const member = FakeMember.alone().follower(2);
  member.catchUp();
  proofs = new ForwardProofs(member);
  // The proofs load their key in the background.
  await until(() => proofs.prove({ memberId: 2, groups: [], principal: 'alice', path: '/a/B' }));
  calls = new LeaderCalls(member, proofs);
});
afterEach(async () => {
  for (const name of proxyVariables) {
    if (environment[name] === undefined) delete process.env[name];
    else process.env[name] = environment[name];
  }
  calls.close();
  proofs.close();
  for (const session of sessions) session.destroy();
  sessions.clear();
  leader.close();
  await once(leader, 'close');
});

/** Sends one gRPC message and the status. */
function respond(stream: ServerHttp2Stream, message: Buffer): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  stream.end(Buffer.concat([head, message]));
}

function forward(to: string, isChange: boolean): Promise<Uint8Array> {
  const call: ForwardedCall = { path: '/envcli.v1.Cluster/Any', encode: () => Buffer.from('request'), isChange };
  const context = {
    identity: { principal: 'alice', groups: [] },
    forwardedBy: null,
    viaRegion: null,
    trace: null,
    deadline: performance.now() + 20_000,
    onCancelled: () => () => undefined,
  } as unknown as CallContext;
  return calls.forward(to, call, context);
}

describe('a call that a follower forwards to the leader', () => {
  test('a forwarded call can have a response of 5 MiB and ignores the proxy settings of the environment', async () => {
    for (const name of proxyVariables) delete process.env[name];
    process.env['http_proxy'] = 'http://127.0.0.1:1';
    const message = Buffer.alloc(5 * 1024 * 1024, 'x');
    onRequest = (stream) => respond(stream, message);
    expect(Buffer.compare(await forward(address, false), message)).toBe(0);
  });

  const breaks = [
    ['closes the connection', (stream: ServerHttp2Stream) => stream.session!.destroy()],
    ['cancels the stream', (stream: ServerHttp2Stream) => stream.close(constants.NGHTTP2_CANCEL)],
  ] as const;
  test.each(breaks)('a forwarded change has an unknown outcome if the leader %s after the request', async (_how, end) => {
    onRequest = end;
    await expect(forward(address, true)).rejects.toMatchObject({ refusal: { code: 'outcome-unknown' } });
    await expect(forward(address, false)).rejects.toMatchObject({ refusal: { code: 'leader-unreached', leader: address } });
  });

  test('a forwarded change can be repeated if the leader was unreachable or refused the stream', async () => {
    const unreached = { refusal: { code: 'leader-unreached' } };
    await expect(forward('127.0.0.1:1', true)).rejects.toMatchObject(unreached);
    onRequest = (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM);
    await expect(forward(address, true)).rejects.toMatchObject(unreached);
  });
});
