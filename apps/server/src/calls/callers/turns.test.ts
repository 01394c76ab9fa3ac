import { anyUnpack } from '@bufbuild/protobuf/wkt';
import { RetryInfoSchema } from '@env-cli/wire';
import { beforeEach, expect, jest, test } from '@jest/globals';

import { FakeEventLoop } from '../../testing/fake-event-loop.ts';
import { callOverheadBytes, inFirstTurn, missedTurn, waitingBytesMax } from '../admission/first-turn.ts';
import { rpcStatusOf } from '../errors/status.ts';
import { Callers, callersMax } from './callers.ts';
import { allowances, aloneAfterMs, type JobKind } from './turns.ts';
import { workFadeMs } from './usage.ts';
import { stalledWritesMs } from './write-window.ts';

let loop: FakeEventLoop;
let callers: Callers;
let done: string[];

beforeEach(() => {
  loop = new FakeEventLoop();
  callers = new Callers(loop);
  done = [];
});

function submit(
  caller: string,
  count = 1,
  { ms = 1, kind = 'call' }: { readonly ms?: number; readonly kind?: JobKind } = {},
): void {
  for (let n = 1; n <= count; n++)
    void callers.turnsOf(caller).run(kind, () => {
      loop.timeMs += ms;
      done.push(`${caller} ${kind} ${n}`);
    });
}

function pass(ms = 0): string[] {
  done = [];
  loop.pass(ms);
  return done;
}

test('a job of a quiet caller runs at once, however many jobs of another caller wait', () => {
  submit('bulk', 5_000);
  submit('shop');
  expect(done.indexOf('shop call 1')).toBe(allowances.alone.turnMs);
});

test('busy callers get the same time in each pass, and the jobs of each keep their order', () => {
  submit('shop');
  submit('a', 100);
  submit('b', 5_000, { ms: 0.5 });
  expect(pass()).toEqual(['a call 2', 'b call 3', 'b call 4']);
  expect(pass()).toEqual(['a call 3', 'b call 5', 'b call 6']);
});

test('a caller gets long turns again when it is alone', () => {
  submit('shop');
  submit('bulk', 100);
  expect(pass()).toHaveLength(allowances.shared.turnMs);
  expect(pass(aloneAfterMs)).toHaveLength(allowances.alone.turnMs);
});

test('after a long job, a caller rests while another one is active, but at most as long as the job took', () => {
  submit('bulk', 3, { ms: 20 });
  const counts = Array.from({ length: 9 }, () => {
    submit('shop');
    return pass(1).length;
  });
  expect(counts).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 1]);
  expect(pass()).toEqual(['bulk call 3']);
});

test('ready reads run before new calls, and calls alternate with writes', () => {
  submit('bulk', 1, { ms: allowances.alone.turnMs });
  for (const kind of ['call', 'write', 'read'] as const) submit('bulk', 2, { kind });
  expect(pass().join().replaceAll('bulk ', '')).toBe('read 1,read 2,call 1,write 1,call 2,write 2');
});

test('a full window holds up only the writes of its caller, until earlier ones have their results', () => {
  submit('shop', 1, { ms: 0 });
  const release = callers.turnsOf('bulk').writes.add(allowances.shared.writeWeightMax);
  submit('bulk', 1, { kind: 'write' });
  submit('bulk');
  submit('shop', 1, { kind: 'write' });
  expect(done).toEqual(['shop call 1', 'bulk call 1', 'shop write 1']);
  expect(pass()).toEqual([]);
  release(true);
  expect(pass()).toEqual(['bulk write 1']);
});

test('writes that wait for a quorum leave the window, and their late results make it no larger', () => {
  const { writes } = callers.turnsOf('bulk');
  const release = writes.add(allowances.alone.writeWeightMax);
  submit('bulk', 1, { kind: 'write' });
  expect([pass(), pass(stalledWritesMs), pass()]).toEqual([[], [], ['bulk write 1']]);
  release(true);
  expect(writes.weight).toBe(0);
});

test('a member never waits, and does not shorten the turns of a caller', () => {
  submit('member:leader', 100);
  submit('bulk', 100);
  expect(done).toHaveLength(100 + allowances.alone.turnMs);
});

test('a job that throws fails alone', async () => {
  submit('bulk', 1, { ms: allowances.alone.turnMs });
  const failing = callers.turnsOf('bulk').run('call', () => JSON.parse('') as unknown);
  submit('bulk');
  expect(pass()).toEqual(['bulk call 1']);
  await expect(failing).rejects.toThrow('JSON');
});

const call = { cancelled: false, getDeadline: () => Infinity, getPath: () => '/envcli.v1.Environments/List' };
const start = (): Promise<string> => Promise.resolve('started');

test('a call is refused only when the waiting bytes of its own caller reach their limit', async () => {
  submit('bulk', 1, { ms: allowances.alone.turnMs });
  const bulk = callers.turnsOf('bulk');
  const waiting = [1, 2].map(async () => inFirstTurn(bulk, call, waitingBytesMax / 2 - callOverheadBytes, start));
  expect(() => inFirstTurn(bulk, call, 0, start)).toThrow('too-busy');
  expect(await inFirstTurn(callers.turnsOf('shop'), call, 0, start)).toBe('started');
  pass(aloneAfterMs);
  expect([await Promise.all(waiting), bulk.waitingBytes]).toEqual([['started', 'started'], 0]);
});

test.each([
  ['that was cancelled', { cancelled: true }],
  ['whose deadline has passed', { getDeadline: () => Date.now() - 1 }],
])('a waiting call %s does not start', async (_why, changed) => {
  submit('bulk', 1, { ms: allowances.alone.turnMs });
  const waiting = inFirstTurn(callers.turnsOf('bulk'), { ...call, ...changed }, 0, start);
  pass();
  await expect(waiting).rejects.toMatchObject({ refusal: { code: 'missed-turn' } });
});

test.each([
  ['that can all start in time', 90, 0, 0],
  ['of which most cannot start in time', 1_000, 840, 900],
])('in a burst of calls %s, only the excess is refused before its deadline', async (_what, count, earlyMin, earlyMax) => {
  using clock = jest.spyOn(performance, 'now');
  clock.mockImplementation(() => loop.timeMs);
  submit('bulk', 1, { ms: allowances.alone.turnMs });
  const timed = { ...call, getDeadline: () => Date.now() + 10_250 };
  const work = (): Promise<number> => Promise.resolve((loop.timeMs += 100));
  const refusalsMs: number[] = [];
  const bulk = callers.turnsOf('bulk');
  for (let n = 0; n < count; n++) Promise.resolve(inFirstTurn(bulk, timed, 0, work)).catch(() => refusalsMs.push(loop.timeMs));
  while (bulk.waitingBytes > 0) await Promise.resolve(pass());
  const earlyCount = refusalsMs.filter((ms) => ms < 9_000).length;
  expect(earlyCount).toBeGreaterThanOrEqual(earlyMin);
  expect(earlyCount).toBeLessThanOrEqual(earlyMax);
  expect(loop.timeMs).toBeGreaterThan(9_000);
});

test('a call that has missed its turn must not be repeated within the same deadline', () => {
  const { details } = rpcStatusOf(missedTurn(callers.turnsOf('bulk'), 5_000).refusal);
  expect(anyUnpack(details.at(-1)!, RetryInfoSchema)?.retryDelay?.seconds).toBe(6n);
});

test('the table reports the share of the time under a steady load, and the share fades afterwards', () => {
  while (loop.timeMs < 6 * workFadeMs) {
    submit('bulk', 1, { ms: 30 });
    pass(70);
  }
  expect(callers.loads()[0]!.timeShare).toBeCloseTo(0.3, 1);
  pass(6 * workFadeMs);
  expect(callers.loads()[0]!.timeShare).toBeCloseTo(0, 2);
});

test('a full table forgets the caller that has been silent longest', () => {
  for (let n = 0; n < callersMax; n++) callers.turnsOf(`caller ${n}`);
  pass(1_000);
  for (const name of ['caller 0', 'new']) callers.turnsOf(name);
  const names = callers.loads().map(({ caller }) => caller);
  expect([names.length, ...['caller 0', 'caller 1', 'new'].map((name) => names.includes(name))]).toEqual([
    callersMax,
    true,
    false,
    true,
  ]);
});

test.each([
  ['grows if even the fastest commit is slow', [80, 200], 4],
  ['stays small if only a backlog makes commits slow', [5, 200], 1],
])('the window %s', (_when, commitsMs, count) => {
  const bulk = callers.turnsOf('bulk');
  for (const ms of commitsMs) {
    const release = bulk.writes.add(1);
    pass(ms);
    release(true);
  }
  bulk.writes.add(1)(false);
  submit('shop');
  let added = 0;
  for (; !bulk.mustWait('write'); added++) bulk.writes.add(allowances.shared.writeWeightMax);
  expect(added).toBe(count);
});
