import { deepEqual, equal, ok } from 'node:assert/strict';
import { createHmac } from 'node:crypto';

import type { MirrorDefinition } from '@env-cli/mirroring';
import { decodeUtf8 } from '@env-cli/support';

import { FakeCluster } from './fake-cluster.ts';
import { FakeHost } from './fake-host.ts';
import { defaultOutboxLimits } from '../outbox-limits.ts';
import type { AttemptEvent } from '../ports.ts';
import { type CloudProvider, type OpenProvider, type ReadCalls, TargetError, type WriteCalls } from '../provider.ts';
import { OutboxWorker } from '../outbox-worker.ts';
import { StopSignal } from '../stop-signal.ts';

/** A target and another program that uses it. Each case gets an empty target. */
export interface TargetUnderTest {
  /** The parts of the mirror's definition that say where it writes. */
  readonly definition: Pick<MirrorDefinition, 'provider' | 'targetKey' | 'options' | 'layout'>;
  readonly open: OpenProvider;
  /** The variables at the target of those environments that have any. */
  contents(environments: readonly string[]): Promise<Readonly<Record<string, Readonly<Record<string, string>>>>>;
  /** Changes variables of an environment as another program would. Other variables and all stamps stay. */
  changeExternally(environment: string, variables: Readonly<Record<string, string>>): Promise<void>;
  /**
   * Deletes the keys of an environment as an operator would. Absent: a second instance of the provider deletes them. That is not
   * enough for a provider that records its own deletions.
   */
  deleteExternally?(environment: string): Promise<void>;
  /**
   * Whether the target never shows its values to the provider, and nothing can change them. The provider then trusts the hash in the stamp.
   * Defaults to false.
   */
  readonly hidesValues?: boolean;
  /** Whether the keys are running workloads. Defaults to false. */
  readonly hasWorkloads?: boolean;
  /** Awaited before each call to a real store, because the test clock does not slow these calls down. */
  beforeCall?(): Promise<void>;
  close(): Promise<void>;
}

/** A rule that every provider must follow. */
export interface ConformanceCase {
  readonly title: string;
  /** Rejects if the target does not follow the rule. */
  readonly run: (target: TargetUnderTest) => Promise<void>;
}

const clusterId = 'c0ffee';

/** A secret value. It must not appear outside of the target. */
const secret = 's3cret-of-the-conformance-suite';

/** Time on the test clock in which a scan starts and ends, in milliseconds. */
const scanMs = 1_500_000;

/** HMAC-SHA-256 with a test key. */
function hash(bytes: Uint8Array): string {
  return createHmac('sha256', 'the key of the conformance suite').update(bytes).digest('hex');
}

interface Leader {
  readonly worker: OutboxWorker;
  readonly kill: () => void;
}

/** A cluster in memory, its clock and the target. The clock stops during calls to the target. */
class Harness {
  readonly host = new FakeHost();
  readonly cluster = new FakeCluster();
  readonly target: TargetUnderTest;
  readonly events: AttemptEvent[] = [];
  readonly alarms: string[] = [];
  readonly errors: string[] = [];
  /** Number of calls that changed the target or can have changed it. */
  writes = 0;
  /** Called before and after each of these calls, with its number. */
  onWrite: (number: number, when: 'before' | 'after') => void = () => {};
  readonly #calls = new Set<Promise<void>>();
  readonly #workers: OutboxWorker[] = [];
  #epoch = 1;

  constructor(target: TargetUnderTest) {
    this.target = target;
  }

  define(over: Partial<MirrorDefinition> = {}): void {
    this.cluster.define(1, { ...this.target.definition, ...over });
  }

  /** Simulates a restore, which increments the epoch. */
  restore(): void {
    this.#epoch++;
  }

  /** Starts the leader of a new term, and waits until its delay for the previous leader is over. */
  async startLeader(epoch = this.#epoch): Promise<Leader> {
    this.cluster.term++;
    const worker = new OutboxWorker({
      cluster: { clusterId, epoch },
      source: this.cluster,
      reports: this.cluster,
      imports: this.cluster,
      open: (definition, context) => this.#watched(this.target.open(definition, context)),
      hash,
      host: this.host,
      observer: {
        attempted: (event) => this.events.push(event),
        alarm: ({ reason }) => this.alarms.push(reason),
        transientError: ({ doing, error }) => this.errors.push(`${doing}: ${String(error)}`),
      },
      limits: defaultOutboxLimits,
    });
    this.#workers.push(worker);
    this.cluster.onChange(() => worker.changed());
    worker.leadership({ term: this.cluster.term });
    await this.advance(20_000);
    return { worker, kill: () => worker.leadership(null) };
  }

  /** Ends the current leader. */
  kill(): void {
    this.#workers.at(-1)?.leadership(null);
  }

  until(holds: () => boolean): Promise<void> {
    return this.host.until(holds, () => this.#working());
  }

  async settled(): Promise<void> {
    await this.until(() => this.cluster.dueOf(1).length === 0);
  }

  async advance(ms: number): Promise<void> {
    let over = false;
    this.host.after(ms, () => (over = true));
    await this.until(() => over);
  }

  /** Compares the given environments at the target with the committed state. */
  async mustEqual(environments: readonly string[]): Promise<void> {
    const wanted = Object.fromEntries(
      [...this.cluster.selected(1)]
        .filter(([name, variables]) => environments.includes(name) && Object.keys(variables).length > 0)
        .map(([name, variables]) => [name, { ...variables }]),
    );
    deepEqual(await this.target.contents(environments), wanted);
  }

  /** Deletes the keys of an environment without the knowledge of the leader. */
  async deleteExternally(environment: string): Promise<void> {
    if (this.target.deleteExternally !== undefined) return this.target.deleteExternally(environment);
    const [mirror] = await this.cluster.mirrors();
    const owner = { clusterId, mirror: `${mirror!.namespace}/${mirror!.definition.name}` };
    const provider = this.target.open(mirror!.definition, { owner, hash });
    const call = <T>(made: (signal: AbortSignal) => Promise<T>) => this.#timeless(() => made(new AbortController().signal));
    const calls = { read: call, write: call };
    try {
      // A workload restarts after the deletion, and the provider reports that until it runs again.
      for (let isDone = false; !isDone;) {
        const { keys } = await provider.read(environment, [], calls);
        const results = await provider.apply(
          keys.map((found) => ({ kind: 'delete', key: found.key, found })),
          calls,
        );
        const failures = results.flatMap(({ failure }) => failure ?? []);
        deepEqual(
          failures.filter((failure) => failure.class !== 'in-progress'),
          [],
        );
        isDone = failures.length === 0;
      }
    } finally {
      await provider.close();
    }
  }

  async close(): Promise<void> {
    const stopped = Promise.all(this.#workers.map((worker) => worker.stop(0)));
    await this.advance(0);
    await stopped;
  }

  #working(): Promise<unknown> | null {
    return this.#calls.size === 0 ? null : Promise.race(this.#calls);
  }

  #watched(provider: CloudProvider): CloudProvider {
    const reading = (calls: ReadCalls): ReadCalls => ({
      read: (call, meter) => calls.read((signal) => this.#timeless(() => call(signal)), meter),
    });
    const writing = (calls: WriteCalls): WriteCalls => ({
      ...reading(calls),
      write: (call, meter) => calls.write((signal) => this.#timeless(() => this.#counted(() => call(signal))), meter),
    });
    return {
      limits: provider.limits,
      render: (...args) => provider.render(...args),
      read: (environment, keys, calls, wanted) => provider.read(environment, keys, reading(calls), wanted),
      apply: (steps, calls) => provider.apply(steps, writing(calls)),
      countOwned: (calls) => provider.countOwned(reading(calls)),
      ownedEnvironments: (calls) => provider.ownedEnvironments(reading(calls)),
      ...(provider.imported === undefined
        ? {}
        : { imported: (key, found, variables, calls) => provider.imported!(key, found, variables, reading(calls)) }),
      ...(provider.objects === undefined ? {} : { objects: (request, calls) => provider.objects!(request, reading(calls)) }),
      close: () => provider.close(),
    };
  }

  async #counted<T>(call: () => Promise<T>): Promise<T> {
    const number = ++this.writes;
    this.onWrite(number, 'before');
    const result = await call();
    this.onWrite(number, 'after');
    return result;
  }

  #timeless<T>(call: () => Promise<T>): Promise<T> {
    const made = (this.target.beforeCall?.() ?? Promise.resolve()).then(call);
    const end = made.then(
      () => void this.#calls.delete(end),
      () => void this.#calls.delete(end),
    );
    this.#calls.add(end);
    return made;
  }
}

interface Rule extends ConformanceCase {
  /** Set if the rule applies only to targets that show their values, or only to those that hide them. */
  readonly values?: 'shown' | 'hidden';
}

function rule(title: string, check: (harness: Harness) => Promise<void>): Rule {
  return {
    title,
    run: async (target) => {
      const harness = new Harness(target);
      try {
        await check(harness);
      } finally {
        await harness.close();
      }
    },
  };
}

/** A rule for targets that show their values. */
function shownRule(title: string, check: (harness: Harness) => Promise<void>): Rule {
  return { ...rule(title, check), values: 'shown' };
}

/** A rule for targets that hide their values. */
function hiddenRule(title: string, check: (harness: Harness) => Promise<void>): Rule {
  return { ...rule(title, check), values: 'hidden' };
}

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
      if (hasWorkloads) return equal(harness.writes, before);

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

/** Advances the clock until a promise settles. */
async function finished<T>(harness: Harness, work: Promise<T>): Promise<T> {
  let over = false;
  const ended = () => void (over = true);
  work.then(ended, ended);
  // Between two calls of a provider, the clock would otherwise jump to the time limit of the work.
  const tick = (): void => {
    if (!over) harness.host.after(1, tick);
  };
  tick();
  await harness.until(() => over);
  return work;
}
