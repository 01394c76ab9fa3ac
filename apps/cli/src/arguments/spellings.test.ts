import { expect, test } from '@jest/globals';

import { wordsOf } from '../help/verb-groups.ts';
import { commandsOf, parseLine } from '../testing/command-tree.ts';

const verbs = commandsOf().slice(1);
const options = verbs.flatMap((verb) =>
  verb.options.filter(({ hidden }) => !hidden).map(({ flags, description }) => ({ verb: wordsOf(verb), flags, description })),
);

test.each([
  ['--reason <text>', /--(reason|why|message|note|because)\b|<reason>|: reason\b/],
  ['--for <duration>', /--(for|days|hours|ttl|lifetime|valid\S*|expires-\S+) |: (lifetime|validity)/],
  ['--dry-run', /--(dry\S*|preview|plan|simulate|what-if)\b|\b(write|change|restart) nothing/],
  ['--yes', /--(yes|apply|confirm|execute|auto-approve|no-prompt)\b|without a question|do not ask/],
  ['--consistency-token <token>', /--token |<token>/],
])('all verbs spell the idea of %s in this way', (spelling, idea) => {
  const found = options.filter(({ flags, description }) => idea.test(`${flags}: ${description.replaceAll('--', '')}`));
  expect(found.length).toBeGreaterThan(4);
  // An emergency cannot be declared without its reason.
  expect(found.filter(({ flags }) => flags !== spelling && flags !== '--emergency <reason>')).toEqual([]);
});

test.each([
  ['certs user bob --for 90d', 90],
  ['certs create --for 48h', 2],
  ['certs region eu', 365],
])('%s creates certificates for %d days', (line, days) => {
  expect(parseLine(line).flags).toMatchObject({ days });
});

test.each(['90', '0d', '36h', '3651d'])('%s is no lifetime of a certificate', (text) => {
  expect(() => parseLine(`certs create --for ${text}`)).toThrow('from 1d to 3650d');
});
