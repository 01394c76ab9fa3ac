import assert from 'node:assert/strict';

import { until } from '@env-cli/support/testing';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { type Change, ChangeKind, Cluster, Environments, sharedMessagesKey, type WatchResponse } from '@env-cli/wire';
import * as fc from 'fast-check';

import { CallCounts } from '../../../base/observability/call-counts.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { type CallFailed, infoOf, TestServer, TestClient, type TestStream } from '../../../testing/test-server.ts';
import { Dispatcher } from './dispatcher.ts';

type WatchTestStream = TestStream<typeof Environments.method.watch.input, typeof Environments.method.watch.output>;

/** The client accepts messages for several watches. */
const sharing = { metadata: { [sharedMessagesKey]: 'yes' } };

let member: FakeMember;
let serving: TestServer;
let client: TestClient;
let watch: WatchTestStream;

beforeEach(async () => {
  member = FakeMember.alone();
  serving = await TestServer.of(member);
  client = new TestClient(serving.address);
  watch = client.stream(Environments, 'watch');
});
afterEach(async () => {
  watch.cancel();
  await watch.next().catch(() => null);
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

async function set(environment: string, value: string): Promise<bigint> {
  return (await client.call(Environments, 'write', { operations: [setOperation(environment, { A: value })] })).revision;
}

async function label(environment: string, labels: Record<string, string>): Promise<void> {
  await client.call(Environments, 'write', {
    operations: [{ environment, action: { case: 'label', value: { set: labels } } }],
  });
}

async function remove(environment: string): Promise<bigint> {
  return (await client.call(Environments, 'write', { operations: [{ environment, action: { case: 'delete', value: {} } }] }))
    .revision;
}

type Start = Extract<Parameters<WatchTestStream['send']>[0]['action'], { case: 'start' }>['value'] & object;

function start(id: number, value: Start): void {
  watch.send({ watchId: BigInt(id), action: { case: 'start', value } as never });
}

/** Starts a watch and waits for the reply. */
async function begin(id: number, value: Start): Promise<WatchResponse> {
  start(id, value);
  return watch.find(({ event }) => event.case === 'started');
}

/** Reads this number of changes of one watch. */
async function changesOf(id: number, count: number): Promise<Change[]> {
  const changes: Change[] = [];
  while (changes.length < count) {
    const { event } = await watch.find((message) => message.watchId === BigInt(id) && message.event.case === 'changes');
    if (event.case === 'changes') changes.push(...event.value.changes);
  }
  return changes;
}

async function endOf(id: number): Promise<{ reason: string | undefined; code: number }> {
  const { event } = await watch.find((message) => message.watchId === BigInt(id) && message.event.case === 'ended');
  const failure = event.case === 'ended' ? event.value.status : undefined;
  return { code: failure?.code ?? 0, reason: failure === undefined || failure.code === 0 ? undefined : infoOf(failure)?.reason };
}

const everything = { scope: { case: 'prefix', value: '' } } as const;

describe('the changes that a watch receives', () => {
  test('watches by name, prefix and label can share a stream', async () => {
    await begin(1, { scope: { case: 'name', value: 'pay/prod' } });
    await begin(2, { scope: { case: 'prefix', value: 'pay/' } });
    await begin(3, { ...everything, selector: 'team=red' });
    await begin(4, { ...everything });
    await set('pay/prod', '1');
    await set('other', '1');
    await label('other', { team: 'red' });
    await set('pay/test', '1');
    const seen = new Map<number, string[]>();
    for (let left = 1 + 2 + 1 + 4; left > 0;) {
      const message = await watch.find(({ event }) => event.case === 'changes');
      assert.ok(message.event.case === 'changes', 'the watch received changes');
      for (const change of message.event.value.changes) {
        const id = Number(message.watchId);
        seen.set(id, [...(seen.get(id) ?? []), change.environment]);
        left--;
      }
    }
    expect([...seen].toSorted((a, b) => a[0] - b[0])).toEqual([
      [1, ['pay/prod']],
      [2, ['pay/prod', 'pay/test']],
      [3, ['other']],
      [4, ['pay/prod', 'other', 'other', 'pay/test']],
    ]);
  });

  test('a watch reports an environment that no longer matches its selector', async () => {
    await begin(1, { ...everything, selector: 'team=red' });
    await set('a', '1');
    await label('a', { team: 'red' });
    await set('a', '2');
    await label('a', { team: 'blue' });
    await set('a', '3');
    await label('a', { team: 'red' });
    await remove('a');
    const changes = await changesOf(1, 5);
    expect(changes.map(({ kind }) => kind)).toEqual([
      ChangeKind.UPDATED,
      ChangeKind.UPDATED,
      ChangeKind.LEFT,
      ChangeKind.UPDATED,
      ChangeKind.DELETED,
    ]);
  });

  test('a watch masks secrets unless it requests the full view', async () => {
    await begin(1, { ...everything });
    await begin(2, { ...everything, view: 2 });
    await client.call(Environments, 'write', { operations: [setOperation('a', { KEY: 'hunter2' }, true)] });
    const shown: (readonly [bigint, string | undefined])[] = [];
    while (shown.length < 2) {
      const { watchId, event } = await watch.find((message) => message.event.case === 'changes');
      if (event.case === 'changes') shown.push([watchId, event.value.changes[0]?.variables[0]?.after?.value]);
    }
    expect(shown.toSorted((a, b) => (a[0] < b[0] ? -1 : 1))).toEqual([
      [1n, undefined],
      [2n, 'hunter2'],
    ]);
  });
});

describe('the start of a watch', () => {
  beforeEach(async () => {
    for (const value of ['1', '2', '3']) await set('a', value);
  });

  test('a watch without a revision starts with the next change', async () => {
    const { event, revision } = await begin(1, everything);
    expect([event.value, revision]).toMatchObject([{ startRevision: 4n }, 3n]);
    await set('a', '4');
    expect((await changesOf(1, 1)).map(({ revision: at }) => at)).toEqual([4n]);
  });

  test('a watch from an earlier revision receives all changes since then', async () => {
    await begin(1, { ...everything, startRevision: 2n });
    await set('a', '4');
    expect((await changesOf(1, 3)).map(({ revision }) => revision)).toEqual([2n, 3n, 4n]);
  });

  test('a watch with a resume token continues right after the message with this token', async () => {
    await begin(1, { ...everything, startRevision: 1n });
    const { resumeToken } = await watch.find(({ event }) => event.case === 'changes');
    await set('a', '4');
    await begin(2, { ...everything, resumeToken });
    expect((await changesOf(2, 1)).map(({ revision }) => revision)).toEqual([4n]);
  });

  test.each([
    ['at a future revision', { ...everything, startRevision: 99n }, 'REVISION_IN_FUTURE'],
    ['below 0', { ...everything, startRevision: -1n }, 'INVALID_FIELD'],
    ['without a scope', {}, 'INVALID_FIELD'],
    ['with an invalid selector', { ...everything, selector: '=' }, 'INVALID_FIELD'],
    ['with an invalid token', { ...everything, resumeToken: 'x' }, 'TOKEN_MALFORMED'],
    ['with an unknown view', { ...everything, view: 7 }, 'INVALID_FIELD'],
  ])('a watch cannot start %s, and the stream continues', async (_why, value, reason) => {
    start(1, value as never);
    expect((await endOf(1)).reason).toBe(reason);
    await begin(2, everything);
  });

  test('a watch from a compacted revision is refused (bug 48)', async () => {
    await client.call(Cluster, 'compact', { revision: 3n });
    start(1, { ...everything, startRevision: 3n });
    expect(await endOf(1)).toEqual({ code: 11, reason: 'COMPACTED' });
    await begin(2, { ...everything, startRevision: 4n });
    await set('a', '4');
    expect(await changesOf(2, 1)).toHaveLength(1);
  });
});

describe('the end of a watch', () => {
  test('a cancelled watch ends and cannot be cancelled again', async () => {
    await begin(1, everything);
    watch.send({ watchId: 1n, action: { case: 'cancel', value: {} } });
    expect(await endOf(1)).toEqual({ code: 0, reason: undefined });
    watch.send({ watchId: 1n, action: { case: 'cancel', value: {} } });
    expect((await endOf(1)).reason).toBe('WATCH_ID_UNKNOWN');
    expect(serving.modules.get(Dispatcher).count).toBe(0);
  });

  test('a watch ends when the state is replaced, and returns the position to continue from', async () => {
    await begin(1, everything);
    const received = await set('a', '1');
    await changesOf(1, 1);
    member.replaceStateWith(member);
    const end = await watch.find((message) => message.event.case === 'ended');
    const { event, resumeToken } = end;
    expect(end.revision).toBe(received);
    expect(event.case === 'ended' ? infoOf(event.value.status!)?.reason : event.case).toBe('STATE_REPLACED');
    await begin(2, { ...everything, resumeToken });
    await set('a', '2');
    expect((await changesOf(2, 1)).map(({ revision }) => revision)).toEqual([2n]);
  });

  test('a watch ends with its stream when the member stops', async () => {
    await begin(1, everything);
    serving.modules.drain();
    await expect(watch.next()).rejects.toMatchObject({ code: 'UNAVAILABLE', reason: 'STOPPING' });
    expect(serving.modules.get(Dispatcher).count).toBe(0);
  });

  test('a watch ends when the client disconnects', async () => {
    await begin(1, everything);
    watch.cancel();
    await watch.next().catch((error: CallFailed) => error);
    const cancelled = 'api_requests_total{method="Environments/Watch",code="CANCELLED"}';
    await until(() => cancelled in serving.modules.get(CallCounts).figures());
    expect(serving.modules.get(Dispatcher).count).toBe(0);
  });

  test('a watch continues after the client ends its side of the stream', async () => {
    await begin(1, everything);
    watch.end();
    await set('a', '1');
    expect(await changesOf(1, 1)).toHaveLength(1);
  });
});

test('a stream is refused if a client reuses the id of a running watch', async () => {
  await begin(1, everything);
  start(1, everything);
  await expect(watch.next()).rejects.toMatchObject({ reason: 'WATCH_ID_TAKEN' });
});

test('all changes of a revision arrive together', async () => {
  await begin(1, everything);
  const names = Array.from({ length: 30 }, (_, at) => `e/${String(at).padStart(2, '0')}`);
  const operations = names.map((environment) => setOperation(environment, { A: 'x'.repeat(30_000) }));
  await client.call(Environments, 'write', { operations });
  const { event, revision } = await watch.find((message) => message.event.case === 'changes');
  expect(event.case === 'changes' ? event.value.changes.map(({ environment }) => environment) : []).toEqual(names);
  expect(revision).toBe(1n);
});

test('a revision that is too large for a message is split, and counts as received with its last part', async () => {
  const names = ['a', 'b', 'c'];
  const values = Object.fromEntries(Array.from({ length: 5 }, (_, at) => [`V${at}`, 'x'.repeat(250_000)]));
  for (const name of names) await client.call(Environments, 'write', { operations: [setOperation(name, values)] });
  await begin(1, everything);
  const operations = names.map((environment) => ({ environment, action: { case: 'delete', value: {} } as const }));
  await client.call(Environments, 'write', { operations });
  const parts: [string[], bigint][] = [];
  while (parts.flatMap(([environments]) => environments).length < names.length) {
    const { event, revision } = await watch.find((message) => message.event.case === 'changes');
    parts.push([event.case === 'changes' ? event.value.changes.map(({ environment }) => environment) : [], revision]);
  }
  expect(parts).toEqual([
    [['a', 'b'], 3n],
    [['c'], 4n],
  ]);
});

test('a watch reports its progress even without changes, and never before it has delivered all earlier changes (bug 48)', async () => {
  const quick = await TestServer.of(member, { options: { 'server.watch_progress_interval': 20 } });
  const other = new TestClient(quick.address);
  const stream = other.stream(Environments, 'watch');
  stream.send({ watchId: 1n, action: { case: 'start', value: { scope: { case: 'name', value: 'quiet' } } } });
  let sent = 0n;
  for (let round = 0; round < 20; round++) {
    const written = await set(round % 2 === 0 ? 'loud' : 'quiet', String(round));
    const message = await stream.find(
      ({ event, revision }) => (event.case === 'progress' || event.case === 'changes') && revision >= written,
    );
    expect(message.revision).toBeGreaterThanOrEqual(sent);
    expect(message.event.case).toBe(round % 2 === 0 ? 'progress' : 'changes');
    sent = message.revision;
  }
  stream.cancel();
  other.close();
  await quick.close();
});

function idsOf({ watchId, otherWatchIds }: WatchResponse): number[] {
  return [watchId, ...otherWatchIds].map(Number).toSorted((a, b) => a - b);
}

describe('a client that accepts messages for several watches', () => {
  beforeEach(async () => {
    watch = client.stream(Environments, 'watch', sharing);
    for (const id of [1, 2, 3]) await begin(id, { scope: { case: 'name', value: 'a' } });
    await begin(4, { scope: { case: 'name', value: 'a' }, view: 2 });
    // The member merges equal watches soon after their start.
    for (let ids: number[] = []; ids.length < 3; ids = idsOf(await watch.find(({ watchId }) => watchId < 4n))) await set('a', '');
  });

  test('receives a change once for equal watches, and again for a watch with another view', async () => {
    const written = await set('a', 'new');
    const messages = [
      await watch.find(({ revision }) => revision === written),
      await watch.find(({ revision }) => revision === written),
    ];
    expect(messages.map(idsOf).toSorted((a, b) => b.length - a.length)).toEqual([[1, 2, 3], [4]]);
  });

  test('can cancel one of several equal watches', async () => {
    watch.send({ watchId: 2n, action: { case: 'cancel', value: {} } });
    expect(idsOf(await watch.find(({ event }) => event.case === 'ended'))).toEqual([2]);
    expect(serving.modules.get(Dispatcher).count).toBe(3);
    const written = await set('a', 'new');
    expect(idsOf(await watch.find(({ watchId, revision }) => watchId < 4n && revision === written))).toEqual([1, 3]);
    watch.send({ watchId: 2n, action: { case: 'cancel', value: {} } });
    expect((await endOf(2)).reason).toBe('WATCH_ID_UNKNOWN');
  });

  test('is notified once if equal watches end', async () => {
    const newest = BigInt(member.revision);
    member.replaceStateWith(member);
    const ends = [
      await watch.find(({ event }) => event.case === 'ended'),
      await watch.find(({ event }) => event.case === 'ended'),
    ];
    expect(ends.map(idsOf).toSorted((a, b) => b.length - a.length)).toEqual([[1, 2, 3], [4]]);
    expect(ends.map(({ revision }) => revision)).toEqual([newest, newest]);
    expect(serving.modules.get(Dispatcher).count).toBe(0);
  });
});

test('a watch receives every change once and in order, even if watches start, resume and stall at random (bug 48)', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(
        fc.oneof(
          fc.constant('write' as const),
          fc.constant('start' as const),
          fc.constant('turn' as const),
          fc.constant('burst' as const),
        ),
        {
          minLength: 5,
          maxLength: 25,
        },
      ),
      async (steps) => {
        const streams = [client.stream(Environments, 'watch'), client.stream(Environments, 'watch', sharing)];
        let next = 1n;
        for (const step of steps) {
          if (step === 'write') await set('a', String(Math.random()));
          else if (step === 'burst')
            await Promise.all(Array.from({ length: 150 }, () => set('b', 'y'.repeat(2_000) + String(Math.random()))));
          else if (step === 'turn') await new Promise(setImmediate);
          else {
            const startRevision = BigInt(Math.max(1, member.revision - 200));
            const watchId = next++;
            for (const stream of streams)
              stream.send({ watchId, action: { case: 'start', value: { ...everything, startRevision } } });
          }
        }
        const last = await set('end', String(member.revision));
        for (const stream of streams) {
          for (const { from, revisions } of await watchesOf(stream, Number(next - 1n), last))
            expect(revisions).toEqual(Array.from({ length: Number(last - from) + 1 }, (_, at) => from + BigInt(at)));
          stream.cancel();
          await stream.next().catch(() => null);
        }
      },
    ),
    { numRuns: 3 },
  );
});

interface ReceivedRevisions {
  /** The start revision. */
  readonly from: bigint;
  readonly revisions: bigint[];
}

/** Reads a stream until each of its watches has received the revision `last`. */
async function watchesOf(stream: WatchTestStream, watchCount: number, last: bigint): Promise<Iterable<ReceivedRevisions>> {
  const watches = new Map<bigint, ReceivedRevisions>();
  for (let open = watchCount; open > 0;) {
    const { watchId, otherWatchIds, event } = await stream.find(() => true);
    if (event.case === 'started') watches.set(watchId, { from: event.value.startRevision, revisions: [] });
    if (event.case !== 'changes') continue;
    for (const id of [watchId, ...otherWatchIds]) {
      const { revisions } = watches.get(id)!;
      revisions.push(...event.value.changes.map(({ revision }) => revision));
      if (revisions.at(-1) === last) open--;
    }
  }
  return watches.values();
}
