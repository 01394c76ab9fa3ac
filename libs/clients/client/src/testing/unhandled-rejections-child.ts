/**
 * Causes every kind of failure, and handles only the promises that the client returned. Run with `--unhandled-rejections=strict`,
 * so that any other rejection ends the process. The argument `control` causes such a rejection.
 */
import { connect, type Client } from '../client.ts';
import { FakeMember, FakeClusterState, type FakeMemberScript } from './fake-member.ts';

const quick = { lazy: true, connectTimeoutMs: 50, timeoutMs: 100, backoff: { initialMs: 1, maxMs: 5 } };
/** Runs of each failure, to find races. */
const rounds = 10;

/** Starts one call of each kind. */
function startAllCalls(client: Client, signal: AbortSignal): Promise<unknown>[] {
  const { environments, mirrors, cluster } = client;
  const watch = environments.watch({ signal });
  // A program does not have to wait for `started` or `ready`.
  void watch.started;
  const live = client.live('a', { signal, timeoutMs: 80 });
  void live.ready;
  return [
    ...Array.from({ length: 50 }, () => environments.get('a', { signal })),
    ...Array.from({ length: 50 }, (_, i) => environments.set('a', { X: String(i) }, { signal })),
    environments.batchGet(['a', 'b'], { signal }),
    environments.list({ signal }).pages().next(),
    environments.history('a', { signal }).pages().next(),
    environments.diff('a', { signal }),
    mirrors.list({ signal }),
    mirrors.wait({ signal, timeoutMs: 50 }),
    cluster.status({ signal }),
    cluster.status({ signal, address: '127.0.0.1:1' }),
    watch.next(),
    live[Symbol.asyncIterator]().next(),
    client.ready(),
  ];
}

/** Waits for turns of the event loop, so that the calls are in progress. */
const eventLoopTurns = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
};

/** Never responds. */
const mute: FakeMemberScript = { pipeline: () => undefined, unary: { 'Sessions.Open': () => new Promise(() => undefined) } };

type CauseFailure = (at: { readonly member: FakeMember; readonly client: Client; readonly abort: AbortController }) => unknown;

const failures: Readonly<Record<string, CauseFailure>> = {
  'the connection is lost': ({ member }) => member.cut(),
  'the member dies': ({ member }) => member.stop(),
  'the member says nothing any more': ({ member }) => member.freeze(),
  'all is given up': ({ abort }) => abort.abort(),
  'the client is closed': ({ client }) => client.close(),
  'the connection is lost and the client is closed': ({ member, client }) => {
    member.cut();
    return client.close();
  },
  'the client is closed and then all is given up': ({ client, abort }) => {
    void client.close();
    abort.abort();
  },
};

const isControl = process.argv[2] === 'control';
for (const [name, causeFailure] of isControl ? [] : Object.entries(failures)) {
  for (let round = 0; round < rounds; round++) {
    const state = new FakeClusterState();
    state.environments.set('a', new Map());
    const member = await FakeMember.start(state, round % 2 === 0 ? mute : {});
    const client = await connect(member.address, quick);
    const abort = new AbortController();
    const calls = startAllCalls(client, abort.signal);
    const settled = Promise.allSettled(calls);
    // The failure happens before the first message in some runs, and between responses in others.
    await eventLoopTurns(round * 3);
    await causeFailure({ member, client, abort });
    await Promise.race([settled, eventLoopTurns(1000)]);
    await client.close();
    const results = await settled;
    const unexpected = results.filter((each) => each.status === 'rejected' && each.reason?.name !== 'EnvCliError');
    if (unexpected.length > 0)
      throw new Error(`${name}: ${unexpected.map((each) => String((each as PromiseRejectedResult).reason)).join('; ')}`);
    member.stop();
  }
  process.stdout.write(`${name}\n`);
}
if (isControl) void Promise.reject(new Error('an unhandled rejection'));
await eventLoopTurns(10);
