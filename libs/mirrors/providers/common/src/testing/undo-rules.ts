/** The rules for stores with a reversible removal. Their targets need an account in use. */
import { deepEqual, equal, ok } from 'node:assert/strict';

import type { MirrorDefinition } from '@env-cli/mirroring';
import type { TargetUnderTest } from '@env-cli/outbox/testing';

import { hash, StoreHarness } from './store-harness.ts';

type Variables = Readonly<Record<string, string>>;

/** `disable` disables the newest version of the object with the variable PORT, as a person does. */
type Target = TargetUnderTest & { readonly disable?: () => Promise<unknown> };

const direct = <T>(call: (signal: AbortSignal) => Promise<T>) => call(new AbortController().signal);
const scanMs = 1_500_000;
const existing = { HOST: 'db', PORT: '5432', SSL: 'true' };

/** A mirror of the environment `shop`. */
class Shop extends StoreHarness {
  readonly target: Target;

  constructor(target: Target) {
    super(target.open);
    this.target = target;
  }

  /** Returns the objects from before the mirror. */
  async start(origin: 'adopted' | 'created', over: Partial<MirrorDefinition> = {}) {
    if (origin === 'adopted') await this.target.inUse!.seed('shop', existing);
    const before = origin === 'adopted' ? await this.objects() : {};
    this.define({ ...this.target.definition, deleteShareMaxPercent: 100, onDrift: 'report', ...over });
    await this.startLeader();
    await this.deliver(existing);
    return before;
  }

  /** Null deletes the environment. Returns the state of the delivery. */
  async deliver(variables: Variables | null) {
    this.commit(variables);
    await this.settled();
    return this.cluster.reports.at(-1)!.status.state;
  }

  commit(variables: Variables | null): void {
    if (variables === null) this.cluster.remove('shop');
    else this.cluster.write('shop', variables);
  }

  async end(): Promise<void> {
    this.cluster.undefine(1);
    await this.settled();
  }

  async removeStamps(): Promise<void> {
    const { namespace, definition } = (await this.cluster.mirrors())[0]!;
    const provider = this.target.open(definition, {
      owner: { clusterId: 'c0ffee', mirror: `${namespace}/${definition.name}` },
      hash,
    });
    const calls = { read: direct, write: direct };
    const { keys } = await provider.read('shop', [], calls);
    await provider.apply(
      keys.map((found) => ({ kind: 'release', key: found.key, found })),
      calls,
    );
    await provider.close();
  }

  objects() {
    return this.target.inUse!.inspect('shop');
  }

  async values(): Promise<Variables> {
    return (await this.target.contents(['shop']))['shop'] ?? {};
  }

  async mustKeepProperties(before: Awaited<ReturnType<Shop['objects']>>): Promise<void> {
    await this.end();
    const after = await this.objects();
    for (const [key, { properties }] of Object.entries(before)) deepEqual(after[key]?.properties, properties);
  }
}

function rule(title: string, check: (shop: Shop) => Promise<void>) {
  const run = async (target: Target): Promise<void> => {
    const shop = new Shop(target);
    try {
      await check(shop);
    } finally {
      await shop.close();
      await target.close();
    }
  };
  return { title, run };
}

export const undoRules = [
  rule('the undo of a removal returns the same adopted objects without a new version', async (shop) => {
    const before = await shop.start('adopted');
    await shop.deliver(null);
    const { writes } = shop;
    await shop.advance(scanMs);
    deepEqual([await shop.values(), shop.writes], [{}, writes]);
    equal(await shop.deliver(existing), 'SYNCED');
    await shop.end();
    deepEqual(await shop.objects(), before);
  }),
  rule('the undo of several removals of variables keeps their types and settings', async (shop) => {
    const before = await shop.start('adopted');
    const changed = { ...existing, PORT: '1' };
    for (const variables of [{ HOST: 'db', SSL: 'true' }, { HOST: 'db' }, { HOST: 'other' }, changed]) {
      equal(await shop.deliver(variables), 'SYNCED');
      deepEqual(await shop.values(), variables);
    }
    await shop.mustKeepProperties(before);
  }),
  rule('a new value after the removal of an environment keeps the types and settings', async (shop) => {
    const before = await shop.start('adopted');
    const changed = { ...existing, PORT: '1' };
    await shop.deliver(null);
    deepEqual([await shop.deliver(changed), await shop.values()], ['SYNCED', changed]);
    await shop.mustKeepProperties(before);
  }),
  rule('a new leader finishes a removal and its undo after each call', async (shop) => {
    const before = await shop.start('adopted');
    for (const calls of [1, 2, 3, 4])
      for (const variables of [null, existing]) {
        const last = shop.writes + calls;
        shop.fault = (number, send) => send().finally(() => number === last && shop.kill());
        shop.commit(variables);
        await shop.advance(60_000);
        shop.fault = (_number, send) => send();
        shop.kill();
        await shop.startLeader();
        await shop.settled();
        deepEqual(await shop.values(), variables ?? {});
      }
    await shop.end();
    deepEqual(await shop.objects(), before);
  }),
];

/** Further rules for stores in which a person can disable a version. */
export const disabledRules = [
  rule('the end of a mirror leaves removed objects unreadable, and the next mirror can undo the removal', async (shop) => {
    const before = await shop.start('adopted');
    await shop.deliver(null);
    await shop.end();
    deepEqual(await shop.values(), {});
    shop.define({ ...shop.target.definition, name: 'next' });
    equal(await shop.deliver(existing), 'SYNCED');
    await shop.end();
    deepEqual(await shop.objects(), before);
  }),
  rule('a disabled object that has lost its stamp stays disabled through an undo, until it gets a new value', async (shop) => {
    await shop.start('adopted', { onDrift: 'overwrite' });
    await shop.target.disable!();
    await shop.removeStamps();
    await shop.advance(scanMs);
    deepEqual([await shop.deliver(null), await shop.deliver(existing)], ['SYNCED', 'UNSYNCED']);
    equal(await shop.deliver({ ...existing, PORT: '1' }), 'SYNCED');
    deepEqual(await shop.values(), { ...existing, PORT: '1' });
  }),
  ...(['adopted', 'created'] as const).map((origin) =>
    rule(`a disabled ${origin} object stays disabled through scans and an undo, until it gets a new value`, async (shop) => {
      const before = await shop.start(origin, { onDrift: 'overwrite' });
      await shop.target.disable!();
      await shop.advance(scanMs);
      ok(!('PORT' in (await shop.values())), 'a scan has written the disabled value');
      equal(await shop.deliver(null), 'SYNCED');
      equal(await shop.deliver(existing), 'UNSYNCED');
      ok(!('PORT' in (await shop.values())), 'an undo has written the disabled value');
      equal(await shop.deliver({ ...existing, PORT: '1' }), 'SYNCED');
      deepEqual(await shop.values(), { ...existing, PORT: '1' });
      if (origin === 'adopted') await shop.mustKeepProperties(before);
    }),
  ),
];

/** Further rules for such stores with one object for each variable. */
export const disabledVariableRules = [
  rule('a disabled value stays unreadable under a new name, until the variable gets a new value', async (shop) => {
    await shop.start('created', { onDrift: 'overwrite' });
    await shop.target.disable!();
    const { PORT, ...others } = existing;
    equal(await shop.deliver({ ...others, LISTEN: PORT }), 'UNSYNCED');
    await shop.advance(scanMs);
    deepEqual(await shop.values(), others);
    equal(await shop.deliver({ ...others, LISTEN: '1' }), 'SYNCED');
    deepEqual(await shop.values(), { ...others, LISTEN: '1' });
  }),
];
