import { metricCatalogue, metricPrefix } from './catalogue.ts';

/** The content of docs/reference/metrics.md. */
export function metricsPage(): string {
  const entries = Object.entries(metricCatalogue);
  const notes = entries.flatMap(([name, { details, labels = {} }]) => {
    const labelLines = Object.entries(labels).map(([label, values]) => `  - Label \`${label}\`: ${values}`);
    if (details === undefined && labelLines.length === 0) return [];
    return [`- \`${metricPrefix}${name}\``, ...(details === undefined ? [] : [`  - ${details}`]), ...labelLines];
  });
  return `${[
    '# Metrics',
    '',
    '<!-- Generated from apps/server/src/base/observability by `npm run docs`. Changes here are overwritten. -->',
    '',
    'Every member serves `/metrics` in the text format of Prometheus on its [metrics port](configuration.md#observability).',
    '[Observability](../operate/observability.md) describes alerts, dashboards, traces and the metrics of the operator.',
    '',
    '- All units are seconds, bytes and US dollars.',
    '- Counters start at 0 with the process.',
    '- A histogram has the series `…_bucket`, `…_sum` and `…_count`.',
    '- Metrics never contain names of environments or variables, or values of variables.',
    '- Other `env_cli_process_…` and `env_cli_nodejs_…` are metrics of prom-client about the process and Node.js.',
    '',
    '| metric | type | meaning |',
    '| --- | --- | --- |',
    ...entries.map(([name, { type, help }]) => `| \`${metricPrefix}${name}\` | ${type} | ${help} |`),
    '',
    '## Labels and details',
    '',
    ...notes,
  ].join('\n')}\n`;
}
