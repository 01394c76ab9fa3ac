/**
 * Generates the pages of docs/reference on options, errors, metrics and commands from the tables of the programs,
 * the tables of options in docs/mirrors from the providers, and the dashboards from the metrics.
 * Tests check that the pages are current.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';

import { targetKinds, withOptionsTables } from '@env-cli/provider-registry';

import { cliPage } from '../../apps/cli/src/manual.ts';
import { errorsPage } from '../../apps/server/src/calls/errors/errors-page.ts';
import { dashboardFiles } from '../../apps/server/src/base/observability/dashboards/dashboards.ts';
import { metricsPage } from '../../apps/server/src/base/observability/metrics-page.ts';
import { configurationPage } from '../../apps/server/src/base/options/manual.ts';

for (const [name, text] of [
  ['configuration', configurationPage()],
  ['errors', errorsPage()],
  ['metrics', metricsPage()],
  ['cli', cliPage()],
]) {
  writeFileSync(new URL(`../../docs/reference/${name}.md`, import.meta.url), text);
}

const dashboards = new URL('../../deploy/chart/files/dashboards/', import.meta.url);
mkdirSync(dashboards, { recursive: true });
for (const [name, text] of dashboardFiles()) writeFileSync(new URL(name, dashboards), text);

const docs = new URL('../../docs/mirrors/', import.meta.url);
for (const name of readdirSync(docs)) {
  const file = new URL(name, docs);
  writeFileSync(file, withOptionsTables(readFileSync(file, 'utf8'), targetKinds));
}
