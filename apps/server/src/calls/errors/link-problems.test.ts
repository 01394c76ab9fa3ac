import { expect, test } from '@jest/globals';

import { problemOfFailure } from './link-problems.ts';

const failure = {
  code: 'link-crosses-placement',
  environment: 's/a',
  variable: '',
  source: '',
  detail: '',
  isDependent: false,
} as const;

test('a link that a placement forbids is refused with the rule that it breaks', () => {
  expect(problemOfFailure(failure)).toBe('s/a is in a shared placement, which allows no parents, templates or link grants');
  expect(problemOfFailure({ ...failure, source: 's/b' })).toContain('the same first segment');
  expect(problemOfFailure({ ...failure, isDependent: true })).toBe('s/a has a link that its placement does not allow');
});
