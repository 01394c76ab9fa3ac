import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { TargetError } from './provider.ts';
import { Harness } from './testing/worker-harness.ts';

const [minuteMs, hourMs] = [60_000, 3_600_000];
let harness: Harness;
/** The minutes in which scans have begun. */
let scans: number[];
/** Runs at the start of each scan. */
let listing: () => Promise<void>;
let renewedValidityMs: number | undefined;

beforeEach(() => {
  harness = new Harness();
  harness.host.random = () => 0.5;
  [scans, listing, renewedValidityMs] = [[], () => Promise.resolve(), undefined];
  harness.open = (...parameters) => {
    const provider = harness.cloud.open(...parameters);
    const [owned, read] = [provider.ownedEnvironments.bind(provider), provider.read.bind(provider)];
    provider.ownedEnvironments = async function* (calls) {
      scans.push(Math.round(harness.host.nowMs() / minuteMs));
      await listing();
      yield* owned(calls);
    };
    provider.read = async (...query) => ({
      keys: (await read(...query)).keys.map((key) => ({ ...key, ...(renewedValidityMs && { renewedValidityMs }) })),
    });
    return provider;
  };
});
afterEach(() => Promise.all([...harness.workers.map((worker) => worker.stop(0)), harness.host.advance(0)]));

async function start(definition: Parameters<Harness['cluster']['define']>[1], leaderMs = 10 * minuteMs): Promise<void> {
  harness.cluster.define(1, definition);
  harness.cluster.write('prod', { A: '1' });
  await harness.startLeader({ scanIntervalMs: leaderMs });
}

test('a mirror with a long interval scans once after the interval of the leader, and then at its own', async () => {
  await start({ scanIntervalMs: 6 * hourMs });
  await harness.host.advance(13 * hourMs);
  expect(scans).toEqual([10, 370, 730]);
});

test('a new interval and the return to the default need no new leader', async () => {
  await start({});
  await harness.host.advance(15 * minuteMs);
  harness.cluster.define(1, { scanIntervalMs: 2 * minuteMs });
  await harness.host.advance(5 * minuteMs);
  harness.cluster.define(1, {});
  await harness.host.advance(25 * minuteMs);
  expect(scans).toEqual([10, 17, 19, 30, 40]);
});

test('a failed scan is repeated after the interval of the leader', async () => {
  await start({ scanIntervalMs: 6 * hourMs });
  listing = () => (scans.length < 3 ? Promise.reject(new TargetError('unavailable', 'no connection')) : Promise.resolve());
  await harness.host.advance(7 * hourMs);
  expect(scans).toEqual([10, 20, 30, 390]);
});

test('a scan that takes many intervals is followed by only one that was due', async () => {
  await start({ scanIntervalMs: minuteMs });
  listing = () => new Promise((resolve) => harness.host.after(scans.length === 1 ? 10.2 * minuteMs : 0, resolve));
  await harness.host.advance(12.5 * minuteMs);
  expect(scans).toEqual([1, 11, 12]);
});

test('a validity shortens a long interval of the leader', async () => {
  await start({ options: [{ key: 'validity_ms', value: String(24 * hourMs) }] }, 168 * hourMs);
  await harness.host.advance(7 * hourMs);
  expect(scans).toEqual([180, 360]);
});

test('versions that the mirror renews without the option shorten its interval', async () => {
  renewedValidityMs = 24 * hourMs;
  await start({ scanIntervalMs: 168 * hourMs });
  await harness.host.advance(7 * hourMs);
  expect(scans).toEqual([10, 190, 370]);
});
