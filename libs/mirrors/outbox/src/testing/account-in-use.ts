import { deepEqual, equal, match, ok } from 'node:assert/strict';

import { type AccountInUse, type ConformanceCase, type Harness, rule, scanMs } from './conformance-harness.ts';

/** What a rule needs. `adoption`: a store that shows its values. `tags`: a store whose objects carry their stamps. `workloads`: services or functions. The others are methods of the account. */
type Need = 'adoption' | 'tags' | 'workloads' | 'manage' | 'addOddObjects' | 'delayLists' | 'denyWrites';

const existing = { POOL: '5432', HOST: 'db.internal', DEBUG: 'true' };

function inUse(need: Need, title: string, check: (harness: Harness, account: Required<AccountInUse>) => Promise<void>) {
  const checked = rule(`in an account in use, ${title}`, async (harness) => {
    for (const name of Object.keys(existing)) harness.cluster.plainNames.add(name);
    await check(harness, harness.target.inUse as Required<AccountInUse>);
  });
  return { need, ...checked };
}

/** Starts a mirror whose environment `shop` has the existing variables. */
async function start(harness: Harness): ReturnType<Harness['startLeader']> {
  harness.define({ deleteShareMaxPercent: 100 });
  const leader = await harness.startLeader();
  await write(harness, 'shop', existing);
  return leader;
}

async function write(harness: Harness, environment: string, variables: Readonly<Record<string, string>>): Promise<void> {
  harness.cluster.write(environment, variables);
  await harness.settled();
}

/** Seeds and adopts `shop`. Returns its objects from before. */
async function adopt(harness: Harness, account: AccountInUse): ReturnType<AccountInUse['inspect']> {
  await account.seed('shop', existing);
  const before = await account.inspect('shop');
  await start(harness);
  mustHaveNoFailure(harness);
  deepEqual(await stampsOf(account, 'shop'), [true]);
  return before;
}

async function leave(harness: Harness, way?: 'release'): Promise<void> {
  harness.cluster.undefine(1, way);
  await harness.settled();
  deepEqual(harness.cluster.heldOf(1), []);
}

function mustHaveNoFailure({ cluster }: Harness): void {
  deepEqual(
    cluster.reports.flatMap(({ kind, status }) => (kind === 'failed' ? status.reason : [])),
    [],
  );
}

/** The different values of `hasStamp`. */
async function stampsOf(account: AccountInUse, environment: string): Promise<boolean[]> {
  return [...new Set(Object.values(await account.inspect(environment)).map(({ hasStamp }) => hasStamp))];
}

function propertiesOf(objects: Awaited<ReturnType<AccountInUse['inspect']>>): unknown {
  return Object.fromEntries(Object.entries(objects).map(([key, { properties }]) => [key, properties]));
}

const rules = [
  inUse('adoption', 'the end of a mirror deletes what it created, and leaves the rest as it was', async (harness, account) => {
    const before = await adopt(harness, account);
    const { writes } = harness;
    await harness.advance(scanMs);
    equal(harness.writes, writes);
    await write(harness, 'mail', { AA: '1' });
    await leave(harness);
    deepEqual(await account.inspect('shop'), before);
    deepEqual(await harness.target.contents(['mail']), {});
  }),
  inUse('adoption', 'a write changes only the value, and a narrower selection releases the object', async (harness, account) => {
    const before = await adopt(harness, account);
    const changed = { POOL: '5433', HOST: 'other.internal', DEBUG: 'false' };
    await write(harness, 'shop', changed);
    harness.define({ prefix: 'mail' });
    await harness.settled();
    const { writes } = harness;
    await harness.advance(scanMs);
    equal(harness.writes, writes);
    deepEqual(await harness.target.contents(['shop']), { shop: changed });
    deepEqual(propertiesOf(await account.inspect('shop')), propertiesOf(before));
    deepEqual(await stampsOf(account, 'shop'), [false]);
  }),
  inUse('adoption', 'the removal of a variable or environment deletes its adopted objects', async (harness, account) => {
    await adopt(harness, account);
    await write(harness, 'shop', { HOST: existing.HOST });
    await harness.mustEqual(['shop']);
    harness.cluster.remove('shop');
    await harness.settled();
    deepEqual(await harness.target.contents(['shop']), {});
  }),
  inUse('adoption', 'a release keeps created and changed objects, also if the leader fails', async (harness, account) => {
    await adopt(harness, account);
    await write(harness, 'mail', { AA: '1' });
    await harness.target.changeExternally('shop', { HOST: 'edited' });
    const { writes } = harness;
    harness.onWrite = (number, when) => void (number === writes + 1 && when === 'after' && harness.kill());
    harness.cluster.undefine(1, 'release');
    await harness.advance(60_000);
    await harness.startLeader();
    await harness.settled();
    deepEqual(await harness.target.contents(['shop', 'mail']), { shop: { ...existing, HOST: 'edited' }, mail: { AA: '1' } });
    deepEqual([await stampsOf(account, 'shop'), await stampsOf(account, 'mail')], [[false], [false]]);
  }),
  inUse('adoption', 'a restore from before the adoption deletes nothing', async (harness, account) => {
    const before = await adopt(harness, account);
    harness.kill();
    harness.restore();
    harness.cluster.forget(1, 'shop');
    await harness.startLeader();
    await harness.advance(scanMs);
    deepEqual(await account.inspect('shop'), before);
  }),
  inUse('adoption', 'an object with a stamp of 0.5.0 stays if it may be older than its mirror', async (harness, account) => {
    harness.omitsOrigins = true;
    harness.cluster.sinceMs = Number.MAX_SAFE_INTEGER;
    const before = await adopt(harness, account);
    await leave(harness);
    deepEqual(await account.inspect('shop'), before);
  }),
  inUse('adoption', 'a mirror with another name adopts the objects of an abandoned one', async (harness, account) => {
    const before = await adopt(harness, account);
    harness.cluster.abandon(1);
    await harness.advance(1_000);
    harness.define({ name: 'next' });
    await harness.settled();
    mustHaveNoFailure(harness);
    await leave(harness);
    deepEqual(await account.inspect('shop'), before);
  }),
  inUse('tags', 'lost tags block no write, and leave no removed value', async (harness, account) => {
    await adopt(harness, account);
    harness.define({ deleteShareMaxPercent: 100, onDrift: 'report' });
    await harness.settled();
    for (const variables of [{ ...existing, HOST: 'new' }, { HOST: 'new' }]) {
      await harness.removeStamps('shop');
      deepEqual(await stampsOf(account, 'shop'), [false]);
      await write(harness, 'shop', variables);
      await harness.mustEqual(['shop']);
    }
    await harness.removeStamps('shop');
    harness.cluster.remove('shop');
    await harness.settled();
    const earlier = harness.target.definition.layout === 'blob' ? { ...existing, HOST: 'new' } : { HOST: existing.HOST };
    deepEqual(await harness.target.contents(['shop']), harness.target.hasObjectPerValue ? { shop: earlier } : {});
    mustHaveNoFailure(harness);
  }),
  inUse('tags', 'the drift policy decides about a changed value without tags', async (harness, account) => {
    await adopt(harness, account);
    harness.define({ onDrift: 'report' });
    await harness.settled();
    await harness.removeStamps('shop');
    await harness.target.changeExternally('shop', { HOST: 'edited' });
    await harness.advance(scanMs);
    equal(harness.cluster.reports.at(-1)?.status.state, 'UNSYNCED');
    equal((await harness.target.contents(['shop']))['shop']?.['HOST'], 'edited');
    harness.define({ onDrift: 'overwrite' });
    await harness.settled();
    await harness.mustEqual(['shop']);
  }),
  inUse(
    'workloads',
    'a workload keeps its settings and its own variables after the end of the mirror',
    async (harness, account) => {
      const before = await adopt(harness, account);
      await write(harness, 'shop', { ...existing, AA: '1' });
      await leave(harness);
      deepEqual(await harness.target.contents(['shop']), { shop: existing });
      deepEqual(propertiesOf(await account.inspect('shop')), propertiesOf(before));
      deepEqual(await stampsOf(account, 'shop'), [false]);
    },
  ),
  inUse('manage', 'an object that another system manages is not adopted', async (harness, account) => {
    await account.seed('shop', existing);
    await account.manage('shop');
    const { worker } = await start(harness);
    match(worker.status(1, 'shop', null)?.status.reason ?? '', /is managed by/);
    await leave(harness);
    equal(harness.writes, 0);
  }),
  inUse('manage', 'a mirror stops writing an object only if its new manager writes values', async (harness, account) => {
    await adopt(harness, account);
    const { writesValue } = await account.manage('shop');
    await write(harness, 'shop', { ...existing, HOST: 'ours' });
    equal((await harness.target.contents(['shop']))['shop']?.['HOST'], writesValue ? existing.HOST : 'ours');
  }),
  inUse('addOddObjects', 'odd objects of others stop no delivery, scan or withdrawal', async (harness, account) => {
    await account.addOddObjects('shop');
    await start(harness);
    await harness.advance(scanMs);
    await leave(harness);
    mustHaveNoFailure(harness);
    deepEqual(harness.errors, []);
    ok(harness.writes > 0, 'nothing was written');
  }),
  inUse(
    'delayLists',
    'a removed variable and a deleted mirror leave no value although lists are late',
    async (harness, account) => {
      await account.delayLists();
      await start(harness);
      await write(harness, 'shop', { HOST: existing.HOST });
      await harness.mustEqual(['shop']);
      // The mirror is deleted before the next delivery is reported.
      harness.cluster.beforeReports = () => Promise.reject(new Error('no quorum'));
      harness.cluster.write('shop', { HOST: existing.HOST, AA: '1' });
      await harness.until(() => harness.errors.length > 0);
      harness.cluster.beforeReports = () => Promise.resolve();
      await leave(harness);
      deepEqual(await harness.target.contents(['shop']), {});
    },
  ),
  inUse('denyWrites', 'a policy that denies writes is reported, and the old values stay', async (harness, account) => {
    const { worker } = await start(harness);
    await account.denyWrites(true);
    await write(harness, 'shop', { HOST: 'other.internal' });
    equal(worker.status(1, 'shop', null)?.status.state, 'TARGET_ERROR');
    await account.denyWrites(false);
    deepEqual(await harness.target.contents(['shop']), { shop: existing });
    await harness.advance(scanMs);
    await harness.mustEqual(['shop']);
  }),
];

/** The rules for a target in which other programs have objects and policies. `TargetUnderTest.inUse` must support the needs. */
export function inUseCases(...needs: readonly Need[]): readonly ConformanceCase[] {
  return rules.filter(({ need }) => needs.includes(need));
}
