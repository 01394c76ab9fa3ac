import type { Mirror } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { mirrorDifferences } from './mirror-step.ts';

test.each([
  [{ keepVersions: 10 }, { keepVersions: 2 }, '10 → 2, which destroys old versions'],
  [{ keepVersions: 2 }, { keepVersions: 10 }, '2 → 10'],
  [{ downgradeTier: false }, { downgradeTier: true }, 'false → true, which deletes advanced parameters for 30 s or more'],
  [{ downgradeTier: true }, { downgradeTier: false }, 'true → false'],
])('the plan for a target from %j to %j says what is lost', (before, after, note) => {
  const [current, wanted] = [before, after].map((target) => ({ name: 'm', prefix: '', target }) as unknown as Mirror);
  expect(mirrorDifferences(current!, wanted!)).toMatchObject([{ note }]);
});
