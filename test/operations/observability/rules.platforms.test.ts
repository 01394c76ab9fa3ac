import { execSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { status } from '@grpc/grpc-js';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { failureCodes } from '../../../apps/server/src/base/observability/call-counts.ts';
import { metricNameOf } from '../../../apps/server/src/base/observability/catalogue.ts';
import { dashboardFiles } from '../../../apps/server/src/base/observability/dashboards/dashboards.ts';
import { useFolder } from '../../kit/folder.ts';
import { describeWhere } from '../../support/capability.ts';
import { alertCases, type Inputs } from './alert-cases.ts';
import { alertSummaries } from './alert-summaries.ts';
import { dashboardsFolder, expanded, panelsOf } from './dashboard-model.ts';
import { prometheusProgram } from './prometheus.ts';

const rulesFile = resolve('deploy/chart/files/alerts.yaml');
const rules = readFileSync(rulesFile, 'utf8');
const page = readFileSync('docs/operate/observability.md', 'utf8');
const promtool = prometheusProgram('promtool');

const namesIn = (text: string, pattern: RegExp): string[] => [...new Set(text.match(pattern))];

const operatorMetrics = readdirSync('apps/operator/src', { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
  .flatMap((file) => namesIn(readFileSync(join('apps/operator/src', file), 'utf8'), /(?<=')env_cli_\w+(?=')/g))
  .filter((name) => !name.startsWith('env_cli_process_') && metricNameOf(name.slice('env_cli_'.length)) === null);

interface RuleGroup {
  readonly rules: readonly {
    readonly alert?: string;
    readonly expr: string;
    readonly annotations?: Readonly<Record<string, string>>;
  }[];
}

const alertsOf = (text: string): RuleGroup['rules'] => (parse(text) as { groups: [RuleGroup, RuleGroup] }).groups[1].rules;

/** Runs promtool on a file with this content, beside `rules.yaml` with these groups. Returns its output if it fails. */
function problemsOf(verb: 'check' | 'test', content: object, groups: readonly RuleGroup[] = []): string {
  const folder = useFolder();
  writeFileSync(join(folder, 'input.yaml'), JSON.stringify(content));
  writeFileSync(join(folder, 'rules.yaml'), JSON.stringify({ groups }));
  const run = spawnSync(promtool.path, [verb, 'rules', join(folder, 'input.yaml')], { encoding: 'utf8' });
  return run.status === 0 ? '' : `${run.status}: ${run.stdout}${run.stderr}`;
}

/** A test of promtool: the value of each query after 30 minutes. */
function unitTest(inputs: Inputs, expected: Readonly<Record<string, number>>): object {
  return {
    interval: '1m',
    input_series: Object.entries(inputs).map(([series, values]) => {
      const [name, labels = '}'] = series.split('{');
      return {
        series: `${name === 'up' ? '' : 'env_cli_'}${name}{${labels.includes('store=') ? '' : 'store="main",'}${labels}`,
        values: typeof values === 'number' ? `${values}+0x30` : values,
      };
    }),
    promql_expr_test: Object.entries(expected).map(([expr, value]) => ({
      expr,
      eval_time: '30m',
      exp_samples: [{ labels: '{}', value }],
    })),
  };
}

test.each(namesIn(rules, /(?<=alert: EnvCli)\w+/g))('the alert %s has a runbook, and cases with both results', (alert) => {
  expect(readFileSync('docs/operate/alerts.md', 'utf8')).toContain(`\n## EnvCli${alert}\n`);
  expect(new Set(alertCases.filter(([name]) => name === alert).map(([, , fires]) => fires)).size).toBe(2);
});

test('each alert has first steps and a link, which the command of docs/operate/alerts.md turns into that of its section', () => {
  const [, command] = /^(sed .*) > alerts.yaml$/m.exec(readFileSync('docs/operate/alerts.md', 'utf8'))!;
  for (const { alert, annotations } of alertsOf(execSync(command!, { encoding: 'utf8' }))) {
    const runbook = `docs/operate/alerts.md#${alert!.toLowerCase()}`;
    expect(annotations).toEqual({
      summary: expect.any(String),
      description: expect.any(String),
      runbook,
      runbook_url: `https://git.example.com/env-cli/${runbook}`,
    });
  }
});

test('rules use only metrics that exist, and the same failures as traces', () => {
  const others = namesIn(rules, /(?<=env_cli_)\w+/g).filter(
    (name) => metricNameOf(name) === null && !operatorMetrics.includes(`env_cli_${name}`),
  );
  expect(others).toEqual(['process_cpu_seconds_total', 'process_start_time_seconds']);
  expect(rules).toContain(`code=~"${failureCodes.map((code) => status[code]).join('|')}"`);
});

test('docs/operate/observability.md describes all recorded series and all metrics of the operator', () => {
  expect([...namesIn(rules, /(?<=record: )\S+/g), ...operatorMetrics].filter((name) => !page.includes(`\`${name}\``))).toEqual(
    [],
  );
});

test('the dashboards are current (npm run docs)', () => {
  const stored = readdirSync(dashboardsFolder).map((name) => [name, readFileSync(join(dashboardsFolder, name), 'utf8')]);
  expect(Object.fromEntries(stored)).toEqual(Object.fromEntries(dashboardFiles()));
});

describeWhere('promtool', promtool.missing, () => {
  test.each(alertSummaries)('the summary of %s names its subject: %s', (name, summary, labels, inputs) => {
    const rule = alertsOf(rules).find(({ alert }) => alert === `EnvCli${name}`)!;
    const groups = [{ name: 'one', rules: [{ ...rule, labels: {}, annotations: { summary: rule.annotations!['summary']! } }] }];
    const alerts = [{ exp_labels: { store: 'main', ...labels }, exp_annotations: { summary: `main: ${summary}` } }];
    const tests = [
      { ...unitTest(inputs, {}), alert_rule_test: [{ eval_time: '30m', alertname: rule.alert, exp_alerts: alerts }] },
    ];
    expect(problemsOf('test', { rule_files: ['rules.yaml'], tests }, groups)).toBe('');
  });

  test('each alert fires exactly in its situations', () => {
    const [records, alerts] = (parse(rules) as { groups: [RuleGroup, RuleGroup] }).groups;
    // promtool evaluates all rules that it gets for each minute of each case, and no alert depends on another one.
    for (const [alert, cases] of Map.groupBy(alertCases, ([name]) => `EnvCli${name}`)) {
      const own = { ...alerts, rules: alerts.rules.filter((rule) => rule.alert === alert) };
      const groups = own.rules.some(({ expr }) => expr.includes('env_cli:')) ? [records, own] : [own];
      const tests = cases.map(([, situation, fires, inputs]) =>
        unitTest(inputs, {
          [`count(ALERTS{alertname="${alert}",alertstate="firing"}) or vector(0) # ${situation}`]: Number(fires),
        }),
      );
      expect(problemsOf('test', { rule_files: ['rules.yaml'], tests }, groups)).toBe('');
    }
  });

  test('recorded series describe the whole cluster, and streams do not count as latency', () => {
    const bucket = 'api_request_duration_seconds_bucket';
    const inputs = {
      'environments{instance="1"}': 7,
      'environments{instance="2"}': 7,
      storage_usage_bytes: 4_096,
      state_bytes: 1,
      state_quota_bytes: 4,
      process_anonymous_bytes: 512,
      process_cpu_seconds_total: '0+30x30',
      'api_requests_total{code="OK"}': '0+180x30',
      'api_requests_total{code="INTERNAL"}': '0+60x30',
      'sync_operations_total{outcome="delivered"}': '0+120x30',
      'sync_operations_total{outcome="retry"}': '0+60x30',
      [`${bucket}{method="Pipeline/Write",le="1"}`]: '0+60x30',
      [`${bucket}{method="Pipeline/Write",le="+Inf"}`]: '0+60x30',
      [`${bucket}{method="Environments/Watch",le="+Inf"}`]: '0+60x30',
    };
    const values = {
      environments_count: 7,
      storage_usage: 4_096,
      api_requests: 7_200,
      sync_operations: 5_400,
      sync_throughput: 2,
      error_rate: 0.25,
      api_latency_p50: 0.5,
      api_latency_p95: 0.95,
      api_latency_p99: 0.99,
      latency_p95: 0.95,
      'resource_utilization:cpu_cores': 0.5,
      'resource_utilization:memory_bytes': 512,
      'resource_utilization:quota_ratio': 0.25,
    };
    expect(Object.keys(values)).toEqual(namesIn(rules, /(?<=record: env_cli:)\S+/g));
    const expected = Object.entries(values).map(([name, value]) => [`round(sum(env_cli:${name}{store="main"}), 0.01)`, value]);
    expect(problemsOf('test', { rule_files: [rulesFile], tests: [unitTest(inputs, Object.fromEntries(expected))] })).toBe('');
  });

  test('each query of the dashboards is valid PromQL', () => {
    const targets = readdirSync(dashboardsFolder).flatMap((file) => panelsOf(file).flatMap((panel) => panel.targets));
    const queries = targets.map(({ expr }, at) => ({ record: `query_${at}`, expr: expanded(expr) }));
    expect(queries.length).toBeGreaterThan(100);
    expect(problemsOf('check', { groups: [{ name: 'panels', rules: queries }] })).toBe('');
  });
});
