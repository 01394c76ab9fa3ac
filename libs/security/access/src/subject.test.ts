import { describe, expect, test } from '@jest/globals';

import { subjectProblem } from './subject.ts';

describe('a grant names a caller in one of the known forms', () => {
  test.each([
    'alice',
    'alice@example.com',
    'service:prod/payments',
    'github:repo/42',
    'github:ref%2Fenvironment%2Fproduction',
    'spiffe://example.org/ns/shop/sa/web',
    'group:google/admins',
    'github:*',
    'service:prod/*',
  ])('%s is valid', (subject) => expect(subjectProblem(subject)).toBeNull());

  test.each([
    ['', 'must be'],
    ['*', 'must be'],
    ['ali*', 'must be'],
    ['member:1', 'must be'],
    ['member 1', 'must be'],
    ['a b', 'must be'],
    ['x:y\0z', 'must be'],
    ['unauthenticated', 'without a proof'],
    [`github:${'x'.repeat(300)}`, '256 characters'],
  ])('"%s" is refused', (subject, problem) => expect(subjectProblem(subject)).toContain(problem));
});
