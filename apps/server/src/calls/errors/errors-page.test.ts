import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { metricsPage } from '../../base/observability/metrics-page.ts';
import { configurationPage } from '../../base/options/manual.ts';
import { errorsPage } from './errors-page.ts';

/** The words of a page: the formatter sets tables in its own way. */
function words(text: string): string {
  return text.replaceAll(/[\s-]+/g, ' ');
}

test.each([
  ['configuration', configurationPage],
  ['errors', errorsPage],
  ['metrics', metricsPage],
])('docs/reference/%s.md matches the code (npm run docs updates it)', (name, page) => {
  const written = readFileSync(new URL(`../../../../../docs/reference/${name}.md`, import.meta.url), 'utf8');
  expect(words(written)).toBe(words(page()));
});
