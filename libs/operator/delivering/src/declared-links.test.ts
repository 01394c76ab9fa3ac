import { expect, test } from '@jest/globals';

import type { StoredVariable } from './content.ts';
import { type Declaration, planDeclaration } from './declaration.ts';
import { type DeclaredLinks, linkChanges, type LinkChanges } from './declared-links.ts';
import { type DeclaredValue, recordsAfter, variableChanges } from './declared-variables.ts';
import { declaredEnvironment, plain, secret } from './testing/stored.ts';
import { isWithdrawn } from './withdrawal.ts';

const grant = (scope: string, ...variables: string[]) => ({ scope, variables });
const declaration: Declaration = {
  declarer: { cluster: 'here', namespace: 'shop', name: 'web' },
  environment: 'shop/web',
  generation: 1,
  values: new Map([['A', null]]),
  providers: [],
  drift: 'report',
  definition: 'crd',
  principal: null,
  deliveredKeys: [],
};
const links = { parents: ['a', 'b'], grants: [grant('manual'), grant('shop/', 'A', 'B')] };
const same = { parents: ['a', 'b'], linkGrants: [grant('shop/', 'B', 'A')] };
const none = { parents: null, give: [], revoke: [], narrows: false, drifted: [] };

test.each<[string, DeclaredLinks, boolean, Partial<LinkChanges>]>([
  ['equal links stay', same, true, {}],
  ['the order of parents counts', { ...same, parents: ['b', 'a'] }, true, { parents: ['b', 'a'] }],
  ['a wider grant freezes no dependent', { ...same, linkGrants: [grant('shop/')] }, true, { give: [grant('shop/')] }],
  [
    'a narrower grant can freeze dependents',
    { ...same, linkGrants: [grant('shop/', 'A')] },
    true,
    { give: [grant('shop/', 'A')], narrows: true },
  ],
  ['an object removes only the links that it wrote', {}, true, { parents: [], revoke: ['shop/'], narrows: true }],
  [
    'links that changed in the cluster are drift',
    { parents: ['a'], linkGrants: [grant('revoked')] },
    false,
    { drifted: ['spec.parents', 'spec.linkGrants'] },
  ],
])('%s', (_why, declared, overwrite, expected) => {
  const record = { parents: ['a', 'b'], grantedScopes: ['shop/'] };
  expect(linkChanges({ declared, stored: links, record }, overwrite)).toEqual({ ...none, ...expected });
});

test('an object that never had links leaves those of the cluster', () => {
  expect(planDeclaration(declaration, declaredEnvironment({ links }), null)).toEqual({ kind: 'equal', drifted: [] });
});

test.each(['', 'bank/', 'shop', 'shop-2/'])('an object in shop can grant to %j only with access control', (scope) => {
  const giving = { ...declaration, linkGrants: [grant('shop/'), grant(scope)] };
  expect(planDeclaration(giving, null, null)).toMatchObject({ finding: { reason: 'NameNotAllowed' } });
  expect(planDeclaration({ ...giving, principal: 'k8s:shop/default' }, null, null).kind).toBe('write');
});

const templated = (text: string, revision: number): StoredVariable => ({
  ...secret('A', `${revision}`, revision),
  template: { text, secret: false },
});
const template = { template: '${B}' };
const generate = { generate: {} };
const one = { value: '1', secret: false };

test.each<[string, DeclaredValue, DeclaredValue | null, StoredVariable, string]>([
  // The object wrote the first value at revision 5, and now has the second one.
  ['another result of a template is no drift', template, template, templated('${B}', 9), ''],
  ['another template is drift', template, template, templated('${C}', 9), 'drifted'],
  ['a template is removed also after an inherited change', template, null, templated('${B}', 9), 'unset'],
  ['a changed template is not removed', template, null, templated('${C}', 9), ''],
  ['an equal inherited value is no own value', one, one, { ...plain('A', '1'), origin: 'base' }, 'drifted'],
  ['an equal result of a template is no own value', one, one, { ...templated('1', 9), ...plain('A', '1', 9) }, 'drifted'],
  ['a rotated secret is not generated again', generate, generate, secret('A', '2', 9), ''],
  ['a generated secret is removed with its declaration', generate, null, secret('A', '1'), 'unset'],
  ['a new expiry keeps a generated secret', generate, { ...generate, expireMs: 7 }, secret('A', '1'), 'keepValue,expireMs'],
])('%s', (_why, first, second, variable, expected) => {
  const written = new Map([['A', first]]);
  const records = recordsAfter(
    { values: written, stored: [first === template ? templated('${B}', 5) : plain('A', '1')], records: [] },
    [],
    written,
  );
  const { set, unset, drifted } = variableChanges(
    { values: new Map(second ? [['A', second]] : []), stored: [variable], records },
    false,
  );
  expect(Object.keys(set.get('A') ?? {}).join() + 'unset'.repeat(unset.length) + 'drifted'.repeat(drifted.length)).toBe(expected);
});

test('generate neither adopts an existing secret nor replaces the last copy of a lost one', () => {
  const values = new Map([['A', generate]]);
  expect(recordsAfter({ values, stored: [secret('A', '1')], records: [] }, [])).toEqual([]);
  expect(planDeclaration({ ...declaration, values, deliveredKeys: ['A'] }, null, null).kind).toBe('refused');
});

test('inherited changes are no other author, and the label for a withdrawal follows them', () => {
  const environment = declaredEnvironment({ version: 4, ownVersion: 1 });
  expect(isWithdrawn(environment, new Set(), 'crd')).toBe(true);
  expect(planDeclaration(declaration, environment, null)).toMatchObject({ labels: { 'kubernetes/version': '5' } });
});
