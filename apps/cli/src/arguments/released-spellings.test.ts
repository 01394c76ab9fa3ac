import { expect, test } from '@jest/globals';

import { wordsOf } from '../help/verb-groups.ts';
import { commandsOf, parseLine } from '../testing/command-tree.ts';
import { run } from '../testing/run-program.ts';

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

test('each hidden option is another spelling of a visible one', () => {
  // These two always change all dependents or nothing. They hide --freeze and --atomic, and explain that to a user who tries them.
  for (const verb of verbs.filter((each) => !['rename', 'move'].includes(wordsOf(each)))) {
    const visible = verb.options.filter(({ hidden }) => !hidden).map((option) => option.attributeName());
    expect(visible).toEqual(expect.arrayContaining(verb.options.map((option) => option.attributeName())));
  }
});

test.each([
  ['grant bob viewer / --why x', 'access grant bob viewer / --reason x', { reason: 'x' }],
  ['unblock bob --why=x', 'access unblock bob --reason x', { reason: 'x' }],
  ['get a --token t', 'get a --consistency-token t', { token: 't' }],
  ['certs user bob --days 90', 'certs user bob --for 90d', { days: 90 }],
  ['certs create --days 2', 'certs create --for 48h', { days: 2 }],
  ['certs region eu --days 365', 'certs region eu', { days: 365 }],
  ['cloud import a --apply', 'cloud import a --yes', { yes: true }],
  ['cluster snapshot f --force', 'backup f --force', { force: true }],
])('%s means %s', (released, present, values) => {
  const { operands, flags } = parseLine(present);
  expect(flags).toMatchObject(values);
  expect(parseLine(released)).toMatchObject({ operands, flags });
});

test.each([
  ['--force lost pay/', { force: 'lost' }],
  ['pay/ --force=lost', { force: 'lost' }],
  ['--force pay/ --reason lost', { force: true, reason: 'lost' }],
  ['--reason=lost --force pay/', { force: true, reason: 'lost' }],
])('placement move %s has its prefix and its reason', (words, flags) => {
  expect(parseLine(`placement move --to us ${words}`)).toMatchObject({ operands: ['pay/'], flags });
});

test.each(['90', '0d', '36h', '3651d'])('%s is no lifetime of a certificate', (text) => {
  expect(() => parseLine(`certs create --for ${text}`)).toThrow('from 1d to 3650d');
});

const complete = async (line: string): Promise<string> => (await run(['__complete', '--', ...line.split(' ')])).stdout;

test('completion proposes only present spellings, and understands released ones', async () => {
  expect(await complete('')).not.toMatch(/^(grant|block|__complete)\b/m);
  expect(await complete('cluster ')).not.toContain('snapshot');
  expect(await complete('access ')).toMatch(/^grant\b/m);
  expect((await complete('access grant --')).match(/^--(why|reason)/gm)).toEqual(['--reason']);
  expect(await complete('grant --why x bob vie')).toMatch(/^viewer/m);
});
