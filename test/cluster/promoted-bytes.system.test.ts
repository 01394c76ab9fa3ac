// The bytes that reach the old generation decide the cost of garbage collection, and do not depend on the speed of the machine (decision 156).
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2, type OutgoingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Consistency, View } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { adminName, createCertificates, tlsOf } from '../bench/production.ts';
import { environmentsMethod, withLength } from '../bench/requests.ts';
import { describeWhere, linuxMissing } from '../support/capability.ts';
import { LocalCluster } from '../support/cluster.ts';

const inFlight = 32;
const secrets = Object.fromEntries(
  Array.from({ length: 50 }, (_, at) => [`NAME_${at}`, { value: 'x'.repeat(64), secret: true }]),
);

describeWhere('the API thread of a member', linuxMissing, () => {
  const directory = mkdtempSync(join(tmpdir(), 'env-cli-promoted-'));
  const sessions: ClientHttp2Session[] = [];
  let cluster: LocalCluster;
  let client: Client;
  let grpc: ClientHttp2Session;
  let http: ClientHttp2Session;

  beforeAll(async () => {
    const { certs, ca } = await createCertificates(directory);
    const httpAddress = `127.0.0.1:${(await freePorts(1))[0]}`;
    cluster = await LocalCluster.start({
      memberCount: 1,
      // With a young generation of a fixed size, no call survives two collections.
      nodeFlags: () => ['--min-semi-space-size=32', `--import=${resolve('test/support/promoted-bytes-preload.ts')}`],
      flags: [
        `--tls-ca=${certs}/ca.pem`,
        `--tls-cert=${certs}/member-1.pem`,
        `--tls-key=${certs}/member-1-key.pem`,
        `--http-listen=${httpAddress}`,
      ],
    });
    const tls = tlsOf(certs, adminName);
    client = await connect(cluster.addresses, { tls, timeoutMs: 60_000 });
    await client.environments.set('secrets', secrets, { createIfAbsent: true });
    const [cert, key] = [tls.certFile, tls.keyFile].map((path) => readFileSync(path!));
    sessions.push(...[cluster.addresses, httpAddress].map((address) => connectHttp2(`https://${address}`, { ca, cert, key })));
    [grpc, http] = sessions as [ClientHttp2Session, ClientHttp2Session];
    // The HTTP listener closes a connection that has had no request.
    await readOverHttp();
  });

  afterAll(async () => {
    for (const session of sessions) session.destroy();
    await client?.close();
    await cluster?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  async function takePromotedBytes(): Promise<number> {
    const member = cluster.member(1);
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
