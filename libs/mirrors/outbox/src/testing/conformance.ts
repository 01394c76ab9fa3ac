import { deepEqual, equal, ok } from 'node:assert/strict';

import { decodeUtf8 } from '@env-cli/support';

import { TargetError } from '../provider.ts';
import { StopSignal } from '../stop-signal.ts';
import { type ConformanceCase, finished, hiddenRule, type Rule, rule, scanMs, shownRule } from './conformance-harness.ts';

/** A secret value. It must not appear outside of the target. */
const secret = 's3cret-of-the-conformance-suite';

/** All rules. AWS Lambda does not accept variables with one letter, so the names have two. */
const allCases: readonly Rule[] = [
  rule('a target follows new, changed, removed and deleted variables of the committed state', async (harness) => {
    harness.define({ deleteShareMaxPercent: 100 });
    await harness.startLeader();
    const names = ['payments/prod', 'payments/prod/eu', 'shop'];
    harness.cluster.write('payments/prod', {
      DB_URL: 'postgres://a?b=c',
      LOG_LEVEL: 'info',
      UNICODE: 'ž🚀 "q" $HOME #1',
      LINES: 'a\nb',
      MARKED: '\uFEFFa byte order mark is a part of the value',
    });
    harness.cluster.write('payments/prod/eu', { REGION: 'eu' });
    harness.cluster.write('shop', { AA: '1' });
    await harness.settled();
    await harness.mustEqual(names);
    harness.cluster.write('payments/prod', { DB_URL: 'postgres://other', LOG_LEVEL: 'info' });
    harness.cluster.remove('shop');
    await harness.settled();
    await harness.mustEqual(names);
    deepEqual(harness.errors, []);
  }),
  rule('a similar name neither blocks nor changes the variables of a protected environment', async (harness) => {
    harness.define({ deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('payments-prod', { AA: 'similar' });
    await harness.settled();
    harness.cluster.protect('payments/');
    harness.cluster.write('payments/prod', { AA: 'approved' });
    await harness.settled();
    await harness.mustEqual(['payments/prod']);
    harness.cluster.write('payments-prod', { AA: 'changed' });
    await harness.settled();
    harness.cluster.write('payments-prod', { BB: 'added' });
    await harness.settled();
    await harness.advance(scanMs);
    await harness.mustEqual(['payments/prod']);
    harness.cluster.remove('payments-prod');
    await harness.settled();
    await harness.mustEqual(['payments/prod']);
    harness.cluster.write('payments/prod', { AA: 'next' });
    await harness.settled();
    await harness.mustEqual(['payments/prod']);
    deepEqual(harness.errors, []);
  }),
  rule('an unchanged revision, a scan and a new leader cause no write call', async (harness) => {
    harness.define();
    const first = await harness.startLeader();
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    await harness.settled();
    const { writes } = harness;
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    await harness.settled();
    await harness.advance(scanMs);
    first.kill();
    await harness.startLeader();
    await harness.advance(scanMs);
    equal(harness.writes, writes);
    ok(writes > 0, 'nothing was written at all');
  }),
  rule('every operation keeps the keys of other programs, and the status names the conflict', async (harness) => {
    await harness.target.changeExternally('shop', { AA: 'theirs' });
    harness.define({ deleteShareMaxPercent: 100 });
    const { worker } = await harness.startLeader();
    harness.cluster.write('shop', { AA: 'ours' });
    await harness.settled();
    equal(worker.status(1, 'shop', null)?.status.state, 'BLOCKED_BY_POLICY');
    harness.cluster.write('shop', { BB: 'ours' });
    await harness.settled();
    harness.cluster.remove('shop');
    await harness.settled();
    harness.cluster.undefine(1);
    await harness.settled();
    await harness.advance(scanMs);
    equal((await harness.target.contents(['shop']))['shop']?.['AA'], 'theirs');
  }),
  shownRule('a mirror takes over an existing key with the wanted value without writing it', async (harness) => {
    await harness.target.changeExternally('shop', { AA: '1' });
    harness.define({ deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('shop', { AA: '1' });
    await harness.settled();
    ok(harness.cluster.heldOf(1).every(({ failed }) => !failed));
    harness.cluster.write('shop', { AA: '2' });
    await harness.settled();
    await harness.mustEqual(['shop']);
  }),
  hiddenRule('an existing key whose value the mirror cannot see stays, also if it has the wanted value', async (harness) => {
    await harness.target.changeExternally('shop', { AA: '1' });
    harness.define({ deleteShareMaxPercent: 100 });
    const { worker } = await harness.startLeader();
    harness.cluster.write('shop', { AA: '1' });
    await harness.settled();
    equal(worker.status(1, 'shop', null)?.status.state, 'BLOCKED_BY_POLICY');
    equal(harness.writes, 0);
  }),
  rule('a source error deletes nothing at the target', async (harness) => {
    harness.define({ deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    await harness.settled();
    const before = await harness.target.contents(['shop']);
    const { writes } = harness;
    harness.cluster.unreadable.set('shop', { problem: 'a reference leads nowhere', refusals: [] });
    harness.cluster.write('shop', {});
    await harness.settled();
    await harness.advance(scanMs);
    deepEqual(await harness.target.contents(['shop']), before);
    equal(harness.writes, writes);
  }),
  shownRule('the policy overwrite replaces the change of another program', async (harness) => {
    harness.define({ onDrift: 'overwrite' });
    await harness.startLeader();
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    await harness.settled();
    await harness.target.changeExternally('shop', { AA: 'edited' });
    await harness.advance(scanMs);
    await harness.mustEqual(['shop']);
  }),
  shownRule('the policy report keeps and reports the change of another program', async (harness) => {
    harness.define({ onDrift: 'report' });
    const { worker } = await harness.startLeader();
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    await harness.settled();
    await harness.target.changeExternally('shop', { AA: 'edited' });
    await harness.advance(scanMs);
    equal((await harness.target.contents(['shop']))['shop']?.['AA'], 'edited');
    equal(worker.status(1, 'shop', null)?.status.state, 'UNSYNCED');
  }),
  rule('the policy report reports a key that another program deleted, and does not write it again', async (harness) => {
    harness.define({ onDrift: 'report' });
    const first = await harness.startLeader();
    harness.cluster.write('shop', { AA: '1' });
    await harness.settled();
    await harness.deleteExternally('shop');
    await harness.advance(scanMs);
    deepEqual(await harness.target.contents(['shop']), {});
    // A store that keeps deleted keys for some time blocks their names.
    ok(['UNSYNCED', 'BLOCKED_BY_POLICY'].includes(first.worker.status(1, 'shop', null)?.status.state ?? 'SYNCED'));
    first.kill();
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    harness.cluster.compact();
    await harness.startLeader();
    await harness.settled();
    equal((await harness.target.contents(['shop']))['shop']?.['AA'], undefined);
    ok(harness.cluster.heldOf(1)[0]?.failed, 'the deletion is no longer reported');
  }),
  shownRule('the policy import writes the change of another program to the cluster', async (harness) => {
    harness.define({ onDrift: 'import' });
    await harness.startLeader();
    harness.cluster.write('shop', { AA: '1', BB: '2' });
    await harness.settled();
    await harness.target.changeExternally('shop', { AA: 'edited' });
    await harness.advance(scanMs);
    await harness.settled();
    deepEqual(harness.cluster.selected(1).get('shop'), { AA: 'edited', BB: '2' });
    await harness.mustEqual(['shop']);
    deepEqual(harness.cluster.heldOf(1), [{ environment: 'shop', revision: harness.cluster.revision, failed: false }]);
  }),
  shownRule('a change that the cluster does not accept is kept and reported', async (harness) => {
    harness.define({ onDrift: 'import' });
    const { worker } = await harness.startLeader();
    harness.cluster.write('shop', { AA: '1' });
    await harness.settled();
    await harness.target.changeExternally('shop', { AA: harness.cluster.refusedImport });
    await harness.advance(scanMs);
    equal(worker.status(1, 'shop', null)?.status.state, 'UNSYNCED');
    deepEqual(harness.cluster.selected(1).get('shop'), { AA: '1' });
  }),
  rule('after the leader fails at any write call, the next leader completes the delivery', async (harness) => {
    harness.define({ deleteShareMaxPercent: 100 });
    const names = ['a', 'b'];
    let round = 0;
    // Each round ends the leader one call later, before or after that call, until a round needs no further call.
    for (let at = 1, deaths = 1; deaths > 0; at++) {
      deaths = 0;
      for (const when of ['before', 'after'] as const) {
        let died = false;
        round++;
        harness.cluster.write('a', { KK: `${round}`, [`N${round % 2}`]: 'x' });
        harness.cluster.write('b', { LL: `${round}` });
        const start = harness.writes;
        harness.onWrite = (number, place) => {
          if (died || number !== start + at || place !== when) return;
          died = true;
          harness.kill();
        };
        await harness.startLeader();
        await harness.until(() => died || harness.cluster.dueOf(1).length === 0);
        harness.onWrite = () => {};
        if (died) deaths++;
        harness.kill();
        await harness.startLeader();
        await harness.settled();
        await harness.mustEqual(names);
        harness.kill();
      }
    }
    ok(round > 2, 'no leader died at a write');
  }),
  rule('a mirror stops with an alarm if a later epoch of the cluster wrote to its target', async (harness) => {
    harness.define();
    const restored = await harness.startLeader(2);
    harness.cluster.write('shop', { AA: 'after the restore' });
    await harness.settled();
    restored.kill();
    await harness.startLeader(1);
    harness.cluster.write('shop', { AA: 'before the restore' });
    await harness.until(() => harness.alarms.length > 0);
    deepEqual(await harness.target.contents(['shop']), { shop: { AA: 'after the restore' } });
    deepEqual(harness.cluster.custodyChanges, [{ kind: 'fence', epoch: 2 }]);
    harness.cluster.takeBack(1, 3);
    await harness.settled();
    deepEqual(await harness.target.contents(['shop']), { shop: { AA: 'before the restore' } });
  }),
  rule(
    'the withdrawal policy leave keeps an environment at the target, and the mirror still owns it when it returns',
    async (harness) => {
      harness.define({ onLeave: 'leave' });
      await harness.startLeader();
      harness.cluster.write('shop', { AA: '1' });
      await harness.settled();
      harness.cluster.remove('shop');
      await harness.settled();
      deepEqual(await harness.target.contents(['shop']), { shop: { AA: '1' } });
      harness.cluster.write('shop', { AA: '2' });
      await harness.settled();
      await harness.mustEqual(['shop']);
    },
  ),
  rule('an environment that is deleted and created again exists at the target', async (harness) => {
    harness.define({ deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('shop', { AA: '1' });
    await harness.settled();
    harness.cluster.remove('shop');
    await harness.settled();
    deepEqual(await harness.target.contents(['shop']), {});
    harness.cluster.write('shop', { AA: '2' });
    await harness.settled();
    await harness.mustEqual(['shop']);
  }),
  rule('the delete brake stops the deletion of most keys, and raises an alarm', async (harness) => {
    harness.define();
    await harness.startLeader();
    const names = Array.from({ length: 6 }, (_, i) => `e${i}`);
    for (const name of names) harness.cluster.write(name, { AA: '1' });
    await harness.settled();
    harness.define({ prefix: 'e5' });
    await harness.until(() => harness.alarms.length > 0);
    deepEqual(Object.keys(await harness.target.contents(names)).toSorted(), names);
  }),
  rule('a dry run changes nothing, and no plan, status, event or report contains a value', async (harness) => {
    await harness.target.changeExternally('shop', { AA: secret });
    harness.define();
    const { worker } = await harness.startLeader();
    harness.cluster.write('shop', { AA: `${secret} 1`, BB: `${secret} 2` });
    await harness.settled();
    harness.define({ paused: true });
    await harness.advance(1_000);
    harness.cluster.write('shop', { AA: `${secret} 3`, BB: `${secret} 4` });
    const { writes } = harness;
    const planned = await finished(harness, worker.plan(1, ['shop']));
    equal(harness.writes, writes);
    const output = JSON.stringify([
      planned,
      harness.events,
      harness.cluster.reports,
      worker.status(1, 'shop', null),
      harness.alarms,
      harness.errors,
    ]);
    ok(!output.includes(secret), 'a value is in an output');
  }),
  rule('people can list the objects of every program, with environment, owner and the values of the mirror', async (harness) => {
    await harness.target.changeExternally('theirs', { BB: 'not ours' });
    harness.define();
    const { worker } = await harness.startLeader();
    harness.cluster.write('shop', { AA: '1', CC: 'ž 2' });
    await harness.settled();
    const [mirror] = await harness.cluster.mirrors();
    const { writes } = harness;
    const seen = await finished(
      harness,
      worker.withTarget(mirror!.definition, new StopSignal(), async (provider, calls) => {
        // The method is optional.
        if (provider.objects === undefined) return null;
        const owners = new Map<string | null, string | undefined>();
        for await (const { environment, variables, stamps } of provider.objects(
          { environment: null, withValues: false },
          calls,
        )) {
          equal(variables, null);
          owners.set(environment, (await stamps()).at(-1)?.mirror);
        }
        const values: Record<string, string> = {};
        for await (const { variables } of provider.objects({ environment: 'shop', withValues: true }, calls)) {
          for (const { name, value } of variables ?? []) values[name] = decodeUtf8(value);
        }
        return { owners: Object.fromEntries(owners), values };
      }),
    );
    equal(harness.writes, writes);
    if (seen === null) return;
    deepEqual(Object.keys(seen.owners).toSorted(), ['shop', 'theirs']);
    equal(seen.owners['theirs'], undefined);
    // Some stores keep only a hash of the owner. The name is then empty.
    ok(['', `${mirror!.namespace}/${mirror!.definition.name}`].includes(seen.owners['shop'] ?? 'none'));
    deepEqual(seen.values, harness.target.hidesValues === true ? {} : { AA: '1', CC: 'ž 2' });
  }),

  rule(
    'a test changes only its probe, which the mirror ignores, and removes the probe of an interrupted test',
    async (harness) => {
      const { hasWorkloads = false } = harness.target;
      harness.define({ onDrift: 'import' });
      const { worker } = await harness.startLeader();
      harness.cluster.write('shop', { AA: secret });
      await harness.settled();
      const { namespace, definition } = (await harness.cluster.mirrors())[0]!;
      const start = () => {
        harness.host.randomValue += 0.01;
        return worker.probe({ namespace, definition, hasWorkloads, environments: ['shop'] });
      };
      const probe = () => finished(harness, start());
      const before = harness.writes;
      const [{ steps, key: probeKey }, concurrent] = await finished(harness, Promise.all([start(), start()]));
      equal(concurrent.key, probeKey);
      deepEqual(
        steps.filter(({ result }) => result === 'failed'),
        [],
      );
      const checked = steps.filter(({ action, result }) => result === 'ok' && action !== 'restore').map(({ action }) => action);
      deepEqual(checked, hasWorkloads ? ['list', 'read'] : ['list', 'create', 'read', 'change', 'remove']);
      if (hasWorkloads) {
        equal(harness.writes, before);
        return;
      }

      const firstWrite = harness.writes + 1;
      harness.onWrite = (number) => {
        if (number > firstWrite) throw new TargetError('refused', 'the test is interrupted');
      };
      const interrupted = await probe();
      deepEqual(
        interrupted.remaining.map(({ key }) => key),
        [interrupted.key],
      );
      harness.onWrite = () => {};
      const { writes } = harness;
      await harness.advance(scanMs);
      equal(harness.writes, writes);
      deepEqual([...harness.cluster.selected(1).keys()], ['shop']);

      for (const cleanUps of [1, 0]) {
        const next = await probe();
        deepEqual(
          next.steps.filter(({ result }) => result !== 'ok'),
          [],
        );
        equal(next.steps.filter(({ action }) => action === 'clean-up').length, cleanUps);
        deepEqual(
          next.remaining.filter(({ state }) => state !== 'soft-deleted'),
          [],
        );
      }
      deepEqual(await harness.target.contents(['shop']), { shop: { AA: secret } });
    },
  ),

  rule('a new home finishes the deliveries of the earlier one, imports none of its values, and stops it', async (harness) => {
    const { cluster, target } = harness;
    harness.define({ onDrift: 'import', deleteShareMaxPercent: 100 });
    const leadAs = async (epoch: number): Promise<void> => {
      cluster.moveHome(1, epoch);
      await harness.startLeader();
    };
    const [changed, deleted, same] = ['payments/prod', 'payments/prod/eu', 'shop'];
    const names = [changed, deleted, same];
    for (const name of names) cluster.write(name, { AA: '1' });
    await leadAs(1);
    await harness.settled();
    harness.kill();

    cluster.write(changed, { AA: '2' });
    cluster.remove(deleted);
    // Some stores then have the new stamp with the earlier value.
    const { writes } = harness;
    harness.onWrite = (number) => {
      if (number === writes + 3 || number === writes + 4) throw new TargetError('unavailable', 'the connection was lost');
    };
    await leadAs(2);
    await harness.settled();
    await harness.until(() => harness.events.some(({ outcome }) => outcome === 'withdrawn'));
    harness.kill();

    cluster.forget(1, changed);
    cluster.write(same, { AA: 'late' });
    await leadAs(1);
    await harness.until(() => harness.events.some(({ environment, outcome }) => environment === same && outcome === 'stopped'));
    ok(harness.alarms[0]!.startsWith('a later home wrote'));
    deepEqual(await target.contents(names), { [changed]: { AA: '2' }, [same]: { AA: '1' } });
  }),
];

/** The rules for all providers. */
export const conformanceCases: readonly ConformanceCase[] = allCases.filter(({ values }) => values !== 'hidden');

/** The rules for targets that hide their values. */
export const hiddenValueCases: readonly ConformanceCase[] = allCases.filter(({ values }) => values !== 'shown');
