/**
 * `npm run docs:site` builds the site into tools/site/dist/html. It reads two optional environment variables:
 * SITE_BASE is the path at which the site is served, such as /env-cli. SITE_REPOSITORY is the URL for a link to the repository.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

import { createMarkdownRenderer, defineConfig } from 'vitepress';

import { addressOf } from '../src/addresses.ts';
import { apiFolder, apiReference } from '../src/api-reference.ts';
import { apiFiles } from '../src/api-schema.ts';
import { collectContent, logo } from '../src/content.ts';
import { markdown } from '../src/markdown.ts';
import { sidebarOf } from '../src/navigation.ts';
import { read, root } from '../src/repository.ts';
import { search } from '../src/search.ts';

const base = posix.join('/', process.env['SITE_BASE'] ?? '', '/');
const repository = process.env['SITE_REPOSITORY'];
const { version, description } = JSON.parse(read('package.json')) as { version: string; description: string };

// A page is compiled to a module that imports Vue, so it must be below the folder with the packages.
const srcDir = join(root, 'tools/site/dist/pages');

const api = apiFiles();
const { inputs, problems } = await collectContent(await createMarkdownRenderer(srcDir, markdown, base), apiReference(api));
if (problems.length > 0) {
  process.stderr.write(`${problems.join('\n')}\nThe site was not built. Correct these pages, then try again.\n`);
  process.exit(1);
}
rmSync(srcDir, { recursive: true, force: true });
for (const [path, content] of inputs) {
  mkdirSync(dirname(join(srcDir, path)), { recursive: true });
  writeFileSync(join(srcDir, path), content);
}

export default defineConfig({
  title: 'env-cli',
  description,
  base,
  srcDir,
  outDir: 'dist/html',
  markdown,
  metaChunk: true,
  // The manual names the addresses of the trial cluster.
  ignoreDeadLinks: 'localhostLinks',
  head: [['link', { rel: 'icon', href: base + logo }]],
  // The limit is in kB. The largest file is the search index, which browsers load only for a search.
  vite: { build: { chunkSizeWarningLimit: 2000, target: 'es2022' } },
  themeConfig: {
    logo: addressOf(logo),
    nav: [
      { text: 'Manual', link: addressOf('docs/README.md'), activeMatch: '^/docs/' },
      { text: 'API', link: addressOf(apiFolder), activeMatch: '^/proto/' },
      { text: version, link: addressOf('CHANGELOG.md') },
      ...(repository ? [{ text: 'Repository', link: repository }] : []),
    ],
    sidebar: sidebarOf(api),
    outline: [2, 3],
    search,
  },
  buildEnd: ({ logger }) =>
    logger.info('The site is in tools/site/dist/html. To see it, run: npm --prefix tools/site run preview'),
});
