import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';

import { expect, test } from '@jest/globals';

const read = (path: string): string => readFileSync(path, 'utf8');

/** The content of a section, up to the next heading. */
function sectionOf(path: string, heading: string): string {
  return read(path).split(`# ${heading}\n`)[1]?.split('\n#')[0] ?? '';
}

/** The cells of each row of the tables in `markdown`, without the headers. */
function rowsOf(markdown: string): string[][] {
  const lines = markdown.replace(/^\|.*\n\| -.*\n/gm, '').match(/^\|.*/gm) ?? [];
  return lines.map((line) => line.split(/ *\| */).slice(1, -1));
}

test('docs/README.md lists every page of the manual in exactly one group', () => {
  const listed = rowsOf(read('docs/README.md')).flatMap(([link]) => /\]\(([\w-]+\.md)\)/.exec(link!)?.[1] ?? []);
  const pages = globSync('docs/*.md').map((path) => basename(path));
  expect([...listed, 'README.md'].toSorted()).toEqual(pages.toSorted());
});

test('the README links every group of the manual', () => {
  const groups = [...read('docs/README.md').matchAll(/^## (.+)$/gm)].map(([, group]) => group!);
  const linked = rowsOf(sectionOf('README.md', 'Documentation')).map(([link]) => link);
  expect(linked).toEqual(groups.map((group) => `[${group}](docs/README.md#${group.toLowerCase()})`));
});

/** The rate of env-cli, the rate of the other system and their ratio, from a row of docs/performance.md. */
function figuresOf(heading: string, operation: string): string[] {
  return rowsOf(sectionOf('docs/performance.md', heading))
    .find((row) => row[1] === operation)!
    .slice(2);
}

const fiftySecrets = 'Environments of 50 secrets';

test('the ratios in the README are those of docs/performance.md, and bold if env-cli is slower', () => {
  const ratios = rowsOf(sectionOf('README.md', 'Performance')).map(([, , ratio]) => ratio!);
  const measured = [
    figuresOf(fiftySecrets, 'changes of one secret, 128 at the same time'),
    figuresOf(fiftySecrets, 'strong reads, 128 at the same time'),
    figuresOf(fiftySecrets, 'the same over HTTP'),
    figuresOf('Environments of one secret', 'strong reads, one at a time'),
    figuresOf(fiftySecrets, 'the same, all to the leader'),
    figuresOf(fiftySecrets, '`env-cli run … -- env` and `vault kv get`'),
    figuresOf(fiftySecrets, '`env-cli-run … -- env` and `vault kv get`'),
    figuresOf('Single gRPC calls', 'writes, 128 at the same time'),
    figuresOf('Single gRPC calls', 'strong reads, 128 at the same time'),
  ];
  expect(ratios).toEqual(measured.map(([, , ratio]) => ratio));
  for (const ratio of ratios) expect(ratio.startsWith('**')).toBe(Number(ratio.replaceAll('*', '')) < 1);
});

test('the first picture of docs/performance.md shows the figures of its tables', () => {
  const shown = [
    figuresOf(fiftySecrets, 'changes of one secret, 128 at the same time'),
    figuresOf(fiftySecrets, 'writes of all secrets, 128 at the same time'),
    figuresOf(fiftySecrets, 'strong reads, 128 at the same time'),
    figuresOf('The pipeline of the SDK', 'encrypted writes'),
  ];
  for (const [ours, peer, ratio] of shown)
    for (const figure of [ours, peer, `${ratio} ×`]) expect(read('docs/images/headline.svg')).toContain(`>${figure}<`);
});

test('the README states that no cloud target was tested in its cloud, as docs/conformance.md shows', () => {
  const clouds = rowsOf(read('docs/conformance.md')).filter(([provider]) => /^`(aws|azure|gcp)-/.test(provider!));
  expect(clouds.length).toBeGreaterThan(0);
  expect(clouds.filter(([, testedAgainst]) => !/emulator|fake/.test(testedAgainst!))).toEqual([]);
  expect(read('README.md')).toContain('No mirror to AWS, Azure or Google Cloud has run against the real cloud.');
});

test('no page gives the date of a measurement, because pages describe the present state', () => {
  const dated = globSync(['README.md', 'docs/**/*.md']).flatMap((page) =>
    (read(page).match(/\b(?:on|from|of) \d{1,2} [A-Z][a-z]+ 20\d\d/g) ?? []).map((date) => `${page}: ${date}`),
  );
  expect(dated).toEqual([]);
});

test('every picture in docs/images is shown by a page', () => {
  const pages = globSync('docs/*.md').map(read).join('');
  const shown = [...pages.matchAll(/!\[[^\]]+\]\(images\/([^)]+)\)/g)].map(([, name]) => `docs/images/${name}`);
  expect(shown.toSorted()).toEqual(globSync('docs/images/*').toSorted());
});
