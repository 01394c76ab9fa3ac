import { type MirrorDefinition, trackedNames } from '@env-cli/mirroring';
import { expect, jest, test } from '@jest/globals';

import type { CommandBody } from '../commands/command.ts';
import { readIntegrity } from '../integrity/integrity.ts';
import { input, mirrorOf, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const pause: CommandBody = { kind: 'pause-mirror', mirror: 'm', paused: true };
const update = (fields: Partial<MirrorDefinition>): CommandBody => ({ kind: 'update-mirror', definition: mirrorOf('m', fields) });
const write = (name: string) => writeOf([setOf(name, input('A', '1'))]);
const hasAlarm = ({ tables }: TestMember): boolean =>
  readIntegrity(tables).alarms.some(({ kind }) => kind === 'protected-mirror-changed');

/** The mirror `m` has these environments when `p/` gets its protection. */
function memberWith(names: readonly string[], fields: Partial<MirrorDefinition> = {}, featureLevel = 6): TestMember {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel });
  member.apply({ kind: 'create-mirror', definition: mirrorOf('m', fields) });
  for (const name of names) member.apply(write(name));
  const lists = { approvers: [], authors: [], exempt: [] };
  const protection = { kind: 'protection', name: '', scope: 'p/', approvals: 1, isSelfApproved: true, ...lists } as const;
  expect(member.apply({ kind: 'set-protections', put: [protection], remove: [] }).kind).toBe('applied');
  return member;
}

test.each([
  [5, false],
  [6, true],
])('at feature level %i, the alarm of a paused mirror is %s, as on all other members', (level, isRaised) => {
  const member = memberWith(['p/a'], {}, level);
  member.apply(pause);
  expect(hasAlarm(member)).toBe(isRaised);
});

test.each([
  ['the end of its copies raises the alarm', { regions: 'copies' }, {}, true],
  ['the addition of copies raises none', {}, { regions: 'copies' }, false],
] as const)('for the mirror of a protected environment, %s', (_, before, after, isRaised) => {
  const member = memberWith(['p/a'], before);
  expect([member.apply(update(after)).kind, hasAlarm(member)]).toEqual(['applied', isRaised]);
});

test('the choice of another environment raises the alarm, and a binding by the worker neither does that nor replaces the choice', () => {
  const member = memberWith(['p/a'], {}, 9);
  const bind = (environment: string, replaces?: string) => {
    const change = {
      kind: 'bind',
      environment,
      isChosen: replaces === undefined,
      ...(replaces !== undefined && { replaces }),
    } as const;
    return [member.apply({ kind: 'change-custody', mirror: 'm', change }).kind, hasAlarm(member)];
  };
  expect(bind('p/a', '')).toEqual(['applied', false]);
  expect(bind('q/b')).toEqual(['applied', true]);
  expect(bind('p/a', 'p/a')).toEqual(['unchanged', true]);
});

test.each([
  ['p/', true],
  ['q/', false],
])(
  'a mirror that follows the home of %s raises the alarm without rows only if it can select a protected name',
  (prefix, isRaised) => {
    const member = memberWith([], { prefix, regions: 'follow-home' });
    expect([member.apply(pause).kind, hasAlarm(member)]).toEqual(['applied', isRaised]);
  },
);

test.each([
  [1_000, false],
  [1_001, true],
])(
  'a selection that keeps %i protected environments raises the alarm only if they are too many to examine',
  (count, isRaised) => {
    const member = memberWith(Array.from({ length: count }, (_, at) => `p/${at}`));
    expect([member.apply(update({ prefix: 'p/' })).kind, hasAlarm(member)]).toEqual(['applied', isRaised]);
  },
);

test('the names of a scope cost no read of the other rows of a large mirror', () => {
  const { tables } = memberWith(['o/a', 'p', 'p/a', 'p/ab', 'p0', 'q/a']);
  const reads = jest.spyOn(tables, 'range');
  expect(trackedNames(tables, 1, { names: 'p/', isPrefix: true }, 100)).toEqual(['p/a', 'p/ab']);
  expect(reads.mock.results.flatMap(({ value }) => value)).toHaveLength(2);
  expect(trackedNames(tables, 1, { names: 'p/a', isPrefix: false }, 100)).toEqual(['p/a']);
  expect(trackedNames(tables, 1, { names: '', isPrefix: true }, 2)).toEqual(['o/a', 'p']);
});
