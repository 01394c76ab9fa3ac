import { describe, expect, test } from '@jest/globals';

import type { ObservedKey } from './observed.ts';
import { plan, type PlanItem, type PlanRequest } from './plan.ts';
import type { Stamp } from './stamp.ts';
import type { WantedKey } from './wanted.ts';

const writer = { clusterId: 'c1', epoch: 2, mirror: 'default/files', environment: 'prod', revision: 10 };

function stamp(revision: number, valueHash: string, over: Partial<Stamp> = {}): Stamp {
  return { ...writer, revision, valueHash, origin: 'created', ...over };
}

/** A key at the target with the hash of its value and its stamps. */
function there(valueHash: string | null, stamps: readonly Stamp[], landed = stamps.length > 0): ObservedKey {
  return { key: 'K', stamps, landed, valueHash, version: 'v1' };
}

function wanted(hash: string, key = 'K', variables = ['A']): WantedKey {
  return { key, variables, content: { kind: 'value', bytes: new Uint8Array(hash.length), attributes: '', hash } };
}

function planned(
  keys: readonly WantedKey[] | 'left',
  observed: readonly ObservedKey[],
  over: Partial<PlanRequest> = {},
): readonly PlanItem[] {
  const source = keys === 'left' ? ({ kind: 'left' } as const) : ({ kind: 'wanted', keys } as const);
  const result = plan({ writer, source, observed: { keys: observed }, drift: 'overwrite', onLeave: 'delete', ...over });
  if (result.kind !== 'plan') throw new Error(result.kind);
  return result.items;
}

const mine = stamp(9, 'old');
const others = { mirror: 'default/other' };

describe('the action for a key depends only on its stamps and its value', () => {
  const cases: readonly (readonly [string, ObservedKey | null, 'overwrite' | 'report', string, string | null, string | null])[] =
    [
      // why                                                 key at the target                               drift        action             step      hold
      ['the key does not exist', null, 'report', 'create', 'write', null],
      ['own key with an old value', there('old', [mine]), 'report', 'update', 'write', null],
      ['own key with the new value', there('new', [stamp(9, 'new')]), 'report', 'unchanged', null, null],
      ['key without a stamp, with the new value', there('new', []), 'report', 'adopt', 'mark', null],
      ['key without a stamp, with another value', there('x', []), 'overwrite', 'foreign', null, 'BLOCKED_BY_POLICY'],
      [
        'key of another mirror, even with the new value',
        there('new', [stamp(1, 'new', others)]),
        'overwrite',
        'foreign',
        null,
        'BLOCKED_BY_POLICY',
      ],
      [
        'key of another cluster',
        there('old', [stamp(1, 'old', { clusterId: 'c2' })]),
        'overwrite',
        'foreign',
        null,
        'BLOCKED_BY_POLICY',
      ],
      [
        'key of another environment',
        there('old', [stamp(1, 'old', { environment: 'dev' })]),
        'overwrite',
        'foreign',
        null,
        'BLOCKED_BY_POLICY',
      ],
      [
        'own key that another program changed, drift policy overwrite',
        there('x', [mine]),
        'overwrite',
        'foreign-changed',
        'write',
        null,
      ],
      [
        'own key that another program changed, drift policy report',
        there('x', [mine]),
        'report',
        'foreign-changed',
        null,
        'UNSYNCED',
      ],
      ['own key that another program changed to the new value', there('new', [mine]), 'report', 'adopt', 'mark', null],
      [
        'own key that another program deleted, drift policy overwrite',
        there(null, [mine]),
        'overwrite',
        'foreign-changed',
        'write',
        null,
      ],
      [
        'own key that another program deleted, drift policy report',
        there(null, [mine]),
        'report',
        'foreign-changed',
        null,
        'UNSYNCED',
      ],
      [
        'first write that a crash interrupted before it took effect',
        there(null, [mine], false),
        'report',
        'create',
        'write',
        null,
      ],
      [
        'first write that a crash interrupted after it took effect',
        there('old', [mine], false),
        'report',
        'update',
        'write',
        null,
      ],
      [
        'first write that a crash interrupted, then a write of another program',
        there('x', [mine], false),
        'overwrite',
        'foreign',
        null,
        'BLOCKED_BY_POLICY',
      ],
      [
        'second write that a crash interrupted before it took effect',
        there('old', [mine, stamp(10, 'new')]),
        'report',
        'update',
        'write',
        null,
      ],
      [
        'second write that a crash interrupted after it took effect',
        there('new', [mine, stamp(10, 'new')]),
        'report',
        'unchanged',
        null,
        null,
      ],
      [
        'late write of an old value by a deposed leader',
        there('old', [mine, stamp(10, 'new')]),
        'report',
        'update',
        'write',
        null,
      ],
      ['own key of an earlier epoch', there('old', [stamp(99, 'old', { epoch: 1 })]), 'report', 'update', 'write', null],
    ];
  test.each(cases)('the action for a wanted key: %s', (_why, found, drift, action, step, hold) => {
    const [item, ...more] = planned([wanted('new')], found === null ? [] : [found], { drift });
    expect([item?.action, item?.step?.kind ?? null, item?.hold?.state ?? null, more]).toEqual([action, step, hold, []]);
  });
});

describe('a key that is not wanted is deleted only if the mirror owns it', () => {
  const cases: readonly (readonly [string, ObservedKey, Partial<PlanRequest>, string | undefined, string | null])[] = [
    ['own key', there('old', [mine]), {}, 'orphan', 'delete'],
    ['own key, withdrawal policy leave', there('old', [mine]), { onLeave: 'leave' }, 'orphan', null],
    ['own key that another program deleted: its stamp is deleted', there(null, [mine]), { drift: 'report' }, 'orphan', 'delete'],
    ['own key that another program changed, drift policy overwrite', there('x', [mine]), {}, 'foreign-changed', 'delete'],
    [
      'own key that another program changed, drift policy report',
      there('x', [mine]),
      { drift: 'report' },
      'foreign-changed',
      null,
    ],
    ['key of another program after an interrupted first write', there('x', [mine], false), {}, 'foreign', null],
    ['key of another mirror', there('old', [stamp(1, 'old', others)]), {}, undefined, null],
    ['key of another environment', there('old', [stamp(1, 'old', { environment: 'dev' })]), {}, undefined, null],
    ['key without a stamp', there('old', []), {}, undefined, null],
  ];
  test.each(cases)('the action for a key that is not wanted: %s', (_why, found, over, action, step) => {
    const [item] = planned('left', [found], over);
    expect([item?.action, item?.step?.kind ?? null]).toEqual([action, step]);
  });

  test('the key of a removed variable is deleted, even if the withdrawal policy is leave', () => {
    const [removed] = planned([wanted('new', 'L')], [there('old', [mine])], { onLeave: 'leave' });
    expect([removed?.key, removed?.step?.kind]).toEqual(['K', 'delete']);
  });

  test('a deletion waits while another key of the environment is blocked', () => {
    const refused: WantedKey = {
      key: 'L',
      variables: ['B'],
      content: { kind: 'refused', reason: 'too long', refusals: [], skipped: false },
    };
    const items = planned([refused], [there('old', [mine])]);
    expect(items.map((item) => [item.key, item.step, item.hold?.state])).toEqual([
      ['K', null, 'BLOCKED_BY_POLICY'],
      ['L', null, 'BLOCKED_BY_POLICY'],
    ]);
  });
});

describe('conditions that stop a plan', () => {
  const request = { writer, source: { kind: 'wanted', keys: [wanted('new')] }, drift: 'overwrite', onLeave: 'delete' } as const;
  const over = (found: ObservedKey) => plan({ ...request, observed: { keys: [found] } });

  test('a failed source causes no deletions', () => {
    const source = { kind: 'failed', problem: 'no key to open it', refusals: [] } as const;
    expect(plan({ ...request, source, observed: { keys: [there('old', [mine])] } }).kind).toBe('source-failed');
  });

  test('a stamp of a higher epoch stops the mirror', () => {
    expect(over(there('old', [stamp(1, 'old', { epoch: 3 })]))).toEqual({ kind: 'higher-epoch', key: 'K', epoch: 3 });
  });

  test('a newer stamp stops an older revision, even if the value of that stamp was not written', () => {
    expect(over(there('old', [mine, stamp(11, 'newer')]))).toEqual({ kind: 'newer-revision', key: 'K', revision: 11 });
  });

  test('a newer revision of another environment does not stop the plan', () => {
    const [item] = planned([wanted('new')], [there('old', [stamp(99, 'old', { environment: 'dev' })])]);
    expect(item?.action).toBe('foreign');
  });
});

test('two variables with the same name at the target are refused, and all others are written', () => {
  const items = planned([wanted('a', 'a-b', ['A_B']), wanted('b', 'a-b', ['A-B']), wanted('c', 'c', ['C'])], []);
  expect(
    items.map(({ key, step, hold }) => [key, step?.kind ?? null, hold?.refusals.map(({ variable }) => variable) ?? null]),
  ).toEqual([
    ['a-b', null, ['A-B', 'A_B']],
    ['c', 'write', null],
  ]);
});

test('a new value has a stamp with cluster, epoch, mirror, environment, revision and hash', () => {
  const [item] = planned([wanted('new')], []);
  expect(item?.step).toMatchObject({ kind: 'write', stamp: { ...writer, valueHash: 'new' }, found: null });
});

describe('a key that the mirror did not create', () => {
  const { origin: _origin, ...ofReleasedVersion } = mine;
  const adopted = stamp(9, 'old', { origin: 'adopted' });
  const deleted = { kind: 'left', isDeleted: true } as const;
  const [recent, delivered] = [{ recentKeys: new Set(['K']) }, { hasDelivered: true }];

  test.each<readonly [string, string, Partial<PlanRequest>]>([
    ['delete', 'its variable was removed after a delivery', delivered],
    ['delete', 'its variable was removed before the first complete delivery', recent],
    ['delete', 'its environment was deleted', { ...delivered, source: deleted }],
    ['delete', 'its variable was removed after a restore', { ...recent, writer: { ...writer, epoch: 3 } }],
    ['release', 'the mirror, its selection or a copy has ended', { ...delivered, ...recent, source: { kind: 'left' } }],
    ['release', 'a new mirror with the same name never had its variable', {}],
    ['release', 'a restored cluster never had its variable', { ...delivered, writer: { ...writer, epoch: 3 } }],
  ])('a key that is or may be adopted gets the step %s if %s', (kind, _why, over) => {
    for (const each of [adopted, ofReleasedVersion]) expect(planned([], [there('old', [each])], over)[0]?.step?.kind).toBe(kind);
  });

  test('a key with a stamp of 0.5.0 is deleted with its mirror if the store shows that the mirror created it', () => {
    expect(planned('left', [there('old', [ofReleasedVersion])], { createdKeys: new Set(['K']) })[0]?.step?.kind).toBe('delete');
  });

  test.each([
    ['a missing key', [], 'created'],
    ['a key without a stamp', [there('new', [])], 'adopted'],
    ['an adopted key with drift', [there('x', [adopted])], 'adopted'],
    ['a key with a stamp of 0.5.0', [there('old', [ofReleasedVersion])], undefined],
  ])('the next stamp of %s records its origin', (_what, observed, origin) => {
    expect(planned([wanted('new')], observed)[0]?.step).toHaveProperty('stamp', { ...writer, valueHash: 'new', origin });
  });

  test('a rotated key is not adopted, repaired or deleted, unless the mirror adopts managed keys', () => {
    const rotation = { name: 'a rotation', writesValue: true };
    const steps = (adoptsManaged: boolean) =>
      [
        planned([wanted('new')], [{ ...there('new', []), manager: rotation }], { adoptsManaged }),
        planned([wanted('old')], [{ ...there('rotated', [mine]), manager: rotation }], { adoptsManaged }),
        planned([], [{ ...there('old', [mine]), manager: rotation }], { adoptsManaged }),
      ].map(([item]) => item?.step?.kind);
    expect(steps(false)).toEqual([undefined, undefined, 'release']);
    expect(steps(true)).toEqual(['mark', 'write', 'delete']);
  });
});
