import { describe, expect, test } from '@jest/globals';
import { readProgress, type Revision } from '@env-cli/keyspace';
import {
  type MirrorRow,
  deliveryVerdict,
  firstWithVerdict,
  mirrorVerdict,
  readDeliveries,
  readDelivery,
  readMirror,
  readMirrors,
  readOutbox,
  readOutboxRow,
} from '@env-cli/mirroring';
import { encodeUtf8 } from '@env-cli/support';
import * as fc from 'fast-check';

import type { CommandBody } from '../commands/command.ts';
import { list } from '../reads/list-environments.ts';
import type { Operation } from '../commands/operation.ts';
import { input, mirrorOf, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { deliveryFactsOf } from './delivery-facts.ts';

const at = (revision: number): Revision => revision as Revision;
const none = new Uint8Array(0);

function create(member: TestMember, name: string, parts: Parameters<typeof mirrorOf>[1] = {}): MirrorRow {
  const result = member.apply({ kind: 'create-mirror', definition: mirrorOf(name, parts) });
  if (result.kind !== 'applied') throw new Error(JSON.stringify(result));
  return readMirror(member.tables, 'default', name)!;
}

function rowOf(member: TestMember): MirrorRow {
  return readMirror(member.tables, 'default', 'm')!;
}

function set(member: TestMember, environment: string, value = '1'): void {
  member.apply(writeOf([setOf(environment, input('A', value))]));
}

function label(member: TestMember, environment: string, value: string | null): void {
  const operation: Operation = {
    kind: 'label',
    environment,
    set: value === null ? [] : [{ key: 'tier', value }],
    remove: value === null ? ['tier'] : [],
  };
  member.apply(writeOf([operation]));
}

/** The pending deliveries as `name kind revision`. */
function pendingDeliveries(member: TestMember, mirror: MirrorRow): string[] {
  return readOutbox(member.tables, mirror.id, '', 1000).map(
    ({ environment, kind, revision }) => `${environment} ${kind} ${revision}`,
  );
}

/** Reports the result of a worker that read the present outbox row. */
function report(member: TestMember, mirror: MirrorRow, environment: string, kind: 'delivered' | 'withdrawn' | 'delivery-failed') {
  const row = readOutboxRow(member.tables, mirror.id, environment)!;
  return member.apply(reportOf(mirror, environment, row, kind, member.term));
}

function reportOf(
  mirror: MirrorRow,
  environment: string,
  row: { readonly revision: Revision; readonly enqueuedIndex: number },
  kind: 'delivered' | 'withdrawn' | 'delivery-failed',
  term = 1,
): CommandBody {
  const { revision, enqueuedIndex } = row;
  const about = { mirror: mirror.id, environment, revision, enqueuedIndex, term };
  if (kind === 'delivered')
    return { kind, ...about, contentHash: Uint8Array.of(1), remoteVersion: encodeUtf8('v1'), detail: none };
  if (kind === 'withdrawn') return { kind, ...about };
  return { kind, ...about, status: 'TARGET_ERROR', detail: Uint8Array.of(9) };
}

describe('a change creates deliveries for the matching mirrors in its own transaction', () => {
  test('mirrors match by prefix and labels within their namespace', () => {
    const member = TestMember.bootstrapped();
    const all = create(member, 'all');
    const shop = create(member, 'shop', { prefix: 'shop/' });
    const prod = create(member, 'prod', { labels: [{ kind: 'in', key: 'tier', values: ['prod'] }] });
    set(member, 'shop/a');
    set(member, 'z');
    member.apply(writeOf([setOf('shop/b', input('A', '1'))]), { namespace: 'other' });
    label(member, 'z', 'prod');
    expect(pendingDeliveries(member, all)).toEqual(['shop/a deliver 1', 'z deliver 4']);
    expect(pendingDeliveries(member, shop)).toEqual(['shop/a deliver 1']);
    expect(pendingDeliveries(member, prod)).toEqual(['z deliver 4']);
  });

  test('many changes of an environment need one delivery of the newest revision, pending since the first change', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    for (const value of ['1', '2', '3']) set(member, 'a', value);
    expect(readOutbox(member.tables, mirror.id, '', 10)).toMatchObject([
      { environment: 'a', kind: 'deliver', revision: 3, firstRevision: 1, sinceMs: 1_700_000_000_030 },
    ]);
    expect(readMirror(member.tables, 'default', 'm')).toMatchObject({ pendingCount: 1 });
  });

  test('an environment that no longer matches or was deleted is withdrawn', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm', { labels: [{ kind: 'in', key: 'tier', values: ['prod'] }] });
    for (const name of ['a', 'b', 'c']) {
      set(member, name);
      label(member, name, 'prod');
      report(member, mirror, name, 'delivered');
    }
    label(member, 'a', 'test');
    member.apply(writeOf([{ kind: 'delete', environment: 'b' }]));
    set(member, 'a', '2');
    expect(pendingDeliveries(member, mirror)).toEqual(['a withdraw 7', 'b withdraw 8']);
    report(member, mirror, 'a', 'withdrawn');
    expect(readDelivery(member.tables, mirror.id, 'a')).toBeNull();
    expect(pendingDeliveries(member, mirror)).toEqual(['b withdraw 8']);
  });
});

describe('a delivery report does not complete a newer delivery (bug 51)', () => {
  test('a report of a delivery removes its row', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    report(member, mirror, 'a', 'delivered');
    expect(pendingDeliveries(member, mirror)).toEqual([]);
    expect(readDelivery(member.tables, mirror.id, 'a')).toMatchObject({
      delivered: { revision: 1, contentHash: Uint8Array.of(1) },
      failed: null,
    });
    expect(readMirror(member.tables, 'default', 'm')).toMatchObject({ pendingCount: 0 });
  });

  test('a change during a delivery stays pending', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    const taken = readOutboxRow(member.tables, mirror.id, 'a')!;
    set(member, 'a', '2');
    member.apply(reportOf(mirror, 'a', taken, 'delivered'));
    expect(pendingDeliveries(member, mirror)).toEqual(['a deliver 2']);
    expect(readDelivery(member.tables, mirror.id, 'a')).toMatchObject({ delivered: { revision: 1 } });
  });

  test('a delivery for a new mirror definition stays pending, even at the same revision', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    const taken = readOutboxRow(member.tables, mirror.id, 'a')!;
    member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { layout: 'per-variable' }) });
    member.settle();
    member.apply(reportOf(mirror, 'a', taken, 'delivered'));
    expect(pendingDeliveries(member, mirror)).toEqual(['a deliver 1']);
  });

  test('a delivery report from another term is ignored (bug 51)', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    const taken = readOutboxRow(member.tables, mirror.id, 'a')!;
    member.term = 3;
    expect(member.apply(reportOf(mirror, 'a', taken, 'delivered', 2))).toEqual({
      kind: 'refused',
      refusal: { code: 'stale-term', term: 2, current: 3 },
    });
    expect(pendingDeliveries(member, mirror)).toEqual(['a deliver 1']);
  });

  test('a withdrawal does not complete a pending delivery', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    report(member, mirror, 'a', 'withdrawn');
    expect(pendingDeliveries(member, mirror)).toEqual(['a deliver 1']);
  });

  test('the report of a repair removes no outbox row', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    member.apply(reportOf(mirror, 'a', { revision: at(1), enqueuedIndex: 0 }, 'delivered'));
    expect(pendingDeliveries(member, mirror)).toEqual(['a deliver 1']);
  });

  test('a failed delivery is not pending until it is retried, and the delivered revision stays known', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    for (const name of ['a', 'b']) {
      set(member, name);
      report(member, mirror, name, 'delivered');
      set(member, name, '2');
      report(member, mirror, name, 'delivery-failed');
    }
    expect(pendingDeliveries(member, mirror)).toEqual([]);
    expect(readDelivery(member.tables, mirror.id, 'a')).toMatchObject({
      delivered: { revision: 1 },
      failed: { revision: 2, status: 'TARGET_ERROR', detail: Uint8Array.of(9) },
    });
    member.apply({ kind: 'retry-mirror', mirror: 'm', environment: 'b' });
    expect(pendingDeliveries(member, mirror)).toEqual(['b deliver 4']);
    member.apply({ kind: 'retry-mirror', mirror: 'm', environment: null });
    member.settle();
    expect(pendingDeliveries(member, mirror)).toEqual(['a deliver 2', 'b deliver 4']);
    report(member, mirror, 'a', 'delivered');
    expect(readDelivery(member.tables, mirror.id, 'a')).toMatchObject({ delivered: { revision: 2 }, failed: null });
  });

  test('a delivery that finishes after its environment was deleted is withdrawn', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm', { prefix: 'a' });
    set(member, 'a');
    const taken = readOutboxRow(member.tables, mirror.id, 'a')!;
    member.apply(writeOf([{ kind: 'delete', environment: 'a' }]));
    report(member, mirror, 'a', 'withdrawn');
    member.apply(reportOf(mirror, 'a', taken, 'delivered'));
    expect(pendingDeliveries(member, mirror)).toEqual(['a withdraw 2']);
  });
});

describe('changes of a mirror with many environments are processed in small steps', () => {
  const names = Array.from({ length: 450 }, (_, place) => `e/${String(place).padStart(4, '0')}`);
  function filled(): TestMember {
    const member = TestMember.bootstrapped();
    for (let from = 0; from < names.length; from += 150) {
      member.apply(writeOf(names.slice(from, from + 150).map((name) => setOf(name, input('A', '1')))));
    }
    return member;
  }

  test('a new mirror delivers its environments in small steps', () => {
    const member = filled();
    const mirror = create(member, 'm');
    expect(pendingDeliveries(member, mirror).length).toBeLessThan(101);
    set(member, 'e/0000', '2');
    set(member, 'e/0449', '2');
    expect(member.settle()).toBeGreaterThan(1);
    expect(pendingDeliveries(member, mirror).map((row) => row.split(' ')[0])).toEqual(names);
    expect(pendingDeliveries(member, mirror).at(-1)).toBe('e/0449 deliver 5');
    expect(readMirror(member.tables, 'default', 'm')).toMatchObject({ pendingCount: 450, phases: [], phaseAfter: '' });
  });

  test('a new selector delivers the added environments and withdraws the removed ones', () => {
    const member = filled();
    const mirror = create(member, 'm', { prefix: 'e/00' });
    member.settle();
    for (const name of names.slice(0, 90)) report(member, mirror, name, 'delivered');
    member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { prefix: 'e/005' }) });
    member.settle();
    expect(pendingDeliveries(member, mirror)).toEqual([
      ...names.slice(0, 50).map((name) => `${name} withdraw 1`),
      ...names.slice(60, 100).map((name) => `${name} withdraw 1`),
    ]);
    member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { prefix: 'e/000' }) });
    member.settle();
    expect(pendingDeliveries(member, mirror).filter((row) => row.includes('deliver'))).toEqual(
      names.slice(0, 10).map((name) => `${name} deliver 1`),
    );
  });

  test('a deleted mirror first withdraws all its environments', () => {
    const member = filled();
    const mirror = create(member, 'm', { prefix: 'e/00' });
    member.settle();
    for (const name of names.slice(0, 60)) report(member, mirror, name, 'delivered');
    member.apply({ kind: 'delete-mirror', mirror: 'm', abandon: false });
    member.settle();
    set(member, 'e/0001', '2');
    expect(pendingDeliveries(member, mirror)).toEqual(names.slice(0, 100).map((name) => `${name} withdraw 1`));
    expect(member.apply({ kind: 'create-mirror', definition: mirrorOf('m') })).toMatchObject({
      refusal: { code: 'mirror-exists', deleting: true },
    });
    for (const name of names.slice(0, 100)) report(member, mirror, name, 'withdrawn');
    expect(readMirror(member.tables, 'default', 'm')).toBeNull();
    expect(member.tables.size('outbox') + member.tables.size('deliveries')).toBe(0);
  });

  test.each([
    ['abandoned', { abandon: true }, {}],
    ['deleted without changing its target', { abandon: false }, { onLeave: 'leave' as const }],
  ])('the rows of a mirror are deleted and late reports create none when it is %s', (_what, deletion, parts) => {
    const member = filled();
    const mirror = create(member, 'm', parts);
    member.settle();
    for (const name of names.slice(0, 60)) report(member, mirror, name, 'delivered');
    const taken = readOutboxRow(member.tables, mirror.id, 'e/0100')!;
    member.apply({ kind: 'delete-mirror', mirror: 'm', ...deletion });
    member.apply(reportOf(mirror, 'e/0100', taken, 'delivered'));
    member.apply(reportOf(mirror, 'e/0200', taken, 'delivery-failed'));
    member.settle();
    expect(readMirrors(member.tables, null)).toEqual([]);
    expect(member.tables.size('outbox') + member.tables.size('deliveries')).toBe(0);
    expect(member.apply(reportOf(mirror, 'e/0100', taken, 'delivered'))).toMatchObject({ refusal: { code: 'mirror-not-found' } });
  });

  test('a deleted mirror stays if a withdrawal fails, until it is abandoned', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    report(member, mirror, 'a', 'delivered');
    member.apply({ kind: 'delete-mirror', mirror: 'm', abandon: false });
    member.settle();
    report(member, mirror, 'a', 'delivery-failed');
    expect(readMirror(member.tables, 'default', 'm')).toMatchObject({ deleting: true, pendingCount: 0 });
    member.apply({ kind: 'delete-mirror', mirror: 'm', abandon: true });
    member.settle();
    expect(readMirror(member.tables, 'default', 'm')).toBeNull();
  });
});

describe('invalid mirror definitions are refused', () => {
  const cases: [string, CommandBody, object][] = [
    [
      'its name is used',
      { kind: 'create-mirror', definition: mirrorOf('m', { targetKey: 'file/x' }) },
      { code: 'mirror-exists', deleting: false },
    ],
    [
      'its target is used',
      { kind: 'create-mirror', definition: mirrorOf('n', { targetKey: 'file/srv/m' }) },
      { code: 'target-overlap', mirror: 'm', namespace: 'default' },
    ],
    [
      'its target is inside of another one',
      { kind: 'create-mirror', definition: mirrorOf('n', { targetKey: 'file/srv/m/x' }) },
      { code: 'target-overlap' },
    ],
    [
      'its target contains another one',
      { kind: 'create-mirror', definition: mirrorOf('n', { targetKey: 'file/srv' }) },
      { code: 'target-overlap', targetKey: 'file/srv/m' },
    ],
    [
      'it changes the target of a mirror',
      { kind: 'update-mirror', definition: mirrorOf('m', { targetKey: 'file/y' }) },
      { code: 'target-key-fixed', targetKey: 'file/srv/m' },
    ],
    [
      'it updates a missing mirror',
      { kind: 'update-mirror', definition: mirrorOf('x') },
      { code: 'mirror-not-found', mirror: 'x' },
    ],
    ['it deletes a missing mirror', { kind: 'delete-mirror', mirror: 'x', abandon: false }, { code: 'mirror-not-found' }],
    ['there are too many mirrors', { kind: 'create-mirror', definition: mirrorOf('o') }, { code: 'too-many-mirrors', max: 2 }],
  ];
  test.each(cases)('a mirror definition is refused: %s', (_what, body, refusal) => {
    const member = TestMember.bootstrapped({ mirrorsMax: 2 });
    create(member, 'm');
    if (body.kind === 'create-mirror' && body.definition.name === 'o') create(member, 'n');
    expect(member.apply(body)).toMatchObject({ kind: 'refused', refusal });
  });

  test('a target that another namespace uses is refused, and a different target with the same prefix is accepted', () => {
    const member = TestMember.bootstrapped();
    create(member, 'm');
    const other = { namespace: 'other' };
    expect(member.apply({ kind: 'create-mirror', definition: mirrorOf('m') }, other)).toMatchObject({
      refusal: { code: 'target-overlap', namespace: 'default' },
    });
    expect(member.apply({ kind: 'create-mirror', definition: mirrorOf('m2') }, other).kind).toBe('applied');
  });

  test('a new definition with the same content or only another policy causes no deliveries', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    report(member, mirror, 'a', 'delivered');
    expect(member.apply({ kind: 'update-mirror', definition: mirrorOf('m') }).kind).toBe('unchanged');
    expect(member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { onDrift: 'report' }) }).kind).toBe('applied');
    member.settle();
    expect(pendingDeliveries(member, mirror)).toEqual([]);
  });
});

describe('pausing a mirror', () => {
  test('pausing and updating a mirror do not undo each other, in any order', () => {
    const member = TestMember.bootstrapped();
    create(member, 'm');
    member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { onDrift: 'report' }) });
    expect(member.apply({ kind: 'pause-mirror', mirror: 'm', paused: true }).kind).toBe('applied');
    expect(rowOf(member).definition).toMatchObject({ onDrift: 'report', paused: true });
    // This update was prepared before the pause.
    member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { onDrift: 'import', paused: false }) });
    expect(rowOf(member).definition).toMatchObject({ onDrift: 'import', paused: true });
    expect(member.apply({ kind: 'pause-mirror', mirror: 'm', paused: true }).kind).toBe('unchanged');
    member.apply({ kind: 'pause-mirror', mirror: 'm', paused: false });
    expect(rowOf(member).definition).toMatchObject({ onDrift: 'import', paused: false });
  });

  test('pausing changes the version, so that workers notice it', () => {
    const member = TestMember.bootstrapped();
    create(member, 'm');
    const before = readProgress(member.tables).mirrorsVersion;
    member.apply({ kind: 'pause-mirror', mirror: 'm', paused: true });
    expect(readProgress(member.tables).mirrorsVersion).toBe(before + 1);
  });

  test('pausing creates no deliveries', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    report(member, mirror, 'a', 'delivered');
    for (const paused of [true, false]) member.apply({ kind: 'pause-mirror', mirror: 'm', paused });
    member.settle();
    expect(pendingDeliveries(member, mirror)).toEqual([]);
  });

  test('a mirror that is being deleted can be paused, and its withdrawals wait', () => {
    const member = TestMember.bootstrapped();
    const mirror = create(member, 'm');
    set(member, 'a');
    report(member, mirror, 'a', 'delivered');
    member.apply({ kind: 'pause-mirror', mirror: 'm', paused: true });
    member.apply({ kind: 'delete-mirror', mirror: 'm', abandon: false });
    expect(member.apply({ kind: 'pause-mirror', mirror: 'm', paused: false }).kind).toBe('applied');
    expect(rowOf(member).definition).toMatchObject({ paused: false });
  });

  test('pausing a missing mirror or an invalid name is refused', () => {
    const member = TestMember.bootstrapped();
    expect(member.apply({ kind: 'pause-mirror', mirror: 'x', paused: true })).toMatchObject({
      refusal: { code: 'mirror-not-found', mirror: 'x' },
    });
    expect(member.apply({ kind: 'pause-mirror', mirror: '../x', paused: true })).toMatchObject({
      refusal: { code: 'invalid', field: 'mirror' },
    });
  });
});

test('a mirror holds a revision after it has delivered all changes up to it', () => {
  const member = TestMember.bootstrapped();
  create(member, 'm');
  const mirrorStatus = (revision: number) => {
    const mirror = readMirror(member.tables, 'default', 'm')!;
    return [
      mirrorVerdict(deliveryFactsOf(member.tables), mirror, at(revision), 10),
      deliveryVerdict(deliveryFactsOf(member.tables), mirror, 'a', at(revision)),
    ];
  };
  set(member, 'a');
  set(member, 'b');
  expect(mirrorStatus(1)).toEqual(['pending', 'pending']);
  report(member, readMirror(member.tables, 'default', 'm')!, 'a', 'delivered');
  expect(mirrorStatus(1)).toEqual(['delivered', 'delivered']);
  expect(mirrorStatus(2)).toEqual(['pending', 'delivered']);
  report(member, readMirror(member.tables, 'default', 'm')!, 'b', 'delivery-failed');
  expect(mirrorStatus(2)).toEqual(['dead-letter', 'delivered']);
  member.apply({ kind: 'retry-mirror', mirror: 'm', environment: 'b' });
  report(member, readMirror(member.tables, 'default', 'm')!, 'b', 'delivered');
  expect(mirrorStatus(2)).toEqual(['delivered', 'delivered']);
});

test('a delivered revision no longer counts after a scan has found a difference at the target', () => {
  const member = TestMember.bootstrapped();
  const mirror = create(member, 'm');
  set(member, 'a');
  report(member, mirror, 'a', 'delivered');
  const about = { mirror: mirror.id, environment: 'a', revision: at(1), enqueuedIndex: 0, term: member.term };
  member.apply({ kind: 'delivery-failed', ...about, status: 'UNSYNCED', detail: new Uint8Array() });
  expect(deliveryVerdict(deliveryFactsOf(member.tables), rowOf(member), 'a', 1)).toBe('dead-letter');
});

/** The delivery of `a` is pending, that of `b` has failed, and that of `c` is complete. */
function failing(): TestMember {
  const member = TestMember.bootstrapped();
  const mirror = create(member, 'm');
  for (const name of ['a', 'b', 'c']) set(member, name);
  report(member, mirror, 'c', 'delivered');
  report(member, mirror, 'b', 'delivery-failed');
  return member;
}

/** The reasons why the mirror `m` needs an operator, for the mirror and for `b`. */
function obstacles(member: TestMember, scanMax = 10) {
  const facts = deliveryFactsOf(member.tables);
  return [mirrorVerdict(facts, rowOf(member), Infinity, scanMax), deliveryVerdict(facts, rowOf(member), 'b', Infinity)];
}

describe('reasons why a mirror needs an operator', () => {
  const deadLetter = 'dead-letter';

  test('a failed delivery needs an operator, whatever else is pending', () => {
    expect(obstacles(failing())).toMatchObject([deadLetter, deadLetter]);
    const facts = deliveryFactsOf(failing().tables);
    expect(deliveryVerdict(facts, rowOf(failing()), 'a', Infinity)).toBe('pending');
    expect(firstWithVerdict(facts, rowOf(failing()), deadLetter, 10)).toBe('b');
  });

  test('a failed delivery needs no operator after a retry or a later write', () => {
    for (const body of [
      { kind: 'retry-mirror', mirror: 'm', environment: 'b' },
      { kind: 'retry-mirror', mirror: 'm', environment: null },
      writeOf([setOf('b', input('A', '2'))]),
    ] as const) {
      const member = failing();
      member.apply(body);
      expect(obstacles(member)).toEqual(['pending', 'pending']);
      member.settle();
      expect(obstacles(member)).toEqual(['pending', 'pending']);
    }
  });

  test('a paused mirror needs an operator, after its failed deliveries', () => {
    const member = failing();
    member.apply({ kind: 'pause-mirror', mirror: 'm', paused: true });
    expect(obstacles(member)).toMatchObject([deadLetter, deadLetter]);
    member.apply({ kind: 'retry-mirror', mirror: 'm', environment: 'b' });
    expect(obstacles(member)).toEqual(['paused', 'paused']);
  });

  test('failed deliveries outside of the checked rows are searched only if the counters show some', () => {
    const member = failing();
    set(member, 'd');
    set(member, 'e');
    expect(obstacles(member, 2)[0]).toBe('pending');
    for (const name of ['a', 'd', 'e']) report(member, rowOf(member), name, 'delivered');
    expect(obstacles(member, 1)[0]).toBe(deadLetter);
    expect(firstWithVerdict(deliveryFactsOf(member.tables), rowOf(member), deadLetter, 1)).toBeUndefined();
  });
});

describe('after any sequence of events, the target has the correct content', () => {
  const name = fc.constantFrom('a', 'b', 'b/c');
  const randomStep = fc.oneof(
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('set' as const), name, value: fc.nat(9) }) },
    {
      weight: 2,
      arbitrary: fc.record({ kind: fc.constant('label' as const), name, value: fc.constantFrom('prod', 'test', null) }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('delete' as const), name }) },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant('update' as const),
        prefix: fc.constantFrom('', 'b'),
        prod: fc.boolean(),
        layout: fc.boolean(),
      }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('take' as const), name }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('land' as const) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('compact' as const) }) },
  );
  test('the target is correct after random changes, new definitions and late deliveries', () => {
    fc.assert(
      fc.property(fc.array(randomStep, { maxLength: 40 }), (steps) => {
        const member = TestMember.bootstrapped();
        let mirror = create(member, 'm');
        /** Deliveries that were started and not reported yet. */
        const flying: (() => void)[] = [];
        const target = new Set<string>();
        const take = (environment: string): void => {
          const row = readOutboxRow(member.tables, mirror.id, environment);
          if (row === null) return;
          flying.push(() => {
            // A worker reads the newest state right before it writes. Here this happens as late as possible.
            if (row.kind === 'deliver') target.add(environment);
            else target.delete(environment);
            member.apply(reportOf(mirror, environment, row, row.kind === 'deliver' ? 'delivered' : 'withdrawn'));
          });
        };
        for (const step of steps) {
          if (step.kind === 'set') set(member, step.name, String(step.value));
          if (step.kind === 'label') label(member, step.name, step.value);
          if (step.kind === 'delete') member.apply(writeOf([{ kind: 'delete', environment: step.name }]));
          if (step.kind === 'take') take(step.name);
          if (step.kind === 'land') flying.shift()?.();
          if (step.kind === 'compact') member.apply({ kind: 'compact', revision: at(1) });
          if (step.kind === 'update') {
            const labels = step.prod ? [{ kind: 'in' as const, key: 'tier', values: ['prod'] }] : [];
            const layout = step.layout ? 'blob' : 'per-variable';
            member.apply({ kind: 'update-mirror', definition: mirrorOf('m', { prefix: step.prefix, labels, layout }) });
          }
        }
        while (flying.length > 0) flying.shift()!();
        member.settle();
        for (let rounds = 0; member.tables.size('outbox') > 0; rounds++) {
          expect(rounds).toBeLessThan(5);
          for (const row of readOutbox(member.tables, mirror.id, '', 10)) take(row.environment);
          while (flying.length > 0) flying.shift()!();
          member.settle();
        }
        mirror = readMirror(member.tables, 'default', 'm')!;
        const selected = readDeliveries(member.tables, mirror.id, '', 10).map(({ environment }) => environment);
        expect([...target].toSorted()).toEqual(selected);
        expect([mirror.pendingCount, mirror.failedCount]).toEqual([0, 0]);
        expect(selected).toEqual(selectedBy(member, mirror));
      }),
      { numRuns: 120 },
    );
  });
});

/** The environments that the mirror selects, calculated in another way than in the tested code. */
function selectedBy({ tables }: TestMember, { definition }: MirrorRow): string[] {
  const page = list(tables, {
    namespace: 'default',
    ranges: [{ names: definition.prefix, isPrefix: true }],
    labels: definition.labels,
    after: null,
    revision: null,
    rowsMax: 100,
    bytesMax: 1e6,
    scanMax: 100,
  });
  if (page.kind !== 'page') throw new Error(page.kind);
  return page.environments.map((environment) => environment.name);
}
