import { once } from 'node:events';
import { constants, createServer, type Http2Server, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';

import { create, toBinary } from '@bufbuild/protobuf';
import { anyPack } from '@bufbuild/protobuf/wkt';
import { Cluster, ClusterStatusRequestSchema, ErrorInfoSchema, StatusSchema } from '@env-cli/wire';
import { setLogger, status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { boundsFrom } from '../calls/bounds.ts';
import { Channel } from './channel.ts';
import type { EnvCliError } from '../errors/error.ts';
import { remedyOf } from '../errors/grpc-errors.ts';

// grpc-js prints an error for a failure that a test below causes.
setLogger({ error: () => undefined });

/** A server that fails like a gRPC proxy between a client and the members. */
let proxy: Http2Server;
let onStream: (stream: ServerHttp2Stream) => void;
const sessions = new Set<ServerHttp2Session>();
const channels: Channel[] = [];

beforeEach(async () => {
  proxy = createServer();
  proxy.on('session', (session) => sessions.add(session));
  proxy.on('stream', (stream) => {
    stream.on('error', () => undefined);
    onStream(stream as ServerHttp2Stream);
  });
  proxy.listen(0, '127.0.0.1');
  await once(proxy, 'listening');
});
afterEach(async () => {
  for (const channel of channels.splice(0)) channel.close();
  for (const session of sessions) session.destroy();
  sessions.clear();
  proxy.close();
  await once(proxy, 'close');
});

function channelWith(keepaliveIntervalMs: number): Channel {
  const channel = new Channel(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, {
    tls: null,
    tokens: null,
    keepaliveIntervalMs,
  });
  channels.push(channel);
  return channel;
}

async function failure(): Promise<EnvCliError> {
  const call = channelWith(2000).unary(Cluster.method.status, create(ClusterStatusRequestSchema), boundsFrom(10_000, undefined));
  return call.then(
    () => Promise.reject(new Error('the call succeeded')),
    (error: EnvCliError) => error,
  );
}

/** Ends a call with a status and, unless `domain` is null, an `ErrorInfo` of that domain. */
function endWith(code: status, message: string, domain: string | null = null, reason = 'OVERLOADED'): typeof onStream {
  const details = domain === null ? [] : [anyPack(ErrorInfoSchema, create(ErrorInfoSchema, { domain, reason }))];
  const bytes = toBinary(StatusSchema, create(StatusSchema, { code, message, details }));
  return (stream) =>
    stream.respond(
      {
        ':status': 200,
        'content-type': 'application/grpc',
        'grpc-status': code,
        'grpc-message': message,
        ...(domain !== null && { 'grpc-status-details-bin': Buffer.from(bytes).toString('base64') }),
      },
      { endStream: true },
    );
}

describe('a sent call is repeated outside a session only if a member reports that it was not executed', () => {
  const enhanceYourCalm = constants.NGHTTP2_ENHANCE_YOUR_CALM;
  const cases = [
    // failure                                        cause                                                           reason             remedy
    ['the connection breaks', (stream: ServerHttp2Stream) => stream.session!.destroy(), 'CONNECTION_LOST', 'same-session'],
    ['a proxy counts too many pings', tooManyPings, 'CONNECTION_LOST', 'same-session'],
    ['a proxy ends the stream for its pings', (stream) => stream.close(enhanceYourCalm), 'CONNECTION_LOST', 'same-session'],
    ['a proxy is UNAVAILABLE', endWith(status.UNAVAILABLE, 'no healthy upstream'), 'CONNECTION_LOST', 'same-session'],
    [
      'a proxy is UNAVAILABLE and sends details',
      endWith(status.UNAVAILABLE, 'overloaded', 'proxy.example'),
      'CONNECTION_LOST',
      'same-session',
    ],
    ['a member has no leader', endWith(status.UNAVAILABLE, 'none', 'env-cli', 'NO_LEADER'), 'NO_LEADER', 'elsewhere'],
    ['a newer member is UNAVAILABLE', endWith(status.UNAVAILABLE, 'new', 'env-cli', 'NEW_REASON'), 'OTHER', 'elsewhere'],
    ['the request is too large', endWith(status.RESOURCE_EXHAUSTED, 'message larger than max (5 vs. 4)'), 'OTHER', 'never'],
  ] as const satisfies readonly (readonly [string, typeof onStream, string, string])[];
  test.each(cases)('a failed call has a reason and a remedy: %s', async (_how, end, reason, remedy) => {
    onStream = end;
    const error = await failure();
    expect([error.reason, remedyOf(error)]).toEqual([reason, remedy]);
  });

  /** Ends the session like a gRPC server that receives too many pings (grpc/proposal A8). */
  function tooManyPings(stream: ServerHttp2Stream): void {
    const session = stream.session!;
    session.goaway(enhanceYourCalm, 0, Buffer.from('too_many_pings'));
    session.destroy();
  }
});

test('a channel sends pings at the interval of the client', async () => {
  const pinged = new Promise((resolve) => {
    proxy.on('session', (session) => session.on('ping', () => resolve(session)));
  });
  const opened: unknown[] = [];
  // The timers of a process expire in order, so the first ping comes from the channel with the shortest interval.
  for (const keepaliveIntervalMs of [Infinity, 5_000, 100]) {
    const { promise: arrived, resolve } = Promise.withResolvers<unknown>();
    onStream = (stream) => resolve(stream.session);
    const request = create(ClusterStatusRequestSchema);
    channelWith(keepaliveIntervalMs)
      .unary(Cluster.method.status, request, boundsFrom(20_000, undefined))
      .catch(() => undefined);
    opened.push(await arrived);
  }
  expect(opened.indexOf(await pinged)).toBe(2);
});
