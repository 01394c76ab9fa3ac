import { expect, test } from '@jest/globals';
import { array, assert, constantFrom, property, tuple } from 'fast-check';

import { AccessRules } from './access-rules.ts';
import type { Grant } from './grant.ts';
import { isClusterRole, isClusterVerb, type Role, roles, type Verb, verbs, verbsOf } from './verbs.ts';
import type { Identity } from './subject.ts';

const names = ['a', 'a/b', 'a/b/c', 'a/bc', 'ab', 'b'] as const;
const scopes = ['', 'a/', 'a/b/', ...names] as const;
const namespaces = ['x', 'y'] as const;
const subjects = ['alice', 'bob', 'group:git/shop', 'git:*', 'git:1', 'service:x/*'] as const;
const callers: readonly Identity[] = [
  { principal: 'alice', groups: [] },
  { principal: 'bob', groups: ['git/shop'] },
  { principal: 'git:1', groups: [] },
  { principal: 'service:x/app', groups: [] },
  { principal: 'gitx', groups: [] },
];
const nowMs = 1_000;

const grantOf = (subject: string, role: Role, namespace: string, scope: string, untilMs = 0): Grant => {
  const place = isClusterRole(role) ? { namespace: '*', names: '' } : { namespace, names: scope };
  return { subject, role, ...place, untilMs, targets: [], givenBy: 'root', reason: '', givenAtMs: 1, version: 1 };
};
const anyGrant = tuple(
  constantFrom(...subjects),
  constantFrom(...roles),
  constantFrom(...namespaces, '*'),
  constantFrom(...scopes),
  constantFrom(0, nowMs, nowMs + 1),
).map((parts) => grantOf(...parts));

/** Decides by the text of the rules, without an index. */
function mayNaively(
  grants: readonly Grant[],
  { principal, groups }: Identity,
  verb: Verb,
  namespace: string,
  name: string,
): boolean {
  return grants.some((grant) => {
    const own = [principal, ...groups.map((group) => `group:${group}`)];
    const isMeant = own.some(
      (subject) => subject === grant.subject || (grant.subject.endsWith('*') && subject.startsWith(grant.subject.slice(0, -1))),
    );
    const isPlace =
      isClusterVerb(verb) ||
      ((grant.namespace === '*' || grant.namespace === namespace) &&
        (grant.names === '' || grant.names === name || (grant.names.endsWith('/') && name.startsWith(grant.names))));
    return isMeant && isPlace && verbsOf(grant.role).includes(verb) && (grant.untilMs === 0 || grant.untilMs > nowMs);
  });
}

test('a decision equals the one of a search through all grants', () => {
  assert(
    // A few scopes are compared one by one, and others are looked up.
    property(array(anyGrant, { maxLength: 20 }), (grants) => {
      const rules = new AccessRules(1, 'on', grants);
      const wrong: unknown[] = [];
      for (const caller of callers) {
        const rights = rules.rightsOf(caller, nowMs);
        for (const verb of verbs) {
          for (const namespace of namespaces) {
            for (const name of names) {
              const isAllowed = isClusterVerb(verb) ? rights.allowsCluster(verb) : rights.allows(verb, { namespace, name });
              if (isAllowed !== mayNaively(grants, caller, verb, namespace, name))
                wrong.push([caller.principal, verb, namespace, name]);
            }
          }
        }
      }
      expect(wrong).toEqual([]);
    }),
    { numRuns: 300 },
  );
});

test('a list shows exactly the names that a caller can list, each once', () => {
  assert(
    property(array(anyGrant, { maxLength: 6 }), constantFrom('', 'a', 'a/', 'a/b', 'a/b/'), (grants, prefix) => {
      const rules = new AccessRules(1, 'on', grants);
      for (const caller of callers) {
        const ranges = rules.rightsOf(caller, nowMs).scopesOf('list', { namespace: 'x', name: prefix });
        const shown = ranges.flatMap((range) =>
          names.filter((name) => (range.isPrefix ? name.startsWith(range.names) : name === range.names)),
        );
        expect(shown).toEqual([...new Set(shown)]);
        const expected = names.filter((name) => name.startsWith(prefix) && mayNaively(grants, caller, 'list', 'x', name));
        expect(shown.toSorted()).toEqual(expected.toSorted());
      }
    }),
    { numRuns: 500 },
  );
});

test('another grant never removes a right', () => {
  assert(
    property(array(anyGrant, { maxLength: 4 }), anyGrant, (grants, added) => {
      for (const caller of callers) {
        const before = new AccessRules(1, 'on', grants).rightsOf(caller, nowMs);
        const after = new AccessRules(2, 'on', [...grants, added]).rightsOf(caller, nowMs);
        for (const verb of verbs) {
          for (const name of names) {
            const place = { namespace: 'x', name };
            expect(before.allows(verb, place) && !after.allows(verb, place)).toBe(false);
            expect(before.allowsAll(verb, place) && !after.allowsAll(verb, place)).toBe(false);
          }
        }
      }
    }),
  );
});

test('a grant for one environment does not cover other names with the same start', () => {
  const rights = new AccessRules(1, 'on', [grantOf('alice', 'editor', 'x', 'pay')]).rightsOf(callers[0]!, nowMs);
  expect(rights.allows('write', { namespace: 'x', name: 'pay' })).toBe(true);
  expect(rights.allows('write', { namespace: 'x', name: 'payroll' })).toBe(false);
  expect(rights.allowsAll('write', { namespace: 'x', name: 'pay' })).toBe(false);
  expect(rights.scopesOf('write', { namespace: 'x', name: 'pay' })).toEqual([{ names: 'pay', isPrefix: false }]);
});

test('a mirror needs one grant for its selection and its target', () => {
  const maintainer = { ...grantOf('alice', 'maintainer', 'x', 'a/'), targets: ['aws/eu/'] };
  const elsewhere = { ...grantOf('alice', 'maintainer', 'x', 'b'), targets: ['aws/us/'] };
  const rights = new AccessRules(1, 'on', [maintainer, elsewhere]).rightsOf(callers[0]!, nowMs);
  expect(rights.allowsTarget({ namespace: 'x', name: 'a/' }, 'aws/eu/shop')).toBe(true);
  expect(rights.allowsTarget({ namespace: 'x', name: 'a/' }, 'aws/us/shop')).toBe(false);
  expect(rights.allowsTarget({ namespace: 'x', name: '' }, 'aws/eu/shop')).toBe(false);
});
