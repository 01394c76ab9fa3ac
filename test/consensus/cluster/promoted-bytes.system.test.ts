// The bytes that reach the old generation decide the cost of garbage collection, and do not depend on the speed of the machine (decision 156).
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2, type OutgoingHttpHeaders } from 'node:http2';
import { resolve } from 'node:path';

import { until } from '@env-cli/support/testing';
import { Consistency, View } from '@env-cli/wire';
import { beforeAll, expect, test } from '@jest/globals';

import { environmentsMethod, withLength } from '../../bench/requests.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';

const inFlight = 32;
const secrets = Object.fromEntries(
  Array.from({ length: 50 }, (_, at) => [`NAME_${at}`, { value: 'x'.repeat(64), secret: true }]),
);

describeWhere('the API thread of a member', linuxMissing, () => {
  let cluster: Cluster;
  let grpc: ClientHttp2Session;
  let http: ClientHttp2Session;

  beforeAll(async () => {
    cluster = await useCluster({
      needs: 'speed',
      tls: 'required',
      http: true,
      // With a young generation of a fixed size, no call survives two collections.
      nodeFlags: () => ['--min-semi-space-size=32', `--import=${resolve('test/support/promoted-bytes-preload.ts')}`],
    });
    await cluster.client.environments.set('secrets', secrets, { createIfAbsent: true });
    const [ca, cert, key] = ['ca', 'user-admin', 'user-admin-key'].map((name) => readFileSync(cluster.pem(name)));
    grpc = connectHttp2(`https://${cluster.addresses}`, { ca, cert, key });
    http = connectHttp2(cluster.origins[0]!, { ca, cert, key });
    for (const session of [grpc, http]) atEnd(() => session.destroy());
    // The HTTP listener closes a connection that has had no request.
    await readOverHttp();
  });

  async function takePromotedBytes(): Promise<number> {
    const member = cluster.processes.member(1);
    member.log = '';
    member.process!.kill('SIGUSR2');
    const report = (): string | undefined => /promoted bytes: (.*)\n/.exec(member.log)?.[1];
    await until(() => Promise.resolve(report() !== undefined));
    return Number(report());
  }

  /** The calls follow a warm-up and a full collection, which moves the tables of the open connections to the old generation. */
  async function promotedBytesOf(count: number, call: () => Promise<unknown>): Promise<number> {
    const repeat = (): Promise<unknown> =>
      Promise.all(
        Array.from({ length: inFlight }, async () => {
          for (let done = 0; done < count / inFlight; done++) await call();
        }),
      );
    await repeat();
    await takePromotedBytes();
    await repeat();
    return await takePromotedBytes();
  }

  const get = environmentsMethod('Get');
  const request = get.requestSerialize({ name: 'secrets', options: { consistency: Consistency.STRONG, view: View.FULL } });
  const frame = Buffer.concat([Buffer.alloc(1), withLength(request)]);
  const readOverGrpc = () => send(grpc, { ':method': 'POST', ':path': get.path, 'content-type': 'application/grpc' }, frame);
  const readOverHttp = () => send(http, { ':path': '/v1/environments/secrets' });

  test.each([
    { api: 'HTTP', read: readOverHttp, bytesMax: 3500 },
    { api: 'gRPC', read: readOverGrpc, bytesMax: 1800 },
  ])('a strong read over $api moves at most $bytesMax bytes to the old generation', async ({ read, bytesMax }) => {
    const count = 4096;
    const bytesPerRead = (await promotedBytesOf(count, read)) / count;
    expect(bytesPerRead).toBeGreaterThan(0);
    expect(bytesPerRead).toBeLessThan(bytesMax);
  });
});

/** Rejects unless the response has the values. */
async function send(session: ClientHttp2Session, headers: OutgoingHttpHeaders, body?: Buffer): Promise<void> {
  const stream = session.request(headers, { endStream: false }).end(body);
  let text = '';
  await once(
    stream.on('data', (part: Buffer) => (text += part.toString())),
    'end',
  );
  if (!text.includes('NAME_49')) throw new Error(`the response has no values: ${text.slice(0, 200)}`);
}
