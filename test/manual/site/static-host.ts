import { existsSync } from 'node:fs';
import { join } from 'node:path';

import type { BrowserContext } from 'playwright-core';

/** Answers the requests of a browser below `url` with the files of a folder, like GitHub Pages. Fails and reports all other requests. */
export async function hostFolder(
  context: BrowserContext,
  site: { url: string; folder: string },
  report: (problem: string) => void,
): Promise<void> {
  await context.route('**', (route) => {
    const url = route.request().url();
    const path = join(site.folder, url.replace(/\/$/, '/index.html').slice(site.url.length));
    if (url.startsWith(site.url) && existsSync(path)) return route.fulfill({ path });
    report(`the site requested ${url}`);
    return route.abort();
  });
}
