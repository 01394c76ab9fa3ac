/** Collects the content of the site: the README, the manual, and everything that they link to. Checks each link on the way. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { MarkdownRenderer } from 'vitepress';

import { isExternal, pageFileOf, targetOf } from './addresses.ts';
import { drawDiagram } from './diagrams.ts';
import { files, filesIn, isFolder, isPicture, read, root } from './repository.ts';
import { sourcePage } from './source-pages.ts';

export const logo = 'apps/console/src/styles/logo.svg';

export interface Content {
  /** The input of VitePress, by the path in its source folder. */
  readonly inputs: ReadonlyMap<string, string | Buffer>;
  readonly problems: readonly string[];
}

/** `generated` has the Markdown that the site shows in place of some files and folders. */
export async function collectContent(md: MarkdownRenderer, generated: ReadonlyMap<string, string>): Promise<Content> {
  const inputs = new Map<string, string | Buffer>();
  const problems: string[] = [];
  const headings = new Set<string>();
  const headingLinks: { page: string; href: string; heading: string }[] = [];

  // The loop also visits the paths that it adds.
  const paths = new Set(['README.md', logo, ...filesIn('docs').filter((path) => path.endsWith('.md'))]);
  for (const page of paths) {
    if (isPicture(page)) {
      inputs.set(`public/${page}`, readFileSync(join(root, page)));
      continue;
    }
    const text = generated.get(page) ?? (page.endsWith('.md') ? read(page) : sourcePage(page));
    inputs.set(pageFileOf(page), text);

    const { anchors, links, pictures, diagrams } = partsOf(md, text);
    for (const anchor of anchors) headings.add(`${page}#${anchor}`);
    for (const href of pictures.filter(isExternal)) problems.push(`${page}: the picture ${href} is not in the repository`);
    for (const href of [...links, ...pictures].filter((link) => !isExternal(link))) {
      const { path, anchor } = targetOf(href, page);
      if (files.has(path) || isFolder(path)) {
        paths.add(path);
        if (anchor !== '') headingLinks.push({ page, href, heading: `${path}#${anchor}` });
      } else problems.push(`${page}: dead link ${href}: the repository has no such file`);
    }
    for (const source of diagrams) {
      try {
        for (const [path, svg] of await drawDiagram(source)) inputs.set(`public/${path}`, svg);
      } catch (error) {
        problems.push(`${page}: a diagram cannot be drawn: ${String(error)}`);
      }
    }
  }

  for (const { page, href, heading } of headingLinks) {
    if (!headings.has(heading)) problems.push(`${page}: dead link ${href}: the page has no such heading`);
  }
  return { inputs, problems };
}

function partsOf(md: MarkdownRenderer, text: string): Record<'anchors' | 'links' | 'pictures' | 'diagrams', string[]> {
  const tokens = md.parse(text, {}).flatMap((token) => token.children ?? token);
  const valuesOf = (type: string, attribute: string): string[] =>
    tokens.filter((token) => token.type === type).flatMap((token) => token.attrGet(attribute) ?? []);
  return {
    anchors: valuesOf('heading_open', 'id'),
    links: valuesOf('link_open', 'href'),
    pictures: valuesOf('image', 'src'),
    diagrams: tokens.filter(({ info }) => info === 'mermaid').map(({ content }) => content),
  };
}
