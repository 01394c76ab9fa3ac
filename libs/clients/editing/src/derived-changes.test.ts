import { expect, test } from '@jest/globals';

import { canRebase, rebased } from './conflict.ts';
import { type Edit, type PendingChange, type SeenEnvironment, type SeenVariable, startOf, withEdits } from './pending-change.ts';
import { planWrite } from './planned-write.ts';

const own: SeenVariable = { value: 'a', secret: false, type: 0, comment: '', valueBytes: 1n, valueHash: '', modifyRevision: 1n };
const inherited = { ...own, origin: 'base', type: 1, comment: 'c' };
const template = { ...own, template: { text: '${B}', secret: false } };
const withSecretPart = { ...own, value: undefined, secret: true, template: { secret: false } };
const marked = { ...withSecretPart, template: { secret: true } };

function seen(variable: SeenVariable | undefined, modifyRevision = 1n): SeenEnvironment {
  return { name: 'shop', home: '', modifyRevision, variables: new Map(variable && [['A', { ...variable, modifyRevision }]]) };
}

function staged(base: SeenVariable, edits: readonly (Edit | null)[]): PendingChange[] {
  return [
    ...withEdits(
      new Map(),
      edits.map((edit) => ({ ...startOf(seen(base), 'A'), edit })),
    ).values(),
  ];
}

test.each<[string, SeenVariable, (Edit | null)[], object | null]>([
  [
    'an override with the inherited value keeps type and comment',
    inherited,
    [{ value: 'a' }],
    { value: 'a', type: 1, comment: 'c' },
  ],
  ['a template in place of an inherited value has no type', inherited, [{ template: 't' }], { template: 't', comment: 'c' }],
  ['a property alone creates no override', inherited, [{ secret: true }], null],
  ['the deletion of a pending override writes nothing', inherited, [{ value: 'b' }, null], null],
  ['an unchanged template writes nothing', template, [{ template: '${B}' }], null],
  ['a mark keeps a template', template, [{ secret: true }], { keepValue: true, secret: true }],
  ['a template with a secret part can get its own mark', withSecretPart, [{ secret: true }], { keepValue: true, secret: true }],
  ['a secret part does not mark an edited template', withSecretPart, [{ template: 't' }], { template: 't' }],
  [
    'an override of a secret template is secret',
    { ...withSecretPart, origin: 'base' },
    [{ template: 't' }],
    { template: 't', comment: '', secret: true },
  ],
  ['a value in place of a template with a secret part is secret', withSecretPart, [{ value: 'b' }], { value: 'b', secret: true }],
  ['the result of a template can replace it', template, [{ template: 't' }, { value: 'a' }], { value: 'a' }],
  ['a template replaces a pending value', own, [{ value: 'b', type: 1 }, { template: 't' }], { template: 't' }],
])('%s', (_rule, base, edits, update) => {
  const [{ set, unset } = {}] = planWrite(staged(base, edits), [seen(base)])!;
  expect([set, unset]).toEqual([update === null ? [] : [{ name: 'A', keepValue: false, ...update }], []]);
});

test.each<[string, SeenVariable, Edit, SeenVariable | undefined, object]>([
  ['a deleted template returns as a template', template, { comment: 'd' }, undefined, { template: '${B}', comment: 'd' }],
  ['a removed override returns with its definition', template, { comment: 'd' }, inherited, { template: '${B}', comment: 'd' }],
  ['a comment keeps the template of the other side', own, { comment: 'd' }, template, { keepValue: true, comment: 'd' }],
  ['a new mark of a template stays', withSecretPart, { template: 't' }, marked, { template: 't', secret: true }],
])('after the choice of the own side, %s', (_rule, base, edit, theirs, update) => {
  const present = seen(theirs, 2n);
  expect(planWrite([rebased(staged(base, [edit])[0]!, present)], [present])![0]!.set).toEqual([
    { name: 'A', keepValue: false, ...update },
  ]);
});

test('a comment cannot bring back a masked override', () => {
  expect(canRebase(staged(marked, [{ comment: 'd' }])[0]!, seen(inherited, 2n))).toBe(false);
});
