import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { expect, test } from '@jest/globals';

const exclude = ['**/node_modules', '**/dist'];

/** The anchors that GitHub creates for the headings of a page. */
function anchorsOf(page: string): string[] {
  return headingsOf(page).map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replace(/\s/g, '-'),
  );
}

function headingsOf(page: string): string[] {
  const text = readFileSync(page, 'utf8').replace(/^```[\s\S]*?^```/gm, '');
  return [...text.matchAll(/^#+ (.+)$/gm)].map((match) =>
    match[1]!.replace(/\[([^\]]*)\]\([^)]*\)/g, '$1').replace(/[`*]|\b_|_\b/g, ''),
  );
}

test('every link between the pages of the repository leads to an existing page and heading', () => {
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '*.md'], {
    encoding: 'utf8',
  });
  const pages = listed.split('\0').filter((page) => existsSync(page));
  const links = pages.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map((match) => {
      const path = match[1] === '' ? page : join(dirname(page), match[1]!);
      return { page, path, anchor: match[2] ?? null };
    }),
  );
  expect(links.length).toBeGreaterThan(0);
  const broken = links.filter(({ path, anchor }) => !existsSync(path) || (anchor !== null && !anchorsOf(path).includes(anchor)));
  expect(broken).toEqual([]);
});

test('every page and heading of docs that a comment or a message names exists', () => {
  const sources = globSync(['{libs,apps,test,tools}/**/*.{ts,mjs,c}', 'proto/envcli/**/*.proto'], { exclude });
  const references = sources.flatMap((source) => {
    // A reference can continue in the next line of its comment.
    const text = readFileSync(source, 'utf8').replace(/\n\s*(?:\*|\/\/) /g, ' ');
    return [...text.matchAll(/\b(docs\/(?!PAGE)[\w/.-]+\.md)(?:, "([^"]+)"|#([\w-]+))?/g)].map((match) => ({
      source,
      page: match[1]!,
      heading: match[2] ?? null,
      anchor: match[3] ?? null,
    }));
  });
  expect(references.length).toBeGreaterThan(0);
  const broken = references.filter(
    ({ page, heading, anchor }) =>
      !existsSync(page) ||
      (anchor !== null && !anchorsOf(page).includes(anchor)) ||
      (heading !== null && !headingsOf(page).includes(heading)),
  );
  expect(broken).toEqual([]);
});
