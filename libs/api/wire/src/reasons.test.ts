import { expect, test } from '@jest/globals';

import { clientReasons, clusterReasons, httpReasons, reasonTable } from './reasons.ts';

test('the cluster and the SDK have no reason in common', () => {
  expect(Object.keys(clusterReasons).filter((reason) => Object.hasOwn(clientReasons, reason))).toEqual([]);
});

test('the meaning of each reason has at most two sentences, and the next step has one', () => {
  const sentence = /[A-Z`][^.]*(?:\.\S[^.]*)*\./;
  const meaning = new RegExp(`^${sentence.source}(?: ${sentence.source})?$`);
  const next = new RegExp(`^${sentence.source}$`);
  const invalid = Object.entries({ ...reasonTable, ...httpReasons }).filter(
    (entry) => !meaning.test(entry[1].meaning) || !next.test(entry[1].next),
  );
  expect(invalid).toEqual([]);
});
