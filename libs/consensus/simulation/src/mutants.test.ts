import { expect, test } from '@jest/globals';

import { linkMutants } from './links/mutants.ts';
import { recordedIn } from './mutant-table.ts';
import { mutants } from './mutants.ts';
import { locateEdit } from './source-edit.ts';

test('every planted bug has exactly one place in the sources', () => {
  for (const edit of [...mutants, ...linkMutants].flatMap(({ edits }) => edits)) expect(() => locateEdit(edit)).not.toThrow();
});

test('every planted bug has a recorded seed, at which the search for it starts', () => {
  const recorded = recordedIn();
  expect(recorded.length).toBeGreaterThanOrEqual(25);
  expect(recorded.map(({ name }) => name)).toEqual(mutants.map(({ name }) => name));
  expect(recorded.filter(({ seed }) => seed === null)).toEqual([]);
});
