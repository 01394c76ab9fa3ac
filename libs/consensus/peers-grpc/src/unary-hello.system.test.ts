import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { credentials, type sendUnaryData, Server, ServerCredentials, type ServerUnaryCall, status } from '@grpc/grpc-js';
import { type Hello, joiningBootstrapId, noDiskClaims, protocolRange } from '@env-cli/replica';
import { MalformedBytes } from '@env-cli/support';

import { encodeHelloReply } from './hello-bytes.ts';
import { peersService } from './peers-service.ts';
import { exchangeHello } from './unary-hello.ts';

const hello: Hello = {
  bootstrapId: joiningBootstrapId,
  clusterId: null,
  epoch: 0,
  memberId: 2,
  diskId: new Uint8Array(16).fill(2),
  toMemberId: 1,
  protocolMin: protocolRange.min,
  protocolMax: protocolRange.max,
  featureLevel: 8,
  apiAddress: 'api2:1',
  coordinatorDiskId: null,
  startNonce: 7,
  found: noDiskClaims,
};

let server: Server;
let address: string;
/** The reply of the other member; null if it never replies. */
let reply: Uint8Array | null;

beforeEach(async () => {
  server = new Server();
  server.addService(peersService, {
    Hello: (_call: ServerUnaryCall<Uint8Array, Uint8Array>, done: sendUnaryData<Uint8Array>) => {
      if (reply !== null) done(null, reply);
    },
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  address = `127.0.0.1:${port}`;
});

afterEach(() => server.forceShutdown());

const exchange = (withinMs: number): Promise<unknown> =>
  exchangeHello({ address, hello, credentials: credentials.createInsecure(), withinMs });

describe('a single hello', () => {
  test('a single hello returns the refusal of the other member', async () => {
    const refusal = { code: 'older-disk', message: 'it lacks a vote' } as const;
    reply = encodeHelloReply({ refusal });
    expect(await exchange(5_000)).toEqual({ refusal });
  });

  test('a single hello rejects on a malformed reply', async () => {
    reply = new Uint8Array(40).fill(7);
    await expect(exchange(5_000)).rejects.toThrow(MalformedBytes);
  });

  test('a single hello rejects after its timeout, or if the member is unreachable', async () => {
    reply = null;
    await expect(exchange(50)).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
    server.forceShutdown();
    await expect(exchange(5_000)).rejects.toMatchObject({ code: status.UNAVAILABLE });
  });
});
