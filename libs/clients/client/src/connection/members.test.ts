import { type BatchGetRequest, Consistency } from '@env-cli/wire';
import { until } from '@env-cli/support/testing';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { constants, createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, connect as connectTo, createServer, type Socket } from 'node:net';

import { afterEach, describe, expect, test } from '@jest/globals';

import { boundsFrom } from '../calls/bounds.ts';
import { connect, type Client, type ClientOptions } from '../client.ts';
import type { EnvCliError } from '../errors/error.ts';
import { Members, responsesBeforeMove } from './members.ts';
import { refusal, FakeMember, ScriptedRefusal, FakeClusterState, type FakeMemberScript } from '../testing/fake-member.ts';

const quick: ClientOptions = { backoff: { initialMs: 1, maxMs: 5 } };
/** An address without a listener, because port 1 needs more rights than a test has. */
const unusedAddress = '127.0.0.1:1';
const ended: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ended.splice(0).toReversed()) await end();
});

async function member(state: FakeClusterState, script: FakeMemberScript = {}, address?: string): Promise<FakeMember> {
  const started = await FakeMember.start(state, script, address);
  ended.push(() => started.stop());
  return started;
}

/** An address for a member that starts later. Its port is below the ephemeral ones, so that no client socket takes it meanwhile. */
function freeAddress(): Promise<string> {
  return until(async () => {
    const port = randomInt(5000, 7000);
    const server = createServer().listen(port, '127.0.0.1');
    const isFree = await once(server, 'listening').catch(() => null);
    await new Promise((resolve) => server.close(resolve));
    return isFree && `127.0.0.1:${port}`;
  });
}

async function clientOf(addresses: readonly string[], options: ClientOptions = {}): Promise<Client> {
  const client = await connect(addresses, { ...quick, ...options });
  ended.push(() => client.close());
  return client;
}

/** Returns an address that accepts connections and never responds. */
async function swallower(connected: (count: number) => void = () => undefined): Promise<string> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    connected(sockets.size);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  ended.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function stateWith(name: string): FakeClusterState {
  const state = new FakeClusterState();
  state.environments.set(name, new Map());
  return state;
}

const failure = (promise: Promise<unknown>): Promise<EnvCliError> =>
  promise.then(
    () => Promise.reject(new Error('it was answered')),
    (error: EnvCliError) => error,
  );

describe('a client connects to a member that responds', () => {
  test('the client skips addresses that refuse connections', async () => {
    const fake = await member(stateWith('a'));
    const client = await clientOf([unusedAddress, fake.address]);
    await client.environments.get('a');
    expect(fake.messages.length).toBe(1);
  });

  test('the client does not wait for each address that drops packets', async () => {
    const silent = await Promise.all([swallower(), swallower()]);
    const fake = await member(stateWith('a'));
    const client = await clientOf([...silent, fake.address], { connectTimeoutMs: 3000 });
    await client.environments.get('a');
    expect(fake.messages.length).toBe(1);
  });

  test('if no member can be reached, the error states the cause for each address', async () => {
    const error = await failure(connect([unusedAddress, '127.0.0.1:2'], { ...quick, connectTimeoutMs: 300 }));
    expect(error).toMatchObject({ reason: 'UNREACHABLE', code: 'UNAVAILABLE', outcomeUnknown: false });
    expect(error.message).toBe('cannot connect to any member: 127.0.0.1:1: connection refused; 127.0.0.1:2: connection refused');
    expect(error.failedConnections).toEqual(
      [unusedAddress, '127.0.0.1:2'].map((address) => ({ address, problem: 'other', message: `${address}: connection refused` })),
    );
  });

  test('a lazy client connects with the first call, and calls wait within the connect timeout', async () => {
    const address = await freeAddress();
    const client = await clientOf([address], { lazy: true });
    const read = client.environments.get('a');
    const error = await failure((await clientOf([address], { lazy: true, connectTimeoutMs: 50 })).environments.get('a'));
    expect(error.reason).toBe('UNREACHABLE');
    await member(stateWith('a'), {}, address);
    expect((await read).environment.name).toBe('a');
  });

  test.each(['http://localhost:7371', 'a b', 'host:0', 'host:99999', 'host:12x', '', ' , ', '::1'])(
    'the client rejects the invalid address %p',
    async (address) => {
      expect((await failure(connect(address))).reason).toBe('INVALID_FIELD');
    },
  );
});

test('a client that closes while it connects tries no other address', async () => {
  const dialed = Promise.withResolvers<number>();
  let others = 0;
  const first = await swallower(dialed.resolve);
  const second = await swallower((count) => (others = count));
  const members = new Members([first, second], {
    attemptMs: 60_000,
    staggerMs: 60_000,
    connectTimeoutMs: 60_000,
    followLeader: true,
    tls: null,
    tokens: null,
    keepaliveIntervalMs: 2000,
    backoff: { initialMs: 1, maxMs: 5 },
    random: Math.random,
  });
  const connecting = failure(members.channel(boundsFrom(60_000, undefined)));
  await dialed.promise;
  members.close();
  expect(await connecting).toMatchObject({ reason: 'CLIENT_CLOSED' });
  // The server accepts connections in order, so an earlier one would have been counted.
  const [host, port] = second.split(':');
  const socket = connectTo(Number(port), host);
  await once(socket, 'connect');
  socket.end();
  await until(() => Promise.resolve(others > 0));
  expect(others).toBe(1);
});

describe('a member that has accepted a connection, but is busy', () => {
  const short = { attemptMs: 100, connectTimeoutMs: 30_000 };
  /** Resolves after several attempts of the other clients have ended. */
  const severalAttempts = async (): Promise<unknown> => failure(connect(await swallower(), { ...short, connectTimeoutMs: 500 }));

  test.each(['127.0.0.1', 'localhost'])('the client keeps its place in the queue of %s', async (host) => {
    const fake = await member(stateWith('a'));
    const waiting: Socket[] = [];
    const proxy = createServer({ pauseOnConnect: true }, (socket) => waiting.push(socket)).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    ended.push(() => proxy.close());
    const connecting = clientOf([`${host}:${(proxy.address() as AddressInfo).port}`, unusedAddress], short);
    await severalAttempts();
    await until(() => Promise.resolve(waiting.length > 0));

    const upstream = connectTo(Number(fake.address.split(':')[1]), '127.0.0.1');
    ended.push(() => [upstream, ...waiting].map((socket) => socket.destroy()));
    waiting[0]!.pipe(upstream).pipe(waiting[0]!);
    expect((await (await connecting).environments.get('a')).environment.name).toBe('a');
    expect(waiting).toHaveLength(1);
  });

  test('behind a load balancer, the client reaches a healthy member although its first connection hangs', async () => {
    const fake = await member(stateWith('a'));
    const sockets: Socket[] = [];
    const balancer = createServer({ pauseOnConnect: true }, (socket) => {
      if (sockets.push(socket) === 1) return;
      const upstream = connectTo(Number(fake.address.split(':')[1]), '127.0.0.1');
      sockets.push(upstream);
      socket.pipe(upstream).pipe(socket);
    }).listen(0, '127.0.0.1');
    await once(balancer, 'listening');
    ended.push(() => [balancer.close(), ...sockets.map((socket) => socket.destroy())]);
    const client = await clientOf([`127.0.0.1:${(balancer.address() as AddressInfo).port}`], short);
    expect((await client.environments.get('a')).environment.name).toBe('a');
  });

  test('an attempt that another address has overtaken does not connect again', async () => {
    let connections = 0;
    const slow = await swallower((count) => (connections = count));
    await clientOf([slow, (await member(stateWith('a'))).address]);
    await severalAttempts();
    expect(connections).toBe(1);
  });

  test('the client still tries the other addresses while it waits in a queue', async () => {
    const address = await freeAddress();
    const connecting = clientOf([await swallower(), address], short);
    await severalAttempts();
    await member(stateWith('a'), {}, address);
    expect((await (await connecting).environments.get('a')).environment.name).toBe('a');
  });
});

describe('a client that writes follows the leader', () => {
  test('a program that makes only a few calls opens no second connection', async () => {
    const state = stateWith('a');
    const follower = await member(state);
    let connections = 0;
    state.leaderAddress = await swallower((count) => (connections = count));
    const client = await clientOf([follower.address]);
    await client.environments.set('a', { X: '1' });
    for (let i = 1; i < responsesBeforeMove; i++) await client.environments.get('a');
    expect(connections).toBe(0);
    await client.environments.get('a');
    await until(() => Promise.resolve(connections === 1));
  });

  test('the client switches to the leader that a response names, and no call waits for that', async () => {
    const state = stateWith('a');
    const [follower, leader] = [await member(state), await member(state)];
    state.leaderAddress = leader.address;
    const client = await clientOf([follower.address]);
    await client.environments.set('a', { X: '1' });
    await until(async () => {
      await client.environments.get('a');
      return leader.messages.length > 0;
    });
    const before = follower.messages.length;
    await client.environments.get('a');
    expect(follower.messages.length).toBe(before);
  });

  test('a client that only reads returns to its given address, and uses the leader only if that address fails', async () => {
    const state = stateWith('a');
    const [reader, leader] = [await member(state), await member(state)];
    state.leaderAddress = leader.address;
    const client = await clientOf([reader.address], { attemptMs: 60_000 });
    await client.environments.get('a');
    reader.cut();
    await client.environments.get('a');
    expect(leader.messages.length).toBe(0);
    reader.stop();
    await client.environments.get('a');
    expect(leader.messages.length).toBe(1);
  });

  test('when the leader fails, the client returns to the configured addresses', async () => {
    const state = stateWith('a');
    const [follower, leader] = [await member(state), await member(state)];
    state.leaderAddress = leader.address;
    const client = await clientOf([follower.address]);
    await client.environments.set('a', { X: '1' });
    await until(async () => {
      await client.environments.get('a');
      return leader.messages.length > 0;
    });
    state.leaderAddress = '';
    leader.stop();
    const before = follower.messages.length;
    await client.environments.set('a', { X: '1' }, { reason: 'w' });
    expect(follower.messages.length).toBeGreaterThan(before);
    expect(state.executed.get('w')).toBe(1);
  });

  test('the client stays if the leader cannot be reached, or if followLeader is false', async () => {
    const state = stateWith('a');
    const follower = await member(state);
    state.leaderAddress = unusedAddress;
    const client = await clientOf([follower.address]);
    for (let i = 0; i < responsesBeforeMove + 5; i++) await client.environments.set('a', { X: String(i) });
    expect(follower.pipelinesOpened).toBe(1);

    const leader = await member(state);
    state.leaderAddress = leader.address;
    const homely = await clientOf([follower.address], { followLeader: false });
    for (let i = 0; i < responsesBeforeMove + 5; i++) await homely.environments.set('a', { X: String(i) });
    expect(leader.messages.length).toBe(0);
  });
});

function namingLeader(state: FakeClusterState, onAsked?: () => unknown): FakeMemberScript {
  const respond = (): object => {
    onAsked?.();
    return { header: state.header() };
  };
  return { unary: { 'Environments.BatchGet': respond } };
}

describe('many clients with the same addresses', () => {
  /** With this many clients, the chance that one of three members gets none is below 1 in 10^10. */
  const clientCount = 64;

  async function start(options: ClientOptions) {
    const state = stateWith('a');
    const [leader, ...listed] = await Promise.all(Array.from({ length: 4 }, () => member(state, namingLeader(state))));
    state.leaderAddress = leader!.address;
    const addresses = listed.map(({ address }) => address);
    // A slow machine must not make a client try its second address.
    const connectOne = () => clientOf(addresses, { attemptMs: 30_000, ...options });
    const clients = await Promise.all(Array.from({ length: clientCount }, connectOne));
    const readAll = () => Promise.all(clients.map((client) => client.environments.get('a')));
    return { leader: leader!, readAll, used: () => listed.map(({ messages }) => messages.length > 0) };
  }

  test('clients that only read begin at the first address, and then spread over all addresses instead of moving to the leader', async () => {
    const { leader, readAll, used } = await start({});
    for (let i = 0; i < responsesBeforeMove; i++) await readAll();
    expect(used()).toEqual([true, false, false]);
    await until(async () => (await readAll()) && used().every(Boolean));
    expect(leader.messages).toEqual([]);
  });

  test('clients that only read do not move to a member that names another leader, as one from before a restore does', async () => {
    const [state, earlier] = [stateWith('a'), stateWith('a')];
    let questions = 0;
    const [present, stale] = [
      await member(state),
      await member(
        earlier,
        namingLeader(earlier, () => questions++),
      ),
    ];
    [state.leaderAddress, earlier.leaderAddress] = [present.address, stale.address];
    const connectOne = () => clientOf([present.address, stale.address], { attemptMs: 30_000 });
    const clients = await Promise.all(Array.from({ length: clientCount }, connectOne));
    const readAll = () => Promise.all(clients.map((client) => client.environments.get('a')));
    await until(async () => (await readAll()) && questions > 0);
    for (let i = 0; i < responsesBeforeMove; i++) await readAll();
    expect(stale.messages).toEqual([]);
  });

  test('clients that only read do not move to a member that is still catching up, because it could return older values', async () => {
    const state = stateWith('a');
    let questions = 0;
    const respond = (request: unknown): object => {
      questions++;
      if ((request as BatchGetRequest).options?.consistency === Consistency.EVENTUAL) return { header: state.header() };
      throw new ScriptedRefusal(refusal('DEADLINE_EXCEEDED'));
    };
    const [present, behind] = [await member(state), await member(state, { unary: { 'Environments.BatchGet': respond } })];
    state.leaderAddress = present.address;
    const connectOne = () => clientOf([present.address, behind.address], { attemptMs: 30_000 });
    const clients = await Promise.all(Array.from({ length: clientCount }, connectOne));
    const readAll = () => Promise.all(clients.map((client) => client.environments.get('a')));
    await until(async () => (await readAll()) && questions > 0);
    for (let i = 0; i < responsesBeforeMove; i++) await readAll();
    expect(behind.messages).toEqual([]);
  });

  test('clients with randomStart spread their first calls over all addresses', async () => {
    const { readAll, used } = await start({ randomStart: true });
    await readAll();
    expect(used()).toEqual([true, true, true]);
  });
});

describe('a unary call', () => {
  const page = { environments: [{ name: 'a' }], nextPageToken: '', listRevision: 3n };

  test('a read is repeated after a broken connection, and after an error that guarantees no execution', async () => {
    let attempts = 0;
    const fake = await member(new FakeClusterState(), {
      unary: {
        'Environments.List': (_request: unknown, self: FakeMember) => {
          attempts++;
          if (attempts === 1) self.cut();
          if (attempts === 2) throw new ScriptedRefusal(refusal('NO_LEADER'));
          return page;
        },
      },
    });
    const client = await clientOf([fake.address]);
    for await (const { name } of client.environments.list()) expect(name).toBe('a');
    expect(attempts).toBe(3);
  });

  test('the creation of a mirror is repeated if the member refused its stream, as it does after GOAWAY', async () => {
    let attempts = 0;
    const server = createHttp2Server().listen(0, '127.0.0.1');
    server.on('stream', (stream: ServerHttp2Stream) => {
      stream.on('error', () => undefined);
      if (++attempts === 1) stream.close(constants.NGHTTP2_REFUSED_STREAM);
      else stream.respond({ 'content-type': 'application/grpc', 'grpc-status': 12 }, { endStream: true });
    });
    await once(server, 'listening');
    ended.push(() => server.close());
    const client = await clientOf([`127.0.0.1:${(server.address() as AddressInfo).port}`]);
    const target = { provider: 'file', directory: '/tmp/x', format: 'json' } as const;
    expect((await failure(client.mirrors.create({ name: 'm', target }))).code).toBe('UNIMPLEMENTED');
    expect(attempts).toBe(2);
  });

  test('the creation of a mirror is not repeated if it may have been executed', async () => {
    let attempts = 0;
    const fake = await member(new FakeClusterState(), {
      unary: {
        'Mirrors.Create': (_request: unknown, self: FakeMember) => {
          attempts++;
          if (attempts === 1) throw new ScriptedRefusal(refusal('NO_LEADER'));
          self.cut();
          return {};
        },
      },
    });
    const client = await clientOf([fake.address]);
    const target = { provider: 'file', directory: '/tmp/x', format: 'json' } as const;
    expect(await failure(client.mirrors.create({ name: 'm', target }))).toMatchObject({
      reason: 'OUTCOME_UNKNOWN',
      outcomeUnknown: true,
    });
    expect(attempts).toBe(2);
  });

  test('a call ends at its deadline, or when its signal is aborted', async () => {
    const fake = await member(new FakeClusterState(), {
      unary: { 'Cluster.Members': () => new Promise<object>(() => undefined) },
    });
    const client = await clientOf([fake.address]);
    expect((await failure(client.cluster.members({ timeoutMs: 30 }))).reason).toBe('DEADLINE_EXCEEDED');
    const abort = new AbortController();
    const given = failure(client.cluster.members({ signal: abort.signal }));
    abort.abort();
    expect((await given).reason).toBe('CANCELLED');
    const compact = failure(client.cluster.compact(-1));
    expect((await compact).reason).toBe('INVALID_FIELD');
  });
});

test.each([
  [3, 0],
  [4, 1],
])(
  'after %d refusals with NO_LEADER, a client of a stretched cluster has sent %d calls to the next member',
  async (refusals, moved) => {
    const state = stateWith('a');
    const near = await member(state, {
      pipeline: (stream, request, self) => {
        if (self.messages.length > refusals) return self.respondToAll(stream, request);
        const results = request.calls.map(({ id }) => ({ id, result: { case: 'error', value: refusal('NO_LEADER') } }));
        return void stream.write({ header: { stretched: true, leaderAddress: unusedAddress }, results });
      },
    });
    const far = await member(state);
    await (await clientOf([near.address, far.address])).environments.get('a');
    expect(far.messages).toHaveLength(moved);
  },
);
