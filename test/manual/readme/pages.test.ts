import { globSync, readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

const read = (path: string): string => readFileSync(path, 'utf8');

/** The cells of each row of the tables in `markdown`, without the headers. */
function rowsOf(markdown: string): string[][] {
  const lines = markdown.replace(/^\|.*\n\| -.*\n/gm, '').match(/^\|.*/gm) ?? [];
  return lines.map((line) => line.split(/ *\| */).slice(1, -1));
}

// The site takes its navigation from this list.
test('docs/README.md lists every page of the manual in exactly one group', () => {
  const listed = rowsOf(read('docs/README.md')).flatMap(([link]) => /\]\((?!decisions)([\w/-]+\.md)\)/.exec(link!)?.[1] ?? []);
  const pages = globSync(['*.md', '!(decisions)/*.md'], { cwd: 'docs' });
  expect([...listed, 'README.md'].toSorted()).toEqual(pages.toSorted());
});
