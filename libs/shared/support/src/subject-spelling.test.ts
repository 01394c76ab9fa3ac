import { expect, test } from '@jest/globals';

import { storedSubject } from './subject-spelling.ts';

test.each([
  ['group:corp/Shop Team', 'group:corp/Shop%20Team'],
  ['group:corp/Shop%20Team', 'group:corp/Shop%20Team'],
  ['group:corp/R&D (Köln)', 'group:corp/R%26D%20%28K%C3%B6ln%29'],
  ['group:corp/100% remote', 'group:corp/100%25%20remote'],
  ['group:corp/CN=Shop Team,OU=Groups', 'group:corp/CN=Shop%20Team%2COU=Groups'],
  ['group:corp/Shop Team/*', 'group:corp/Shop%20Team/*'],
  ['group:corp/*', 'group:corp/*'],
  ['group:corp/shop*', 'group:corp/shop*'],
  ['group:corp/shop ', 'group:corp/shop '],
  ['bob smith', 'bob smith'],
])('the subject %j is stored as %j', (subject, stored) => {
  expect(storedSubject(subject)).toBe(stored);
});
