import type { MirrorDefinition } from '@env-cli/mirroring';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { newForecast } from './forecast.ts';
import { NotDelivering } from './outbox-worker.ts';
import { type ProviderContext, TargetError } from './provider.ts';
import type { RunProgress } from './run-progress.ts';
import { StopSignal } from './stop-signal.ts';
import { Harness, type Process } from './testing/worker-harness.ts';

let harness: Harness;
let leader: Process;

beforeEach(async () => {
  harness = new Harness();
  leader = await harness.startLeader();
});
afterEach(() => Promise.all([leader.worker.stop(0), harness.host.advance(0)]));

async function deliver(definition: Partial<MirrorDefinition> = {}): Promise<void> {
  harness.cluster.write('a', { A: '1', B: '2' });
  harness.cluster.write('b', { A: '3' });
  harness.cluster.define(1, definition);
  await harness.settled();
}

const mirror = async () => (await harness.cluster.mirrors())[0]!;
const look = () => [leader.worker.status(1, 'a', null)?.status.state, leader.worker.scanStatus(1)?.repairingCount];
const drift = () => leader.events.flatMap((event) => event.drift ?? []);
const observedMs = () => leader.worker.scanStatus(1)?.observedMs;

function fail(pattern: RegExp, failure: 'unavailable' | 'refused' = 'unavailable'): void {
  harness.cloud.before = (call) =>
    pattern.test(call) ? Promise.reject(new TargetError(failure, 'no access')) : Promise.resolve();
}

function heal(): void {
  harness.cloud.before = () => Promise.resolve();
}

async function run(work: (progress: RunProgress) => Promise<void>) {
  const seen = { compared: 0, problems: [] as string[] };
  let hasEnded = false;
  const working = work({
    stopSignal: new StopSignal(),
    compared: () => seen.compared++,
    advanced: () => undefined,
    skipped: (problem) => seen.problems.push(problem),
  }).finally(() => (hasEnded = true));
  await Promise.all([working, harness.host.until(() => hasEnded)]);
  return seen;
}

const repair = (overwrite = false, environments: string[] | null = null) =>
  run(async (progress) => leader.worker.repair(await mirror(), { environments, overwrite }, progress));

/** A paused mirror does not carry out what the forecast counts. */
async function forecastOf(definition: Partial<MirrorDefinition>, names: readonly string[]) {
  harness.cluster.define(1, { ...definition, paused: true });
  const request = { mirror: await mirror(), source: harness.cluster, environments: new Set(names), forecast: newForecast() };
  return { ...(await run((progress) => leader.worker.forecast(request, progress))), ...request.forecast };
}

describe('repairs', () => {
  test('a repair names changed and deleted objects, and covers only the requested environments', async () => {
    await deliver();
    harness.cloud.changeExternally('a--A', 'x');
    harness.cloud.secrets.delete('a--B');
    harness.cloud.changeExternally('b--A', 'x');
    await repair(false, ['a']);
    expect(harness.cloud.values()).toEqual({ 'a--A': '1', 'a--B': '2', 'b--A': 'x' });
    expect(drift()).toEqual([
      { key: 'a--A', variables: ['A'], deleted: false, repaired: true },
      { key: 'a--B', variables: ['B'], deleted: true, repaired: true },
    ]);
  });

  test('new and changed variables are not drift', async () => {
    await deliver();
    harness.cluster.write('a', { A: 'new', C: 'new' });
    await harness.settled();
    expect([await repair(), drift()]).toEqual([{ compared: 2, problems: [] }, []]);
  });

  test('a request to overwrite outlasts a failed attempt, but does not change the policy', async () => {
    await deliver({ onDrift: 'report' });
    harness.cloud.changeExternally('a--A', 'x');
    fail(/^write/);
    await repair(true);
    expect(drift()).toEqual([]);
    heal();
    await harness.host.advance(60_000);
    expect(harness.cloud.values()['a--A']).toBe('1');
    harness.cloud.changeExternally('a--A', 'y');
    await repair();
    expect(harness.cloud.values()['a--A']).toBe('y');
    expect(drift().map(({ repaired }) => repaired)).toEqual([true, false]);
  });

  test('a failing repair stays in the status during its next attempt, until it succeeds', async () => {
    await deliver();
    harness.cloud.changeExternally('a--A', 'x');
    fail(/^write/);
    await repair();
    const seen = [look()];
    harness.cloud.before = async (call) => void (call.startsWith('write') && seen.push(look()));
    await harness.host.advance(60_000);
    expect([...seen, look()]).toEqual([
      ['TARGET_ERROR', 1],
      ['TARGET_ERROR', 1],
      [undefined, 0],
    ]);
  });

  test('a repair reads the target again after a delivery that was already running', async () => {
    await deliver();
    const gate = Promise.withResolvers<void>();
    harness.cloud.before = (call) => (call === 'write a--C' ? gate.promise : Promise.resolve());
    harness.cluster.write('a', { A: '1', B: '2', C: '3' });
    await harness.host.until(() => harness.cloud.calls.includes('write a--C'));
    harness.cloud.changeExternally('a--A', 'x');
    harness.host.after(200, gate.resolve);
    await repair();
    expect(harness.cloud.values()['a--A']).toBe('1');
  });

  test('the status has the cause of a failed scan until a scan succeeds', async () => {
    await deliver();
    fail(/^list/, 'refused');
    await harness.host.advance(750_000);
    expect(leader.worker.scanStatus(1)?.failure?.reason).toBe('no access');
    heal();
    await repair();
    expect(leader.worker.scanStatus(1)?.failure).toBeNull();
  });

  test('a target counts as observed only after a complete scan, and not while its scans fail', async () => {
    await deliver();
    expect(observedMs()).toBeNull();
    await harness.host.advance(750_000);
    expect(observedMs()).toBeGreaterThanOrEqual(750_000);
    fail(/^list/, 'refused');
    await harness.host.advance(750_000);
    expect(observedMs()).toBeNull();
  });

  test('a repair needs a worker with the present definition, and a paused mirror compares nothing', async () => {
    await deliver();
    const { id, definition } = await mirror();
    const changed = { id, definition: { ...definition, onDrift: 'report' } } as const;
    await expect(
      run((progress) => leader.worker.repair(changed, { environments: null, overwrite: false }, progress)),
    ).rejects.toThrow(NotDelivering);
    harness.cluster.define(1, { paused: true });
    await harness.host.advance(1_000);
    expect(await repair()).toEqual({ compared: 0, problems: ['the mirror is paused'] });
  });
});

test('a worker does not serve the outbox rows of a newer definition with its old policy', async () => {
  await deliver({ deleteShareMaxPercent: 100 });
  const definitions = harness.cluster.mirrors.bind(harness.cluster);
  harness.cluster.mirrors = () => new Promise((resolve) => harness.host.after(250, () => resolve(definitions())));
  harness.cluster.define(1, { prefix: 'b', onLeave: 'leave' });
  await harness.settled();
  expect(Object.keys(harness.cloud.values())).toHaveLength(3);
});

test('a mirror learns nothing about a mirror of other environments through its name', async () => {
  const found: (string | undefined)[] = [];
  const other = new Harness();
  other.cluster.define(1, { name: 'workloads', prefix: 'blog/', paused: true });
  other.cluster.define(2, { name: 'own', prefix: 'blog/prod', paused: true });
  other.cluster.define(3, { name: 'hidden', prefix: 'hr/', paused: true });
  let definitionOf: ProviderContext['definitionOf'];
  other.open = (definition, context) => {
    if (definition.name === 'workloads') ({ definitionOf } = context);
    return other.cloud.open(definition, context);
  };
  const { worker } = await other.startLeader();
  for (const name of ['own', 'hidden']) found.push((await definitionOf!(name))?.name);
  await Promise.all([worker.stop(0), other.host.advance(0)]);
  expect(found).toEqual(['own', undefined]);
});

describe('forecasts', () => {
  test("a forecast does not confirm a guess about an object that a former mirror has left for another team's environment", async () => {
    await deliver();
    harness.cloud.restamp('a--A', 'mine--KEY', { mirror: 'default/former', environment: 'theirs' }, 'right');
    harness.cluster.hiddenEnvironments.add('theirs');
    const results = [];
    for (const KEY of ['wrong', 'right']) {
      harness.cluster.define(1, { paused: true });
      harness.cluster.write('mine', { KEY });
      results.push(await forecastOf({}, ['mine']));
    }
    expect(results).toMatchObject([{ objects: { adopt: 0, block: 1 } }, results[0]!]);
  });

  test('a forecast writes nothing, and counts the steps that the mirror then makes', async () => {
    harness.cloud.changeExternally('b--A', '3');
    await deliver();
    harness.cloud.changeExternally('a--A', 'drift');
    harness.cloud.changeExternally('a2--SAME', '1');
    harness.cloud.changeExternally('a2--OTHER', 'x');
    harness.cluster.define(1, { paused: true });
    harness.cluster.write('a', { A: '1' });
    harness.cluster.write('a2', { SAME: '1', OTHER: '2', NEW: '3' });
    harness.cloud.calls.length = 0;
    expect(await forecastOf({ prefix: 'a' }, ['a', 'a2', 'b'])).toMatchObject({
      objects: { create: 1, change: 1, adopt: 1, block: 1, release: 1, delete: 1 },
      blockReasons: [expect.stringMatching(/^a2--OTHER: /)],
      braked: false,
    });
    expect(harness.cloud.writes()).toEqual([]);
    harness.cluster.define(1, { prefix: 'a', deleteShareMaxPercent: 100 });
    await harness.settled();
    expect(
      harness.cloud
        .writes()
        .map((call) => call.split(' ')[1]!)
        .toSorted(),
    ).toEqual(['a--A', 'a--B', 'a2--NEW', 'a2--SAME', 'b--A']);
  });

  test('a forecast includes the leftovers that a scan would delete, and the delete brake', async () => {
    await deliver();
    harness.cluster.forget(1, 'a');
    expect(await forecastOf({}, ['b'])).toMatchObject({ environments: 2, objects: { delete: 2 }, braked: true });
  });

  test('a forecast reads each of 3,000 objects once, and gives up early if the target fails', async () => {
    const names = Array.from({ length: 300 }, (_, at) => `e${at}`);
    for (const name of names)
      harness.cluster.write(name, Object.fromEntries(Array.from({ length: 10 }, (_, at) => [`V${at}`, 'v'])));
    expect(await forecastOf({}, names)).toMatchObject({ compared: 300, objects: { create: 3_000 } });
    expect(harness.cloud.calls.splice(0)).toHaveLength(3_000 + 300 + 1);
    fail(/./);
    expect(await forecastOf({}, names)).toMatchObject({ compared: 0, problems: expect.arrayContaining(['e0: no access']) });
    expect(harness.cloud.calls.length).toBeLessThan(50);
  });
});

test('a release also removes the stamps of an environment that the cluster has lost', async () => {
  await deliver();
  harness.cluster.forget(1, 'a');
  harness.cluster.undefine(1, 'release');
  await harness.settled();
  expect([...harness.cloud.secrets.values()].map(({ stamp }) => stamp)).toEqual([null, null, null]);
});
