import { deepEqual, equal, ok } from 'node:assert/strict';

import type { MirrorLayout } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';
import type { TargetUnderTest } from '@env-cli/outbox/testing';

import type { TargetDefinition } from '../mirror-provider.ts';
import { StoreHarness } from './store-harness.ts';

/** An object store and another program that uses it. Each case gets an empty store. */
export interface StoreUnderTest extends TargetUnderTest {
  /** The definition of the same target with other options, by their keys. */
  definitionWith(options: Readonly<Record<string, string>>, layout: MirrorLayout): TargetDefinition;
  /** Whether the store holds empty values in the layout `per-variable`. */
  readonly acceptsEmptyValues: boolean;
  /** A name template that writes `A_B` and `A.B` as `a-b`. */
  readonly foldingTemplate: string;
  /** The highest number of calls for each write of a key. */
  readonly writeCallsPerKey: number;
  /** The highest number of keys that one call writes. Defaults to 1. */
  readonly keysPerWriteCall?: number;
}

/** A situation, in the layout in which it can arise. */
export interface StoryCase {
  readonly title: string;
  readonly layout: MirrorLayout;
  /** Rejects if the store does not handle the situation. */
  readonly run: (store: StoreUnderTest) => Promise<void>;
}

const value = 'hunter2-hunter2';
const scanMs = 1_500_000;

function story(
  title: string,
  layout: MirrorLayout,
  check: (harness: StoreHarness, store: StoreUnderTest) => Promise<void>,
): StoryCase {
  return {
    title,
    layout,
    run: async (store: StoreUnderTest) => {
      const harness = new StoreHarness(store.open);
      try {
        await check(harness, store);
      } finally {
        await harness.close();
      }
    },
  };
}

/** Refuses calls above a rate, on the test clock. */
class Quota {
  refused = 0;
  readonly #perSecond: number;
  readonly #nowMs: () => number;
  #free: number;
  #atMs: number;

  constructor(perSecond: number, nowMs: () => number) {
    this.#perSecond = perSecond;
    this.#nowMs = nowMs;
    this.#free = Math.max(1, perSecond);
    this.#atMs = nowMs();
  }

  take(): boolean {
    const nowMs = this.#nowMs();
    this.#free = Math.min(Math.max(1, this.#perSecond), this.#free + ((nowMs - this.#atMs) * this.#perSecond) / 1_000);
    this.#atMs = nowMs;
    if (this.#free < 1) {
      this.refused++;
      return false;
    }
    this.#free--;
    return true;
  }
}

/** The situations that users of comparable products report most often. Every object store must pass them. */
export const storyCases: readonly StoryCase[] = [
  story(
    'an empty value that the store does not accept is refused before a call, and the key keeps its value',
    'per-variable',
    async (harness, store) => {
      harness.define(store.definition);
      const worker = await harness.startLeader();
      harness.cluster.write('shop', { A: '1', B: 'full' });
      await harness.settled();
      harness.cluster.write('shop', { A: '2', B: '' });
      await harness.settled();
      const found = (await store.contents(['shop']))['shop'];
      deepEqual(found, { A: '2', B: store.acceptsEmptyValues ? '' : 'full' });
      if (store.acceptsEmptyValues) return;
      const refused = worker.status(1, 'shop', null)?.status.variables;
      deepEqual(
        refused?.map(({ variable, state }) => [variable, state]),
        [['B', 'BLOCKED_BY_POLICY']],
      );
      ok(harness.cluster.heldOf(1)[0]?.failed);
    },
  ),
  story('an empty value can be skipped, and the environment counts as delivered', 'per-variable', async (harness, store) => {
    if (store.acceptsEmptyValues) return;
    harness.define(store.definitionWith({ empty_values: 'skip' }, 'per-variable'));
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1', B: '' });
    await harness.settled();
    deepEqual(await store.contents(['shop']), { shop: { A: '1' } });
    equal(harness.cluster.heldOf(1)[0]?.failed, false);
  }),
  story('an empty value can be replaced by a configured value', 'per-variable', async (harness, store) => {
    if (store.acceptsEmptyValues) return;
    harness.define(store.definitionWith({ empty_values: 'replace', empty_replacement: '(empty)' }, 'per-variable'));
    await harness.startLeader();
    harness.cluster.write('shop', { A: '' });
    await harness.settled();
    deepEqual(await store.contents(['shop']), { shop: { A: '(empty)' } });
  }),
  story('an object with all variables of an environment contains empty values', 'blob', async (harness, store) => {
    harness.define(store.definition);
    await harness.startLeader();
    harness.cluster.write('shop', { A: '', B: 'x' });
    await harness.settled();
    deepEqual(await store.contents(['shop']), { shop: { A: '', B: 'x' } });
  }),
  story(
    'two variables with the same name at the target are refused, and the status names both',
    'per-variable',
    async (harness, store) => {
      harness.define(store.definitionWith({ name_template: store.foldingTemplate }, 'per-variable'));
      const worker = await harness.startLeader();
      harness.cluster.write('shop', { DB_URL: 'one', 'DB.URL': 'another', PORT: '1' });
      await harness.settled();
      const refused = worker.status(1, 'shop', null)?.status.variables;
      const reason = 'DB.URL and DB_URL have the same name at the target: rename all but one';
      deepEqual(
        refused?.map((each) => [each.variable, each.reason]),
        [
          ['DB.URL', reason],
          ['DB_URL', reason],
        ],
      );
      deepEqual(Object.values((await store.contents(['shop']))['shop'] ?? {}), ['1']);
    },
  ),
  story(
    '44 writes arrive at a target that accepts 3 calls a second, although the leader fails',
    'per-variable',
    async (harness, store) => {
      const quota = new Quota(3, () => harness.host.nowMs());
      harness.fault = async (_number, send) => {
        if (quota.take()) return send();
        throw new TargetError('throttled', 'too many calls', 1_000);
      };
      harness.define(store.definition);
      await harness.startLeader();
      const keyCount = 44 * (store.keysPerWriteCall ?? 1);
      const variables = Object.fromEntries(Array.from({ length: keyCount }, (_, i) => [`KEY_${i}`, `${i}`]));
      harness.cluster.write('shop', variables);
      await harness.until(() => harness.writes - quota.refused >= 20 * store.writeCallsPerKey);
      harness.kill();
      await harness.startLeader();
      await harness.settled();
      deepEqual(await store.contents(['shop']), { shop: variables });
      // A key whose response was lost with the leader can be written twice.
      ok(harness.writes - quota.refused <= (44 + 16) * store.writeCallsPerKey, 'keys were written again');
    },
  ),
  story('the status names every variable that a partial failure left behind', 'per-variable', async (harness, store) => {
    let left = 3;
    harness.fault = async (_number, send) => {
      if (left-- > 0) return send();
      throw new TargetError('refused', 'access denied');
    };
    harness.define(store.definition);
    const worker = await harness.startLeader();
    const names = Array.from({ length: 8 * (store.keysPerWriteCall ?? 1) }, (_, i) => `KEY_${i}`).toSorted();
    harness.cluster.write('shop', Object.fromEntries(names.map((name) => [name, value])));
    await harness.settled();
    const written = Object.keys((await store.contents(['shop']))['shop'] ?? {});
    const status = worker.status(1, 'shop', null)?.status;
    const failed = status?.variables.filter(({ state }) => state === 'TARGET_ERROR').map(({ variable }) => variable) ?? [];
    // A key whose stamp could not be written is in both lists.
    deepEqual([...new Set([...written, ...failed])].toSorted(), names);
    ok(failed.length >= names.length / 2, 'no failure was reported');
    ok(!(harness.output() + JSON.stringify(status)).includes(value), 'a value is in an output');
  }),
  story(
    'a promotion writes only changed variables, and keeps those of other programs',
    'per-variable',
    async (harness, store) => {
      await store.changeExternally('prod', { HAND_MADE: 'only here' });
      harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
      await harness.startLeader();
      harness.cluster.write('staging', { IMAGE: 'v2', DB_URL: 'postgres://staging' });
      harness.cluster.write('prod', { IMAGE: 'v1', DB_URL: 'postgres://prod' });
      await harness.settled();
      harness.writes = 0;
      harness.cluster.write('prod', { IMAGE: 'v2', DB_URL: 'postgres://prod' });
      await harness.settled();
      deepEqual(await store.contents(['prod', 'staging']), {
        prod: { HAND_MADE: 'only here', IMAGE: 'v2', DB_URL: 'postgres://prod' },
        staging: { IMAGE: 'v2', DB_URL: 'postgres://staging' },
      });
      ok(harness.writes > 0 && harness.writes <= store.writeCallsPerKey, `${harness.writes} calls were made for one variable`);
    },
  ),
  story('a write whose response was lost is completed, and the value is right', 'per-variable', async (harness, store) => {
    harness.define(store.definition);
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    let lost = false;
    harness.fault = async (_number, send) => {
      const result = await send();
      if (lost) return result;
      lost = true;
      throw new TargetError('connection-lost', 'the connection was closed');
    };
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    deepEqual(await store.contents(['shop']), { shop: { A: '2' } });
    harness.writes = 0;
    await harness.advance(scanMs);
    equal(harness.writes, 0);
    equal(harness.cluster.heldOf(1)[0]?.failed, false);
  }),
  story('a variable that was removed and returns is written again', 'per-variable', async (harness, store) => {
    harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
    await harness.startLeader();
    for (const variables of [{ A: '1', B: '1' }, { A: '1' }, { A: '1', B: '2' }]) {
      harness.cluster.write('shop', variables);
      await harness.settled();
      deepEqual(await store.contents(['shop']), { shop: variables });
    }
  }),
];
