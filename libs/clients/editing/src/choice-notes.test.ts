import { expect, test } from '@jest/globals';

import { type ChoosingMirror, notesOfChoices } from './choice-notes.ts';

const [plain, secret] = [{ secret: false }, { secret: true }];
const marked = [{ name: 'A', before: plain, after: secret }];
const free: ChoosingMirror = { name: 'free', variables: 'plain', paused: false, drift: 'overwrite' };
const all: ChoosingMirror = { ...free, name: 'all', variables: undefined };

test('only a changed secret mark and a mirror with a choice cause a note', () => {
  const others = [
    { name: 'NEW', before: null, after: secret },
    { name: 'OLD', before: plain, after: null },
    { name: 'SAME', before: secret, after: secret },
  ];
  expect(notesOfChoices('shop', others, [free])).toEqual([]);
  expect(notesOfChoices('shop', marked, [all])).toEqual([]);
  expect(notesOfChoices('shop', [...marked, ...others], [free, all])).toEqual([
    'These variables of shop become secrets: A. The mirror free delivers no secret variables. ' +
      'It deletes these at its target, also adopted objects. A store can keep earlier versions, so replace a value that it had as plain.',
  ]);
});

test.each([
  [{ ...free, paused: true }, 'its target keeps these until you resume it'],
  [{ ...free, drift: 'report' }, 'An object with drift keeps them'],
  [free, 'No other mirror of this region delivers them'],
] as const)('the note about a new secret and the mirror %j says: %s', (mirror, sentence) => {
  expect(notesOfChoices('shop', marked, [mirror]).join()).toContain(sentence);
});
