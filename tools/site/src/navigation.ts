import type { DescFile } from '@bufbuild/protobuf';
import type { DefaultTheme } from 'vitepress';

import { addressOf, targetOf } from './addresses.ts';
import { apiFolder, pathOf, titleOf } from './api-reference.ts';
import { read } from './repository.ts';

const index = 'docs/README.md';

/** Each heading of the manual's index is a group, and the first link in each row of its table is a page. */
export function sidebarOf(api: readonly DescFile[]): DefaultTheme.SidebarItem[] {
  const apiPages = api.map((file) => ({ text: titleOf(file), link: addressOf(pathOf(file)) }));
  const [, ...groups] = read(index).split(/^## /m);
  return groups.map((group, at) => ({
    text: group.slice(0, group.indexOf('\n')),
    collapsed: at > 0,
    items: [...group.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm)].map(([, text = '', href = '']) => {
      const { path } = targetOf(href, index);
      return { text, link: addressOf(path), ...(path === apiFolder && { collapsed: true, items: apiPages }) };
    }),
  }));
}
