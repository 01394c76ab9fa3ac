/** The site has the layout of the repository. These functions translate links and paths from one to the other. */
import { posix } from 'node:path';

import { files, isFolder, isPicture } from './repository.ts';

export interface Target {
  readonly path: string;
  /** Empty for the top of a page. */
  readonly anchor: string;
}

export const isExternal = (href: string): boolean => /^([a-z][a-z\d+.-]*:|\/\/)/i.test(href);

/** Resolves a link like GitHub: `/` is the repository, and a folder shows its README.md. */
export function targetOf(href: string, page: string): Target {
  const [name = '', anchor = ''] = href.split('#').map(decodeURIComponent);
  if (name === '') return { path: page, anchor };
  const path = posix.join(name.startsWith('/') ? '.' : posix.dirname(page), name).replace(/\/$/, '');
  const readme = posix.join(path, 'README.md');
  return { path: files.has(readme) ? readme : path, anchor };
}

/** The Markdown file from which VitePress builds the page of a file or folder. */
export function pageFileOf(path: string): string {
  const name = isFolder(path) ? `${path}/index` : path.replace(/(^|\/)README\.md$/, '$1index').replace(/\.md$/, '');
  // VitePress and GitHub Pages leave out names that begin with a dot.
  return `${name.replace(/(^|\/)\./g, '$1dot-')}.md`;
}

/** The address of a file or folder on the site, without the base path. */
export function addressOf(path: string): string {
  return isPicture(path) ? `/${path}` : `/${pageFileOf(path)}`.replace(/\/index\.md$/, '/').replace(/\.md$/, '.html');
}
