import { spawnSync } from 'node:child_process';

import { afterEach, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { connect, type Client, type ClientOptions } from '../client.ts';
import type { EnvCliError } from '../errors/error.ts';
import { pipelineLimits } from './waiting-calls.ts';
import { sessionWindowMax } from './session.ts';
import {
  resultFor,
  refusal,
  ScriptedRefusal,
  serviceError,
  FakeMember,
  FakeClusterState,
  type FakeMemberScript,
} from '../testing/fake-member.ts';

const quick: ClientOptions = { backoff: { initialMs: 1, maxMs: 5 } };
const ended: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ended.splice(0).toReversed()) await end();
});

async function member(state: FakeClusterState, script: FakeMemberScript = {}): Promise<FakeMember> {
  const started = await FakeMember.start(state, script);
  ended.push(() => started.stop());
  return started;
}

async function clientOf(members: readonly FakeMember[], options: ClientOptions = {}): Promise<Client> {
  const client = await connect(
    members.map(({ address }) => address),
    { ...quick, ...options },
  );
  ended.push(() => client.close());
  return client;
}

const failure = (promise: Promise<unknown>): Promise<EnvCliError> =>
  promise.then(
    () => Promise.reject(new Error('it was answered')),
    (error: EnvCliError) => error,
  );

describe('calls of one event loop turn share messages', () => {
  test('10,000 reads need ten messages on one stream', async () => {
    const state = new FakeClusterState();
    state.environments.set('a', new Map([['X', '1']]));
    const fake = await member(state);
    const client = await clientOf([fake]);
    const responses = await Promise.all(Array.from({ length: 10_000 }, () => client.environments.get('a')));
    expect(responses[9999]?.environment.variables[0]).toMatchObject({ name: 'X', value: '1', secret: false });
    expect(fake.messages.length).toBe(Math.ceil(10_000 / pipelineLimits.messageCallsMax));
    expect(fake.pipelinesOpened).toBe(1);
  });

  test('10,000 writes are executed once each, and never exceed the window of the session', async () => {
    const state = new FakeClusterState();
    let unanswered = 0;
    let highest = 0;
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        unanswered += request.calls.length;
        highest = Math.max(highest, unanswered);
        setImmediate(() => {
          unanswered -= request.calls.length;
          self.respondToAll(stream, request);
        });
      },
    });
    const client = await clientOf([fake]);
    const writes = Array.from({ length: 10_000 }, (_, i) =>
      client.environments.set('a', { X: String(i) }, { reason: String(i) }),
    );
    const responses = await Promise.all(writes);
    expect(new Set(responses.map(({ revision }) => revision)).size).toBe(10_000);
    expect([...state.executed.values()].every((times) => times === 1)).toBe(true);
    expect(highest).toBeLessThanOrEqual(sessionWindowMax);
    expect(fake.messages.length).toBeLessThan(40);
    expect(fake.unaryCalls).toEqual(['Sessions.Open']);
  });

  test('10,000 reads and 10,000 writes need less than 4 KiB each while they wait, and nothing after that', () => {
    const flags = ['--conditions=@env-cli/source', '--expose-gc', '--disable-warning=ExperimentalWarning'];
    const args = [...flags, 'libs/clients/client/src/testing/memory-child.ts'];
    // The program waits until its calls are sent. The timeout ends it if a call is never sent.
    const child = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 });
    expect(child.stderr).toBe('');
    const cost = JSON.parse(child.stdout) as Readonly<Record<'waitingBytes' | 'afterBytes' | 'messages', number>>;
    // The figure includes the received messages of the fake member, which runs in the same process.
    expect(cost.waitingBytes).toBeLessThan(20_000 * 4096);
    expect(cost.afterBytes).toBeLessThan(8 * 1024 * 1024);
    expect(cost.messages).toBeLessThan(40);
  });

  test('the queue is limited: further calls fail without being sent', async () => {
    const opening = new Promise<object>(() => undefined);
    const fake = await member(new FakeClusterState(), { unary: { 'Sessions.Open': () => opening } });
    const client = await clientOf([fake]);
    const value = 'x'.repeat(pipelineLimits.messageBytesMax - 1000);
    const fitting = Math.floor(pipelineLimits.waitingBytesMax / value.length);
    const waiting = Array.from({ length: fitting }, () => failure(client.environments.set('a', { X: value })));
    const error = await failure(client.environments.set('a', { X: value }));
    expect(error).toMatchObject({ reason: 'CLIENT_OVERLOADED', outcomeUnknown: false });
    expect(error.message).toContain(String(pipelineLimits.waitingBytesMax));
    await client.close();
    expect(new Set((await Promise.all(waiting)).map(({ reason }) => reason))).toEqual(new Set(['CLIENT_CLOSED']));
  });

  test('a read does not wait for the session that concurrent writes need', async () => {
    const state = new FakeClusterState();
    state.environments.set('a', new Map());
    const allowed = Promise.withResolvers<void>();
    const fake = await member(state, {
      unary: {
        'Sessions.Open': async (request: { readonly sessionId: Uint8Array }) => {
          await allowed.promise;
          state.openSession(request.sessionId);
          return {};
        },
      },
    });
    const client = await clientOf([fake]);
    const write = client.environments.set('a', { X: '1' });
    await client.environments.get('a');
    expect(state.revision).toBe(0);
    allowed.resolve();
    expect((await write).revision).toBe(1);
  });
});

describe('a refused call', () => {
  test.each([
    ['a missing environment', 'ENVIRONMENT_NOT_FOUND', 'NOT_FOUND'],
    ['a limit', 'TOO_LARGE', 'INVALID_ARGUMENT'],
    ['compaction', 'COMPACTED', 'OUT_OF_RANGE'],
  ] as const)(
    'a call that is refused because of %s fails at once and does not affect other calls',
    async (_why, reason, code) => {
      const state = new FakeClusterState();
      state.environments.set('a', new Map());
      const fake = await member(state, {
        pipeline: (stream, { calls }, self) =>
          self.response(
            stream,
            calls.map((call) =>
              call.call.value && 'name' in call.call.value && call.call.value.name === 'bad'
                ? { id: call.id, result: { case: 'error', value: refusal(reason, { limit: 'x' }) } }
                : { id: call.id, result: resultFor(state, call) },
            ),
          ),
      });
      const client = await clientOf([fake]);
      const [error, good] = await Promise.all([failure(client.environments.get('bad')), client.environments.get('a')]);
      expect(error).toMatchObject({
        name: 'EnvCliError',
        reason,
        code,
        outcomeUnknown: false,
        details: { metadata: { limit: 'x' } },
      });
      expect(error.next).not.toBe('');
      expect(good.environment.name).toBe('a');
      expect(fake.messages.length).toBe(1);
    },
  );

  test('a call that exceeds the size of a message fails before it is sent', async () => {
    const fake = await member(new FakeClusterState());
    const client = await clientOf([fake]);
    const error = await failure(client.environments.set('a', { X: 'x'.repeat(pipelineLimits.messageBytesMax) }));
    expect(error).toMatchObject({ reason: 'TOO_LARGE', outcomeUnknown: false });
    expect(error.message).toContain(String(pipelineLimits.messageBytesMax));
    expect(fake.messages).toEqual([]);
  });
});

describe('calls are repeated if that is safe', () => {
  test.each(['NO_LEADER', 'TOO_BUSY', 'LEADER_UNREACHED', 'STOPPING', 'TOO_STALE', 'REVOCATION_LAG', 'ENTRY_FULL'] as const)(
    'a read and a write are repeated after %s, which guarantees that nothing was proposed',
    async (reason) => {
      const state = new FakeClusterState();
      state.environments.set('a', new Map());
      let refusals = 0;
      const script: FakeMemberScript = {
        pipeline: (stream, request, self) => {
          if (refusals++ >= 2) self.respondToAll(stream, request);
          else {
            const error = refusal(reason);
            self.response(
              stream,
              request.calls.map(({ id }) => ({ id, result: { case: 'error', value: error } })),
            );
          }
        },
      };
      const client = await clientOf([await member(state, script), await member(state, script)]);
      await Promise.all([client.environments.get('a'), client.environments.set('a', { X: '1' }, { reason: 'w' })]);
      expect(state.executed.get('w')).toBe(1);
    },
  );

  test('a write with an unknown outcome is repeated in its session with the same sequence number', async () => {
    const state = new FakeClusterState();
    const places: string[] = [];
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        for (const { call } of request.calls) {
          if (call.case === 'write')
            places.push(`${Buffer.from(call.value.session!.sessionId).toString('hex')} ${call.value.session!.sequence}`);
        }
        if (places.length > 2) self.respondToAll(stream, request);
        else {
          // Executes the calls, but reports an unknown outcome.
          for (const call of request.calls) resultFor(state, call);
          const error = refusal('OUTCOME_UNKNOWN');
          self.response(
            stream,
            request.calls.map(({ id }) => ({ id, result: { case: 'error', value: error } })),
          );
        }
      },
    });
    const client = await clientOf([fake]);
    const response = await client.environments.set('a', { X: '1' }, { reason: 'w' });
    expect(response).toMatchObject({ revision: 1, changed: true, replayed: true });
    expect(new Set(places).size).toBe(1);
    expect(state.executed.get('w')).toBe(1);
  });

  test('if the response to a refused write was lost, the caller still gets the reason of the refusal', async () => {
    const state = new FakeClusterState();
    let broken = false;
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        if (broken) self.respondToAll(stream, request);
        else {
          broken = true;
          for (const call of request.calls) resultFor(state, call);
          self.cut();
        }
      },
    });
    const client = await clientOf([fake]);
    const error = await failure(client.environments.set('a', { X: '1' }, { ifRevision: 3, reason: 'w' }));
    expect(error).toMatchObject({ reason: 'CONDITION_FAILED', code: 'FAILED_PRECONDITION', outcomeUnknown: false });
    expect(state.executed.get('w')).toBe(1);
  });

  test('a write to a variable whose secret mark changed is repeated with a new sequence number', async () => {
    const state = new FakeClusterState();
    const sequences: bigint[] = [];
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        const [call] = request.calls;
        if (call?.call.case === 'write') sequences.push(call.call.value.session!.sequence);
        if (sequences.length > 1) self.respondToAll(stream, request);
        else self.response(stream, [{ id: call?.id ?? 0n, result: { case: 'error', value: refusal('SECRET_MARK_CHANGED') } }]);
      },
    });
    const client = await clientOf([fake]);
    await client.environments.set('a', { X: '1' });
    expect(sequences).toEqual([1n, 2n]);
  });
});

describe('a lost session', () => {
  test('a write that was not executed is sent again in a new session', async () => {
    const state = new FakeClusterState();
    const fake = await member(state);
    const client = await clientOf([fake]);
    await client.environments.set('a', { X: '1' }, { reason: 'first' });
    state.sessions.clear();
    await client.environments.set('a', { X: '2' }, { reason: 'second' });
    expect(state.executed.get('second')).toBe(1);
    expect(fake.unaryCalls).toEqual(['Sessions.Open', 'Sessions.Open']);
  });

  test('a write that may have been executed fails if its session is lost', async () => {
    const state = new FakeClusterState();
    let messages = 0;
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        if (++messages === 2) {
          for (const call of request.calls) resultFor(state, call);
          state.sessions.clear();
          self.cut();
        } else self.respondToAll(stream, request);
      },
    });
    const client = await clientOf([fake]);
    await client.environments.set('a', { X: '1' }, { reason: 'first' });
    const error = await failure(client.environments.set('a', { X: '2' }, { reason: 'second' }));
    expect(error).toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true });
    expect((error.cause as EnvCliError).reason).toBe('SESSION_UNKNOWN');
    expect(state.executed.get('second')).toBe(1);
    await client.environments.set('a', { X: '3' }, { reason: 'third' });
    expect(state.executed.get('third')).toBe(1);
  });
});

describe('if a stream breaks at any point, each acknowledged write was executed once and no write twice', () => {
  /** How the member handles a message of the pipeline. */
  const fates = fc.constantFrom(
    'answer',
    'lose',
    'do and lose',
    'do half and lose',
    'answer twice',
    'stop',
    'busy',
    'unknown',
    'done, unknown',
    'end',
  );

  test('the outcome of a write is unknown if its first response was lost and the second attempt is denied', async () => {
    const state = new FakeClusterState();
    let messages = 0;
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        if (++messages === 1) {
          for (const call of request.calls) resultFor(state, call);
          self.cut();
          return;
        }
        const error = { case: 'error', value: refusal('ACCESS_DENIED') } as const;
        self.response(
          stream,
          request.calls.map(({ id }) => ({ id, result: error })),
        );
      },
    });
    const client = await clientOf([fake]);
    const lost = await failure(client.environments.set('a', { X: '1' }));
    expect(lost).toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true, cause: { reason: 'ACCESS_DENIED' } });
    const denied = await failure(client.environments.set('a', { X: '2' }));
    expect(denied).toMatchObject({ reason: 'ACCESS_DENIED', outcomeUnknown: false });
  });

  test('random failures of two members cause no lost and no duplicate writes', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(fates, { maxLength: 12 }), fc.integer({ min: 1, max: 40 }), async (script, count) => {
        const state = new FakeClusterState();
        let at = 0;
        const pipeline: FakeMemberScript['pipeline'] = (stream, request, self) => {
          const { calls } = request;
          const error = (reason: 'TOO_BUSY' | 'OUTCOME_UNKNOWN'): void =>
            self.response(
              stream,
              calls.map(({ id }) => ({ id, result: { case: 'error', value: refusal(reason) } })),
            );
          switch (script[at++]) {
            case 'lose':
              self.cut();
              break;
            case 'do and lose':
              for (const call of calls) resultFor(state, call);
              self.cut();
              break;
            case 'stop':
              stream.emit('error', serviceError(refusal('STOPPING')));
              break;
            case 'do half and lose':
              for (const call of calls.slice(calls.length / 2)) resultFor(state, call);
              self.cut();
              break;
            case 'answer twice':
              self.respondToAll(stream, request);
              self.respondToAll(stream, request);
              break;
            case 'busy':
              error('TOO_BUSY');
              break;
            case 'unknown':
              error('OUTCOME_UNKNOWN');
              break;
            case 'done, unknown':
              for (const call of calls) resultFor(state, call);
              error('OUTCOME_UNKNOWN');
              break;
            case 'end':
              stream.end();
              break;
            case 'answer':
            case undefined:
              self.respondToAll(stream, request);
              break;
            default:
              throw new Error('no such fate');
          }
        };
        const members = [await FakeMember.start(state, { pipeline }), await FakeMember.start(state, { pipeline })];
        const client = await connect(
          members.map(({ address }) => address),
          quick,
        );
        try {
          await Promise.all(
            Array.from({ length: count }, (_, i) => client.environments.set('a', { [`V${i}`]: '1' }, { reason: String(i) })),
          );
          expect([...state.executed.values()].every((times) => times === 1)).toBe(true);
          expect(state.executed.size).toBe(count);
          expect((await client.environments.get('a')).environment.variables.length).toBe(count);
        } finally {
          await client.close();
          for (const each of members) each.stop();
        }
      }),
      { numRuns: 40 },
    );
  });
});

describe('the bounds of a call', () => {
  test.each([
    ['gives no response', () => new Promise<never>(() => undefined)],
    ['has no leader', () => Promise.reject(new ScriptedRefusal(refusal('NO_LEADER')))],
  ])('the first write has its own timeout, and not that of the client, while the member %s', async (_state, obstacle) => {
    const state = new FakeClusterState();
    state.environments.set('a', new Map());
    let firstId: Buffer | undefined;
    const open = async ({ sessionId }: { readonly sessionId: Uint8Array }) => {
      firstId ??= Buffer.from(sessionId);
      if (firstId.equals(sessionId)) await obstacle();
      state.openSession(sessionId);
      return {};
    };
    const client = await clientOf([await member(state, { unary: { 'Sessions.Open': open } })], { timeoutMs: 500 });
    expect((await client.environments.set('a', { X: '1' }, { timeoutMs: 60_000 })).revision).toBe(1);
  });

  const silent: FakeMemberScript = { pipeline: () => undefined };

  test('a read without a response in time fails with DEADLINE_EXCEEDED', async () => {
    const client = await clientOf([await member(new FakeClusterState(), silent)]);
    expect(await failure(client.environments.get('a', { timeoutMs: 30 }))).toMatchObject({
      reason: 'DEADLINE_EXCEEDED',
      message: 'no response within 0.03 s',
    });
  });

  test('a write without a response in time has an unknown outcome', async () => {
    const client = await clientOf([await member(new FakeClusterState(), silent)]);
    const error = await failure(client.environments.set('a', { X: '1' }, { timeoutMs: 500 }));
    expect(error).toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true });
  });

  test('if a write could not be sent in time, the error states the cause', async () => {
    const script: FakeMemberScript = {
      pipeline: (stream, { calls }, self) =>
        self.response(
          stream,
          calls.map(({ id }) => ({ id, result: { case: 'error', value: refusal('NO_LEADER', {}, 5000) } })),
        ),
    };
    const client = await clientOf([await member(new FakeClusterState(), script)]);
    const error = await failure(client.environments.set('a', { X: '1' }, { timeoutMs: 500 }));
    expect(error).toMatchObject({ reason: 'NO_LEADER', code: 'UNAVAILABLE', outcomeUnknown: false });
    expect(error.message).toContain('tried for 0.5 s');
  });

  test('a signal cancels a call before its start, in the queue and in flight', async () => {
    const fake = await member(new FakeClusterState(), silent);
    const client = await clientOf([fake]);
    const abort = new AbortController();
    const before = failure(client.environments.get('a', { signal: AbortSignal.abort() }));
    const reads = Array.from({ length: 20 }, () => failure(client.environments.get('a', { signal: abort.signal })));
    const write = failure(client.environments.set('a', { X: '1' }, { signal: abort.signal }));
    expect((await before).reason).toBe('CANCELLED');
    abort.abort();
    expect(new Set((await Promise.all(reads)).map(({ reason }) => reason))).toEqual(new Set(['CANCELLED']));
    expect(await write).toMatchObject({ reason: 'CANCELLED', outcomeUnknown: false });
    expect(fake.messages).toEqual([]);
  });

  test('an expired write releases its slot in the session', async () => {
    const state = new FakeClusterState();
    const reached = Promise.withResolvers<void>();
    let ignored = 0;
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        if (ignored === sessionWindowMax) self.respondToAll(stream, request);
        else ignored += request.calls.length;
        if (ignored === sessionWindowMax) reached.resolve();
      },
    });
    const client = await clientOf([fake]);
    const abort = new AbortController();
    const first = Array.from({ length: sessionWindowMax }, () =>
      failure(client.environments.set('a', { X: '1' }, { signal: abort.signal })),
    );
    // The timeout ends before the client detects that the member is silent, because the client would then repeat the write.
    const nextWrite = client.environments.set('a', { X: '2' }, { timeoutMs: 4500 });
    await reached.promise;
    abort.abort();
    expect((await nextWrite).changed).toBe(true);
    expect((await Promise.all(first)).every(({ reason, outcomeUnknown }) => reason === 'CANCELLED' && outcomeUnknown)).toBe(true);
  });

  test.each([0, -1, Number.NaN])('the timeout %p is rejected', async (timeoutMs) => {
    const client = await clientOf([await member(new FakeClusterState())]);
    expect((await failure(client.environments.get('a', { timeoutMs }))).reason).toBe('INVALID_FIELD');
  });
});

describe('a closed client', () => {
  test('a closed client fails its calls, rejects new ones, and closes its session', async () => {
    const state = new FakeClusterState();
    const sent = Promise.withResolvers<void>();
    let responseCount = 0;
    const fake = await member(state, {
      pipeline: (stream, request, self) => {
        if (responseCount++ === 0) self.respondToAll(stream, request);
        else sent.resolve();
      },
    });
    const client = await clientOf([fake]);
    await client.environments.set('a', { X: '1' });
    expect(state.sessions.size).toBe(1);
    const [read, write] = [failure(client.environments.get('a')), failure(client.environments.set('a', { X: '2' }))];
    await sent.promise;
    await client.close();
    expect((await read).reason).toBe('CLIENT_CLOSED');
    expect(await write).toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true });
    expect((await failure(client.environments.get('a'))).reason).toBe('CLIENT_CLOSED');
    expect((await failure(client.cluster.members())).reason).toBe('CLIENT_CLOSED');
    expect(state.sessions.size).toBe(0);
  });
});

test('a write that waits for another region keeps its sequence number only after an unknown outcome', async () => {
  const reasons = ['HOME_UNREACHED', 'COPY_INCOMPLETE', 'OUTCOME_UNKNOWN', 'HOME_UNREACHED', 'ACCESS_DENIED'] as const;
  const firsts: number[] = [];
  const script: FakeMemberScript = {
    pipeline: (stream, { calls }, self) => {
      const { id, call } = calls[0]!;
      self.response(stream, [{ id, result: { case: 'error', value: refusal(reasons[firsts.length]!) } }]);
      if (call.case === 'write') firsts.push(Number(call.value.session!.firstIncomplete));
    },
  };
  const client = await clientOf([await member(new FakeClusterState(), script)]);
  await failure(client.environments.set('a', { X: '1' }));
  expect(firsts).toEqual([1, 2, 3, 3, 3]);
});
