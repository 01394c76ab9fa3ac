import { expect, test } from '@jest/globals';

import type { StoredEnvironment, StoredVariable } from './content.ts';
import { type Declaration, planDeclaration } from './declaration.ts';
import {
  type DeclaredValue,
  recordsAfter,
  recordsWithEqual,
  sealedValuesToCompare,
  variableChanges,
} from './declared-variables.ts';
import { createdEnvironment, declaredEnvironment, plain, secret } from './testing/stored.ts';

const one = { value: '1', secret: false };
const sealed = { sealed: 'sealed:v1:one' };
const records = recordsAfter({ values: new Map([['A', sealed]]), stored: [secret('A', '1')], records: [] }, []);

test.each<[string, DeclaredValue | null | 'absent', StoredVariable[], string, string]>([
  // The variable was last equal at revision 5. The results are for `report` and `overwrite`.
  ['an equal variable stays', one, [plain('A', '1', 9)], '', ''],
  ['a change of the source is written', one, [plain('A', '0')], 'set', 'set'],
  ['a change of secrecy is written', { ...one, secret: true }, [plain('A', '1')], 'set', 'set'],
  ['a change in the cluster is drift', one, [plain('A', '0', 9)], 'drifted', 'set'],
  ['a removal in the cluster is drift', one, [], 'drifted', 'set'],
  ['a sealed value is equal while its revision is', sealed, [secret('A', '1')], '', ''],
  ['a new sealed value is written', { sealed: 'sealed:v1:two' }, [secret('A', '1')], 'set', 'set'],
  ['a sealed value can drift', sealed, [secret('A', '0', 9)], 'drifted', 'set'],
  ['a name without a value changes nothing', null, [plain('A', '0')], '', ''],
  ['a variable that is no longer named is removed', 'absent', [plain('A', '1')], 'unset', 'unset'],
  ['a changed variable that is no longer named stays', 'absent', [plain('A', '0', 9)], '', ''],
  ['a variable that was never declared stays', 'absent', [plain('B', '1')], '', ''],
])('%s', (_why, value, stored, ...expected) => {
  const values = new Map(value === 'absent' ? [] : [['A', value]]);
  const results = [false, true].map((overwrite) => {
    const { set, unset, drifted } = variableChanges({ values, stored, records }, overwrite);
    return 'set'.repeat(set.size) + 'unset'.repeat(unset.length) + 'drifted'.repeat(drifted.length);
  });
  expect(results).toEqual(expected);
});

test('a sealed value with a later revision is equal if a member finds it so', () => {
  const comparison = { values: new Map([['A', sealed]]), stored: [secret('A', '1', 9)], records };
  expect(sealedValuesToCompare(comparison)).toEqual(comparison.values);
  expect(recordsWithEqual(comparison, new Set())).toEqual(records);
  const confirmed = { ...comparison, records: recordsWithEqual(comparison, new Set(['A'])) };
  expect(sealedValuesToCompare(confirmed).size).toBe(0);
  for (const overwrite of [false, true])
    expect(variableChanges(confirmed, overwrite)).toEqual({ set: new Map(), unset: [], drifted: [] });
});

test('the record of a sealed value does not depend on the secret', () => {
  expect(recordsAfter({ values: new Map([['A', sealed]]), stored: [secret('A', 'other')], records: [] }, [])).toEqual(records);
});

test('a variable with drift keeps its record, so that the next turn does not overwrite it', () => {
  expect(recordsAfter({ values: new Map([['A', one]]), stored: [plain('A', '0', 9)], records }, ['A'])).toEqual(records);
});

const declaration: Declaration = {
  declarer: { cluster: 'here', namespace: 'shop', name: 'web' },
  environment: 'shop/web',
  generation: 1,
  values: new Map([['A', one]]),
  providers: [],
  drift: 'report',
  definition: 'crd',
  principal: null,
  deliveredKeys: ['A'],
};
const record = { place: '', generation: 1, providers: ['aws'], variables: records };
const edited = { version: 2, variables: [plain('A', '0', 9)] };

test.each<[string, Partial<Declaration>, Partial<StoredEnvironment> | null, Record<string, unknown>]>([
  ['a declaration at rest writes nothing', {}, {}, { kind: 'equal' }],
  ['a new environment gets all labels', { generation: 2 }, null, { labels: createdEnvironment().labels }],
  [
    'no environment is created that lacks a delivered key',
    { generation: 2, deliveredKeys: ['A', 'B'] },
    null,
    { kind: 'refused' },
  ],
  [
    'a name without a value does not replace a delivered key',
    { generation: 2, values: new Map([['A', null]]) },
    null,
    { kind: 'refused' },
  ],
  ['a deleted environment is drift', {}, null, { kind: 'equal', drifted: ['A'] }],
  ['a new generation overwrites drift', { generation: 2 }, edited, { set: declaration.values }],
  ['an environment of another object is refused', {}, { labels: { 'kubernetes/object': 'api' } }, { kind: 'refused' }],
  ['an environment of another namespace is refused', {}, { labels: { 'kubernetes/namespace': 'bank' } }, { kind: 'refused' }],
  ['an environment of another cluster is refused', {}, { labels: { 'kubernetes/cluster': 'there' } }, { kind: 'refused' }],
  [
    'a copy is free for another object, which is not its only author',
    { environment: 'shop/copy' },
    { name: 'shop/copy', labels: { 'kubernetes/object': 'api' } },
    { removedLabels: ['kubernetes/version'] },
  ],
  [
    'only own labels for mirrors are removed',
    {},
    { labels: { 'mirror/aws': 'true', 'mirror/gcp': 'true' } },
    { removedLabels: ['mirror/aws'] },
  ],
  [
    'the only author counts its writes',
    { definition: null },
    {},
    { labels: { 'kubernetes/withdrawal': 'leave', 'kubernetes/version': '2' } },
  ],
  ['the principal is recorded', { principal: 'k8s:shop/api' }, {}, { description: 'Declared in Kubernetes by k8s:shop/api' }],
  ['the description of another author stays', { principal: 'k8s:shop/api' }, { version: 2 }, { kind: 'equal' }],
  [
    'an empty declaration removes variables and labels',
    { values: new Map() },
    {},
    { unset: ['A'], removedLabels: Object.keys(declaredEnvironment().labels) },
  ],
])('%s', (_why, changes, environment, expected) => {
  expect(planDeclaration({ ...declaration, ...changes }, environment && declaredEnvironment(environment), record)).toMatchObject(
    expected,
  );
});

const withTemplate = (isMarked: boolean): StoredVariable => ({
  ...secret('A', '1'),
  template: { text: '${B}', secret: isMarked },
});

test.each<[string, DeclaredValue, StoredVariable, string]>([
  ['a plain value does not remove a secret mark', one, secret('A', '1'), 'VariableIsSecret'],
  ['a template does not remove a secret mark', { template: '${B}' }, secret('A', '1'), 'VariableIsSecret'],
  ['a plain value does not remove the mark of a template', one, withTemplate(true), 'VariableIsSecret'],
  ['a plain value does not override an inherited secret', one, { ...secret('A', '1'), origin: 'shop/base' }, 'VariableIsSecret'],
  ['`secret: false` removes a secret mark', { ...one, isDeclared: true }, secret('A', '1'), 'write'],
  ['a plain value replaces a template that only refers to a secret', one, withTemplate(false), 'write'],
  ['a value from a Secret replaces a secret', { value: '2', secret: true }, secret('A', '1'), 'write'],
  ['a sealed value replaces a secret', { sealed: 'sealed:v1:two' }, secret('A', '1'), 'write'],
])('%s', (_why, value, variable, expected) => {
  const changed = { ...declaration, generation: 2, values: new Map([['A', value]]) };
  const plan = planDeclaration(changed, declaredEnvironment({ variables: [variable] }), record);
  expect(plan.kind === 'refused' ? plan.finding.reason : plan.kind).toBe(expected);
});

test('a secret mark from the cluster is drift until the object would overwrite it', () => {
  const marked = declaredEnvironment({ version: 2, variables: [secret('A', '1', 9)] });
  expect(planDeclaration(declaration, marked, { ...record, providers: [] })).toHaveProperty('drifted', ['A']);
  expect(planDeclaration({ ...declaration, drift: 'overwrite' }, marked, record)).toMatchObject({
    finding: { reason: 'VariableIsSecret', message: expect.stringMatching(/: A\. .*'secret: false'/) },
  });
});

test.each<[string, string, DeclaredValue, StoredVariable[], string]>([
  ['a secret is not generated under a name that reaches a browser', 'VITE_KEY', { generate: {} }, [], 'refused'],
  ['`secret: true` generates a secret under such a name', 'VITE_KEY', { generate: {}, isDeclared: true }, [], 'write'],
  ['a generated secret that has such a name stays', 'VITE_KEY', { generate: {} }, [secret('VITE_KEY', '1')], 'equal'],
  ['a credential is not written under such a name', 'VITE_DB', { value: 'pg://a:b@db', secret: false }, [], 'refused'],
  ['a secret is generated under another name', 'KEY', { generate: {} }, [], 'write'],
])('%s', (_why, name, value, variables, expected) => {
  const changed = { ...declaration, values: new Map([[name, value]]) };
  expect(planDeclaration(changed, declaredEnvironment({ variables }), null).kind).toBe(expected);
});

test('the revision of the creation costs a write only with `withdrawal: delete`', () => {
  const labels = { 'kubernetes/created': '5', 'kubernetes/version': '2' };
  expect(planDeclaration(declaration, createdEnvironment(), record)).toHaveProperty('labels', labels);
  const leaving = { ...declaration, definition: null };
  const created = planDeclaration(leaving, null, null);
  const environment = { ...createdEnvironment(), labels: created.kind === 'write' ? created.labels : {} };
  expect(planDeclaration(leaving, environment, record).kind).toBe('equal');
  expect(planDeclaration({ ...leaving, values: new Map([['A', sealed]]) }, environment, null)).toHaveProperty('labels', labels);
});

test('an object is not the only author of an environment that a rollback restored', () => {
  const restored = declaredEnvironment({ createRevision: 9, variables: [] });
  expect(planDeclaration(declaration, restored, null)).toMatchObject({ removedLabels: ['kubernetes/version'] });
});

test('an object does not become the only author again by a later write', () => {
  expect(planDeclaration({ ...declaration, drift: 'overwrite' }, declaredEnvironment(edited), record)).toHaveProperty(
    'labels',
    {},
  );
});
