import { looksLikeSecret, proposesSecret } from '@env-cli/editing';
import { expect, test } from '@jest/globals';

import { readSettingsCorpus, type Setting, withRandomParts } from './settings-corpus.ts';

const corpus = readSettingsCorpus();
const isProposed = ({ name, value, valueOf }: Setting): boolean => proposesSecret(name, value, valueOf);

// docs/environments/marks.md states the figures of the unseen part. The test prints no names, so that this part stays unseen.
test.each([
  ['tuning', { secrets: 137, missed: 0, settings: 256, marked: 11 }],
  ['unseen', { secrets: 146, missed: 0, settings: 279, marked: 9 }],
])('detection misses at most 2 in 100 secrets, and marks at most 5 in 100 other settings: the %s part', (part, figures) => {
  const [secrets = [], settings = []] = [true, false].map((label) =>
    corpus.filter((each) => each.part === part && each.isSecret === label),
  );
  const [missed, marked] = [secrets.filter((each) => !isProposed(each)).length, settings.filter(isProposed).length];
  expect(missed / secrets.length).toBeLessThanOrEqual(0.02);
  expect(marked / settings.length).toBeLessThanOrEqual(0.05);
  expect({ secrets: secrets.length, missed, settings: settings.length, marked }).toEqual(figures);
});

test('no setting that an import leaves plain gets a warning or a mask', () => {
  expect(corpus.filter((each) => looksLikeSecret(each.name, each.value, each.valueOf) && !isProposed(each))).toEqual([]);
});

test.each(['{alnum:16}', '{hex:16}', '{upper:20}', '{lower:16}', '{base64:12}', '{base64url:16}', '{symbols:24}', '{uuid}'])(
  'detection finds 99 in 100 random values under a name that says nothing: %s',
  (pattern) => {
    const values = Array.from({ length: 500 }, (_, at) => withRandomParts(pattern, String(at)));
    expect(values.filter((value) => !proposesSecret('OTHER', value)).length).toBeLessThanOrEqual(5);
  },
);
