import type { DescFile } from '@bufbuild/protobuf';
import type { DefaultTheme } from 'vitepress';

import { addressOf, targetOf } from './addresses.ts';
import { apiFolder, pathOf, titleOf } from './api-reference.ts';
import { read } from './repository.ts';

const index = 'docs/README.md';

/** The headings of the manual's index are its parts and their groups. The first link in each row of a table is a page. */
export function sidebarOf(api: readonly DescFile[]): DefaultTheme.SidebarItem[] {
  const apiPages = api.map((file) => ({ text: titleOf(file), link: addressOf(pathOf(file)) }));
  const pagesIn = (section: string): DefaultTheme.SidebarItem[] =>
    [...section.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm)].map(([, text = '', href = '']) => {
      const { path } = targetOf(href, index);
      return { text, link: addressOf(path), ...(path === apiFolder && { collapsed: true, items: apiPages }) };
    });
  const [, ...parts] = read(index).split(/^## /m);
  return parts.map((part, at) => {
    const [own = '', ...groups] = part.split(/^### /m);
    return {
      text: headingOf(part),
      collapsed: at > 0 && groups.length === 0,
      items: [...pagesIn(own), ...groups.map((group) => ({ text: headingOf(group), collapsed: true, items: pagesIn(group) }))],
    };
  });
}

function headingOf(section: string): string {
  return section.slice(0, section.indexOf('\n'));
}
