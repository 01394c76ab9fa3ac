import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { commandsOf } from './testing/command-tree.ts';
import { cliPage } from './manual.ts';
import { visibleVerbs, wordsOf } from './help/verb-groups.ts';

/** The words of a page. Prettier changes the layout of the tables. */
function words(text: string): string {
  return text.replaceAll(/[\s-]+/g, ' ');
}

test('docs/reference/cli.md is up to date (to generate it, run npm run docs)', () => {
  const written = readFileSync(new URL('../../../docs/reference/cli.md', import.meta.url), 'utf8');
  expect(words(written)).toBe(words(cliPage()));
});

test('every verb has a section in docs/reference/cli.md, with examples and all its options', () => {
  const page = cliPage();
  const section = (title: string): string => page.split(`## ${title}\n`)[1]?.split('\n##')[0] ?? '';
  const verbs = commandsOf()
    .flatMap(visibleVerbs)
    .filter(({ commands, options }) => commands.length === 0 || options.length > 0);
  expect(verbs.length).toBeGreaterThan(100);
  for (const verb of verbs) {
    const path = wordsOf(verb);
    const part = section(path).replace('#options-of-a-target', section('Options of a target'));
    expect(part).toMatch(new RegExp(`env-cli ${path}\\b[^]*\\$ [^]*env-cli ${path}\\b`));
    for (const { long } of verb.options.filter(({ hidden }) => !hidden)) expect(part).toContain(long);
  }
});
