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

test('the figures in the README are those of docs/performance.md', () => {
  const figuresOf = (heading: string, operation: string): Record<'ours' | 'peer' | 'ratio', string> => {
    const [, , ours, peer, ratio] = rowsOf(sectionOf('docs/performance.md', heading)).find((row) => row[1] === operation)!;
    return { ours: ours!, peer: peer!, ratio: ratio!.replaceAll('*', '') };
  };
  const [changes, writes, reads, connections, exports, runs] = [
    'changes of one secret, 128 at the same time',
    'writes of all secrets, 128 at the same time',
    'strong reads, 128 at the same time',
    'the same, all to the leader',
    '`env-cli export` and `vault kv get`',
    '`env-cli run … -- env` and `vault kv get`',
  ].map((operation) => figuresOf('Environments of 50 secrets', operation));
  const failover = figuresOf('Watches and failover', 'time without writes after a killed leader');
  const headline = sectionOf('README.md', 'Performance');
  expect(headline).toContain(`reads ${reads!.ratio} times as fast as Vault`);
  expect(headline).toContain(`one secret ${changes!.ratio} times as fast, and writes all of them ${writes!.ratio} times`);
  expect(headline).toContain(`one member (${connections!.ratio} times the rate)`);
  expect(headline).toContain(`(${exports!.ratio} for \`export\`, ${runs!.ratio} for \`run\`)`);
  const single = figuresOf('Environments of one secret', 'strong reads, one at a time');
  expect(headline).toContain(`also slower (${single.ratio} times the rate)`);
  expect(headline).toContain(`continue in ${failover.ours}, and those of etcd in ${failover.peer}`);
  expect(headline).toContain(`${figuresOf('Single gRPC calls', 'strong reads, 128 at the same time').ratio} times its rate`);
  for (const { ours, peer, ratio } of [changes!, writes!, reads!, figuresOf('The pipeline of the SDK', 'encrypted writes')])
    for (const figure of [ours, peer, `${ratio} ×`]) expect(read('docs/images/headline.svg')).toContain(`>${figure}<`);
});

test('the README states that no cloud target was tested in its cloud, as docs/conformance.md shows', () => {
  const clouds = rowsOf(read('docs/conformance.md')).filter(([provider]) => /^`(aws|azure|gcp)-/.test(provider!));
  expect(clouds.length).toBeGreaterThan(0);
  expect(clouds.filter(([, testedAgainst]) => !/emulator|fake/.test(testedAgainst!))).toEqual([]);
  expect(read('README.md')).toContain('No target of AWS, Azure or Google Cloud has run against the real cloud.');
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
