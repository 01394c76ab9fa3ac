import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAuthority, type Credential, issue } from '@env-cli/certificates';
import { type Destination, memberFailed, type Received, RegionError, type RegionHandler } from '@env-cli/federation';
import { until } from '@env-cli/support/testing';
import { afterEach, expect, jest, test } from '@jest/globals';
import { makeLog } from '../../base/observability/log.ts';
import { readOptions } from '../../base/options/read.ts';
import { Services } from '../../base/services.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { regionTransportService } from './region-transport.ts';
import { callsMax, callWindowBytes } from './session.ts';

const [authority, foreign] = [await createAuthority(), await createAuthority()];
const cleanups: (() => unknown)[] = [];
const megabyte = 'a'.repeat(2 ** 20);

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

interface Setup {
  readonly signer?: Credential;
  readonly trusted?: readonly Credential[];
  readonly flags?: readonly string[];
  readonly checkMs?: number;
  readonly handlers?: Readonly<Record<string, RegionHandler>>;
}

async function* echo(request: Received): AsyncGenerator {
  yield request;
}

async function* endless(_request: Received, signal: AbortSignal): AsyncGenerator {
  const aborted = once(signal, 'abort');
  yield 'first';
  await aborted;
  throw new RegionError('unreached', 'ended');
}

async function start(
  name: string,
  { signer = authority, trusted = [signer], flags = [], checkMs, handlers = { endless } }: Setup = {},
) {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-transport-'));
  const services = new Services();
  cleanups.push(
    () => rmSync(folder, { recursive: true }),
    () => services.stop(),
  );
  const write = (file: string, pem: string): void => writeFileSync(join(folder, file), pem, { mode: 0o600 });
  const renew = async (jurisdictions: readonly string[]): Promise<void> => {
    const { certificate, key } = await issue(signer, { region: name, jurisdictions }, 1);
    write('cert', certificate);
    write('key', key);
  };
  await renew([name]);
  write('ca', trusted.map(({ certificate }) => certificate).join(''));
  const port = (await freePorts(1))[0]!;
  const files = ['ca', 'cert', 'key'].map((file) => `--region-${file}=${join(folder, file)}`);
  const args = [`--region=${name}`, `--region-listen=127.0.0.1:${port}`, ...files].filter(
    (arg) => !flags.some((flag) => flag.split('=')[0] === arg.split('=')[0]),
  );
  const { values } = readOptions({ args: [...args, ...flags], env: {}, readFile: () => '' });
  const lines: string[] = [];
  const served: string[] = [];
  const log = makeLog({ level: 'info', format: 'json', memberId: 1, write: (line) => void lines.push(line) });
  const transport = (await services.start(regionTransportService(values, log, checkMs)))!;
  const router = (method: string): RegionHandler => {
    served.push(method);
    return handlers[method] ?? echo;
  };
  const close = await services.start({ start: () => transport.listen(router), stop: (stop) => stop() });
  const open = (
    to: Destination,
    method: string,
    signal = new AbortController().signal,
    request: unknown = {},
  ): AsyncIterator<Received> => transport.call(to, method, request, signal)[Symbol.asyncIterator]();
  const ask = async (to: Destination, method = 'echo', request: unknown = {}): Promise<Received | null> => {
    for await (const response of transport.call(to, method, request, new AbortController().signal)) return response;
    return null;
  };
  return { name, addresses: [`localhost:${port}`], stay: [], port, lines, served, open, ask, write, renew, close };
}

test('both sides of a call learn the name and jurisdictions in the other certificate', async () => {
  const [eu, us] = [await start('eu'), await start('us')];
  expect(await eu.ask(us, 'echo', 'hello')).toEqual({
    peer: { name: 'us', jurisdictions: ['us'] },
    body: { peer: { name: 'eu', jurisdictions: ['eu'] }, body: 'hello' },
  });
  const large = megabyte.repeat(9);
  expect(((await eu.ask(us, 'echo', large))!.body as Received).body === large).toBe(true);
});

test.each<[string, Setup, Partial<Destination>, RegExp]>([
  ['the receiver has another CA', { signer: foreign }, {}, /certificate of the region us .* not signed by a trusted CA/],
  [
    'the caller has another CA',
    { signer: foreign, trusted: [foreign, authority] },
    {},
    /rejects the certificate of this region: it was not signed by a trusted CA/,
  ],
  ['the receiver has another name', {}, { name: 'ap' }, /belongs to the region us, not to ap/],
  ['the receiver has another jurisdiction', {}, { stay: ['eu'] }, /does not have the jurisdiction eu/],
])('no request is served if %s', async (_why, setup, to, message) => {
  const [eu, us] = [await start('eu', setup), await start('us')];
  await expect(eu.ask({ ...us, ...to })).rejects.toMatchObject({ code: 'certificate', message: expect.stringMatching(message) });
  expect(us.served).toEqual([]);
});

test.each<[string, Setup, RegExp]>([
  ['the certificate of another region', { flags: ['--region=us'] }, /belongs to the region eu, but distributed.region is us/],
  ['a certificate of another CA', { trusted: [foreign] }, /other regions would reject/],
  ['a region but no key', { flags: ['--region-key='] }, /region_key_file is not set/],
  ['a certificate but no region', { flags: ['--region='] }, /no effect without distributed.region/],
])('a member does not start with %s', async (_why, setup, message) => {
  await expect(start('eu', setup)).rejects.toMatchObject({ name: 'StartRefused', message: expect.stringMatching(message) });
});

function unavailable(): never {
  throw new RegionError('unavailable', 'no leader');
}

test('a call skips an address without a listener, and the next call avoids a member that failed', async () => {
  const members = [await start('us'), await start('us', { handlers: { echo: unavailable } }), await start('us')] as const;
  await members[0].close();
  const eu = await start('eu', { flags: [`--regions=${members.map(({ addresses }) => `us=${addresses[0]}`).join()}`] });
  await expect(eu.ask(members[0])).rejects.toMatchObject({ code: 'unavailable', message: 'no leader' });
  await eu.ask(members[0]);
  expect(members.map(({ served }) => served.length)).toEqual([0, 1, 1]);
});

test('behind one address, calls leave a member that failed, and its running calls finish', async () => {
  const released = Promise.withResolvers<string>();
  async function* slow(): AsyncGenerator {
    yield 'first';
    yield await released.promise;
  }
  const [eu, first, second] = [await start('eu'), await start('us', { handlers: { endless, slow } }), await start('us')];
  const ports = [first.port];
  const balancer = createServer((socket) => {
    const onward = connect(ports.shift() ?? second.port, '127.0.0.1');
    for (const each of [socket, onward]) cleanups.push(() => each.destroy());
    socket
      .on('error', () => undefined)
      .pipe(onward)
      .on('error', () => undefined)
      .pipe(socket);
  });
  await once(balancer.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => balancer.close());
  const to = { ...first, addresses: [`127.0.0.1:${(balancer.address() as AddressInfo).port}`] };
  const running = eu.open(to, 'slow');
  await running.next();
  while (second.served.length === 0) {
    const call = new AbortController();
    const responses = eu.open(to, 'endless', call.signal);
    await responses.next();
    call.abort(memberFailed);
    await expect(responses.next()).rejects.toMatchObject({ code: 'unreached' });
  }
  released.resolve('last');
  expect((await running.next()).value).toMatchObject({ body: 'last' });
});

test('a feed that is not read stops at its window, delays no other call, and ends with its caller', async () => {
  const ended = Promise.withResolvers<void>();
  let sentBytes = 0;
  async function* feed(): AsyncGenerator {
    try {
      for (; ; sentBytes += megabyte.length) yield megabyte;
    } finally {
      ended.resolve();
    }
  }
  const [eu, us] = [await start('eu'), await start('us', { handlers: { feed } })];
  const caller = new AbortController();
  await eu.open(us, 'feed', caller.signal).next();
  for (let count = 0; count < 200; count++) await eu.ask(us);
  expect(sentBytes).toBeLessThan(2 * callWindowBytes);
  caller.abort();
  await ended.promise;
});

test('a connection refuses calls above its limit, and survives the cancellation of all others', async () => {
  const [eu, us] = [await start('eu'), await start('us')];
  const calls = Array.from({ length: callsMax }, () => eu.open(us, 'endless'));
  await Promise.all(calls.map((call) => call.next()));
  await expect(eu.ask(us)).rejects.toThrow(`${callsMax} calls wait`);
  await Promise.all(calls.slice(1).map((call) => call.return!()));
  await eu.ask(us);
  await Promise.all([us.close(), expect(calls[0]!.next()).rejects.toThrow(/^ended$/)]);
});

/** Without `noDelay`, TCP can hold the response to a ping for 40 ms. A fake clock passes many checks in that time. */
async function proxyTo(port: number) {
  const sockets: Socket[] = [];
  const proxy = createServer({ allowHalfOpen: true, noDelay: true }, (inward) => {
    const outward = connect({ port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
    for (const socket of [inward, outward]) sockets.push(socket.on('error', () => undefined));
    inward.pipe(outward).pipe(inward);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(
    () => proxy.close(),
    () => sockets.forEach((socket) => socket.destroy()),
  );
  return {
    address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    sockets,
    silence: () => sockets.forEach((socket) => socket.unpipe()),
  };
}

test.each([
  ['a feed leaves a silent member after one check', 'feed', false, 5],
  ['a call that can be repeated leaves a silent member after one check', 'endless', true, 5],
  ['another running call leaves a silent member only after four checks', 'endless', false, 20],
])('%s', async (_rule, method, isRepeatable, quarterCount) => {
  jest.useFakeTimers({
    doNotFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'clearImmediate', 'nextTick', 'queueMicrotask', 'Date'],
  });
  cleanups.push(() => jest.useRealTimers());
  const quarterMs = 10_000;
  const member = { handlers: { feed: endless, endless }, checkMs: 1_000 * quarterMs };
  const [eu, first, second] = [
    await start('eu', { checkMs: 4 * quarterMs }),
    await start('us', member),
    await start('us', member),
  ];
  const proxy = await proxyTo(first.port);
  const to = { ...first, addresses: [proxy.address, ...second.addresses], isRepeatable };
  const call = eu.open(to, method);
  await call.next();
  // A new connection is exempt for four checks.
  for (let count = 0; count < 16; count++) {
    jest.advanceTimersByTime(quarterMs);
    await eu.ask(to, method);
  }
  proxy.silence();
  const failures: unknown[] = [];
  call.next().catch((error: unknown) => failures.push(error));
  let quarters = 0;
  for (; failures.length === 0; quarters++) {
    jest.advanceTimersByTime(quarterMs);
    // A failure needs fewer turns of the event loop than these round trips.
    for (let count = 0; count < 3; count++) await first.ask(eu);
  }
  await eu.open(to, method).next();
  expect([quarters, String(failures[0]), second.served]).toEqual([quarterCount, expect.stringContaining('was lost'), [method]]);
});

test('confirmations of strong reads move to their own connection, where a delayed call does not hold them up', async () => {
  jest.useFakeTimers({
    doNotFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'clearImmediate', 'nextTick', 'queueMicrotask', 'Date'],
  });
  cleanups.push(() => jest.useRealTimers());
  const quarterMs = 10_000;
  const [eu, us] = [await start('eu', { checkMs: 4 * quarterMs }), await start('us', { checkMs: 1_000 * quarterMs })];
  const proxy = await proxyTo(us.port);
  const to = { ...us, addresses: [proxy.address] };
  for (let quarters = 0; quarters < 32; quarters++) {
    for (const method of ['confirm', 'echo', 'echo']) await eu.ask(to, method);
    jest.advanceTimersByTime(quarterMs);
  }
  // An unused connection ends after an hour. No confirmation may have to wait for a new one.
  for (let quarters = 0; quarters < 380; quarters++) {
    for (const method of ['confirm', 'confirm']) await eu.ask(to, method);
    jest.advanceTimersByTime(quarterMs);
  }
  expect(proxy.sockets).toHaveLength(4);
  proxy.sockets[0]!.unpipe();
  expect((await eu.ask(to, 'confirm'))?.peer.name).toBe('us');
});

test('a call tries the next address while a silent one is still connecting, and later calls stay there', async () => {
  const [eu, us] = [await start('eu', { checkMs: 400 }), await start('us')];
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket.on('error', () => undefined).resume()));
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => silent.close());
  const to = { ...us, addresses: [`127.0.0.1:${(silent.address() as AddressInfo).port}`, ...us.addresses] };
  await eu.ask(to);
  await eu.ask(to, 'feed');
  expect(sockets.map(({ readable }) => readable)).toEqual([true]);
});

test('a call that ends with an unexpected error names its kind, but not its message', async () => {
  const [eu, us] = [await start('eu'), await start('us')];
  const call = eu.open(us, 'endless');
  await call.next();
  await expect(call.throw!(new RangeError('a value'))).rejects.toThrow(/was lost \(RangeError\)$/);
});

test('both sides end a call whose connection has become silent', async () => {
  const signals: AbortSignal[] = [];
  const noted: RegionHandler = (request, signal) => endless(request, (signals[0] = signal));
  const [eu, us] = [await start('eu', { checkMs: 100 }), await start('us', { checkMs: 100, handlers: { noted } })];
  const proxy = await proxyTo(us.port);
  const call = eu.open({ ...us, addresses: [proxy.address] }, 'noted');
  await call.next();
  proxy.silence();
  await Promise.all([once(signals[0]!, 'abort'), expect(call.next()).rejects.toThrow('was lost')]);
});

test('a renewed certificate replaces the open connections, and a damaged one is ignored', async () => {
  const [eu, us] = [await start('eu'), await start('us', { checkMs: 100 })];
  const call = eu.open(us, 'endless');
  await call.next();
  await us.renew(['ca']);
  await expect(call.next()).rejects.toMatchObject({ code: 'unreached' });
  us.write('cert', 'damaged');
  await until(() => us.lines.join().includes('continues with the previous certificate'));
  expect((await eu.ask(us))?.peer.jurisdictions).toEqual(['ca']);
});

test('a stop ends streams, and lets a running call finish', async () => {
  const [began, released] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  async function* slow(): AsyncGenerator {
    began.resolve();
    yield await released.promise;
  }
  const [eu, us] = [await start('eu'), await start('us', { handlers: { slow, endless } })];
  const stream = eu.open(us, 'endless');
  const response = eu.ask(us, 'slow');
  await Promise.all([stream.next(), began.promise]);
  const closed = us.close();
  await expect(stream.next()).rejects.toThrow('ended');
  released.resolve('done');
  expect((await response)?.body).toBe('done');
  await closed;
});

test('a member survives calls that are cancelled at the moment of their first response', async () => {
  let call = new AbortController();
  async function* late({ body: turns }: Received, signal: AbortSignal): AsyncGenerator {
    call.abort();
    for (let turn = 0; turn < Number(turns); turn++) await new Promise(setImmediate);
    yield 'first';
    if (!signal.aborted) await once(signal, 'abort');
  }
  const [eu, us] = [await start('eu'), await start('us', { handlers: { late } })];
  for (let count = 0; count < 40; count++) {
    call = new AbortController();
    await eu
      .open(us, 'late', call.signal, count % 4)
      .next()
      .catch(() => undefined);
  }
  expect(await eu.ask(us)).not.toBeNull();
});
