import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { createConnection } from 'node:net';
import { gzipSync } from 'node:zlib';

import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { GetRequestSchema, GetResponseSchema, WriteRequestSchema, WriteResponseSchema } from '@env-cli/wire';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { atEnd } from '../../kit/lifetime.ts';

const { addresses, processes } = await useCluster({ members: 1 });
const session = connect(`http://${addresses}`);
atEnd(() => session.destroy());
await once(session, 'remoteSettings');

beforeAll(() => call({ path: write, parts: [framed(toBinary(WriteRequestSchema, created))] }));

const get = '/envcli.v1.Environments/Get';
const write = '/envcli.v1.Environments/Write';
const created = create(WriteRequestSchema, {
  operations: [{ environment: 'web', action: { case: 'create', value: {} } }],
});

function framed(message: Uint8Array, flag = 0): Buffer {
  const prefix = Buffer.alloc(5);
  prefix[0] = flag;
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

const requestFor = (name: string): Buffer => framed(toBinary(GetRequestSchema, create(GetRequestSchema, { name })));

const callHeaders = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' } as const;

/** Frames of HTTP/2 (RFC 9113, section 6). */
const frameTypes = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6 } as const;
const endOfHeaders = 4;

function frame(type: number, stream: number, payload: Uint8Array = new Uint8Array(), flags = 0): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUIntBE((type << 8) | flags, 3, 2);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

/** The headers of a call, each as a literal that is not indexed (RFC 7541, section 6.2.2). */
const headerBlock = Buffer.concat(
  Object.entries({ ':path': get, ':scheme': 'http', ':authority': 'localhost', ...callHeaders }).flatMap((entry) => [
    Buffer.of(0),
    ...entry.flatMap((text) => [Buffer.of(text.length), Buffer.from(text)]),
  ]),
);

interface Sent {
  readonly path?: string;
  /** The DATA frames. */
  readonly parts: readonly Uint8Array[];
  readonly headers?: Readonly<Record<string, string>>;
}

interface Answer {
  readonly status: string;
  readonly headers: IncomingHttpHeaders;
  /** The environment in the response. */
  readonly environment: unknown;
  /** Whether a write changed anything. */
  readonly changed: boolean | undefined;
}

/** Sends a call frame by frame, like a client that this project did not write. */
async function call({ path = get, parts, headers }: Sent): Promise<Answer> {
  const stream = session.request({ ':path': path, ...callHeaders, ...headers });
  const found: IncomingHttpHeaders = {};
  const body: Buffer[] = [];
  stream.on('response', (received) => Object.assign(found, received));
  stream.on('trailers', (received) => Object.assign(found, received));
  stream.on('data', (part: Buffer) => body.push(part));
  const closed = once(stream, 'close');
  for (const part of parts) if (!stream.destroyed) await new Promise((sent) => stream.write(part, sent));
  stream.end();
  await closed;
  const { date: _date, ...rest } = found;
  const message = Buffer.concat(body).subarray(5);
  const { environment } = path === get ? fromBinary(GetResponseSchema, message) : {};
  const { changed } = path === write ? fromBinary(WriteResponseSchema, message) : {};
  return { status: String(found['grpc-status']), headers: rest, environment, changed };
}

const web = requestFor('web');
const unknownField = framed(Buffer.concat([web.subarray(5), Buffer.from([0xf8, 0x7f, 1])]));

const writeOf = (request: MessageInitShape<typeof WriteRequestSchema>): Sent => ({
  path: write,
  parts: [framed(toBinary(WriteRequestSchema, create(WriteRequestSchema, request)))],
});
const setting = (environment: string, value: string) => ({
  operations: [{ environment, action: { case: 'set' as const, value: { variables: [{ name: 'A', value }] } } }],
});

/** The counters of calls, by name and labels. */
async function callCounts(): Promise<ReadonlyMap<string, number>> {
  const { metricsHost, metricsPort } = processes.member(1);
  const text = await (await fetch(`http://${metricsHost}:${metricsPort}/metrics`)).text();
  const lines = text.matchAll(/^(env_cli_api_request(?:s_total|_duration_seconds_count)\S+) (\d+)$/gm);
  return new Map([...lines].map(([, series, count]) => [series!, Number(count)]));
}

/** Sends a call. `counted` contains the increase of each counter that changed. */
async function countedCall(sent: Sent): Promise<Answer & { readonly counted: Readonly<Record<string, number>> }> {
  const before = await callCounts();
  const answer = await call(sent);
  const increases = [...(await callCounts())].map(([series, count]) => [series, count - (before.get(series) ?? 0)] as const);
  return { ...answer, counted: Object.fromEntries(increases.filter(([, increase]) => increase > 0)) };
}

describe('members serve frequent methods without grpc-js, and clients see no difference', () => {
  test.each<readonly [string, string, Sent]>([
    ['a request', '0', { parts: [web] }],
    ['a request with a deadline', '0', { parts: [web], headers: { 'grpc-timeout': '20S' } }],
    ['a request in many parts', '0', { parts: [...web].map((byte) => Uint8Array.of(byte)) }],
    ['an environment that does not exist', '5', { parts: [requestFor('none')] }],
    ['a malformed request', '3', { parts: [framed(Uint8Array.of(0xff))] }],
    ['a request with an unknown field', '3', { parts: [unknownField] }],
    ['a request with an invalid deadline', '13', { parts: [web], headers: { 'grpc-timeout': 'soon' } }],
    ['a request above 4 MiB', '8', { parts: [framed(new Uint8Array(4 * 2 ** 20 + 1))] }],
    ['no request', '12', { parts: [] }],
    ['half a request', '12', { parts: [web.subarray(0, 7)] }],
    ['two requests', '12', { parts: [web, web] }],
    ['a forwarded call without a proof', '16', { parts: [web], headers: { 'env-cli-forwarded-by': '1' } }],
    ['a write that creates an existing environment', '6', writeOf(created)],
    ['a write to an environment that does not exist', '5', writeOf(setting('none', '1'))],
    ['a write without operations', '3', writeOf({})],
    ['a malformed write', '3', { path: write, parts: [framed(Uint8Array.of(0xff))] }],
    ['a write above 4 MiB', '8', writeOf(setting('web', 'x'.repeat(4 * 2 ** 20)))],
    ['a write without a request', '12', { path: write, parts: [] }],
    ['a forwarded write without a proof', '16', { ...writeOf(created), headers: { 'env-cli-forwarded-by': '1' } }],
  ])('%s', async (_what, status, sent) => {
    const direct = await countedCall(sent);
    // grpc-js serves calls with this header.
    const other = await countedCall({ ...sent, headers: { ...sent.headers, 'grpc-encoding': 'identity' } });
    expect(direct).toEqual(other);
    expect(direct.status).toBe(status);
  });

  test('a write is applied and counted once, with and without grpc-js', async () => {
    const direct = await countedCall(writeOf(setting('web', '1')));
    const other = await countedCall({ ...writeOf(setting('web', '2')), headers: { 'grpc-encoding': 'identity' } });
    expect(direct).toEqual(other);
    expect(direct).toMatchObject({ status: '0', changed: true });
    expect(direct.counted).toEqual({
      'env_cli_api_requests_total{method="Environments/Write",code="OK"}': 1,
      'env_cli_api_request_duration_seconds_count{method="Environments/Write",code="OK"}': 1,
    });
  });

  test.each([
    ['no request', []],
    ['half a request', [web.subarray(0, 7)]],
    ['a request', [web]],
  ])('a client can reset a call after %s', async (_what, parts) => {
    const { hostname, port } = new URL(`http://${addresses}`);
    const socket = createConnection(Number(port), hostname);
    /** Resolves after the member has received all frames. */
    const send = async (...frames: readonly Buffer[]): Promise<void> => {
      socket.write(Buffer.concat([...frames, frame(frameTypes.ping, 0, Buffer.from('received'))]));
      for (let received = ''; !received.includes('received');) received += String((await once(socket, 'data'))[0]);
    };
    // Node.js ends a stream before it resets it, so these are the frames of another client.
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    const data = parts.map((part) => frame(frameTypes.data, 1, part));
    await send(frame(frameTypes.settings, 0), frame(frameTypes.headers, 1, headerBlock, endOfHeaders), ...data);
    await send(frame(frameTypes.reset, 1, Buffer.alloc(4)));
    socket.destroy();
    expect(await call({ parts: [web] })).toMatchObject({ status: '0' });
    expect(processes.member(1).log).not.toContain('uncaught exception');
  });

  test.each([{}, { 'grpc-encoding': 'identity' }])(
    'a request whose deadline has passed, with the headers %j',
    async (headers) => {
      // Either the handler notices it first or the transport.
      expect(await call({ parts: [web], headers: { ...headers, 'grpc-timeout': '0m' } })).toMatchObject({ status: '4' });
    },
  );

  test('a compressed request', async () => {
    const compressed = framed(gzipSync(web.subarray(5)), 1);
    expect(await call({ parts: [compressed], headers: { 'grpc-encoding': 'gzip' } })).toMatchObject({ status: '0' });
  });
});
