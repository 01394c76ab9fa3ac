/**
 * Draws the dashboards into .results, with data of a real cluster in a real Prometheus. The leader is killed and restarted under
 * load. Usage, after a build: npx node -C @env-cli/source test/operations/observability/pictures.ts
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { connect } from '@env-cli/client';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { LocalCluster } from '../../support/cluster.ts';
import { expanded, type PanelModel, panelsOf } from './dashboard-model.ts';
import { cell, type Line, panelSvg } from './panel-svg.ts';
import { prometheusProgram } from './prometheus.ts';

const seconds = 80;
const { path, missing } = prometheusProgram('prometheus');
if (missing !== null) throw new Error(missing);
const cluster = await LocalCluster.create();
const address = `127.0.0.1:${(await freePorts(1))[0]}`;
const targets = cluster.members.map(({ id, metricsPort }) => ({
  targets: [`127.0.0.1:${metricsPort}`],
  labels: { store: 'main', role: 'voter', instance: `member-${id}` },
}));
const settings = {
  global: { scrape_interval: '2s', evaluation_interval: '10s' },
  rule_files: [resolve('deploy/chart/files/alerts.yaml')],
  scrape_configs: [{ job_name: 'env-cli', static_configs: targets }],
};
writeFileSync(join(cluster.directory, 'prometheus.yml'), JSON.stringify(settings));
const flags = [
  '--config.file=prometheus.yml',
  '--storage.tsdb.path=series',
  `--web.listen-address=${address}`,
  '--log.level=error',
];
const prometheus = spawn(path, flags, { cwd: cluster.directory, stdio: 'inherit' });
const exited = once(prometheus, 'exit');
try {
  for (const { id } of cluster.members) cluster.startMember(id);
  await cluster.ready(120_000);
  await runLoad();
  const end = Math.floor(Date.now() / 1_000);
  await draw('overview', panelsOf('overview.json'), end);
  const all = panelsOf('all-metrics.json').map((panel, at) => ({
    ...panel,
    gridPos: { x: (at % 6) * 8, y: Math.floor(at / 6) * 5, w: 8, h: 5 },
  }));
  await draw('all-metrics', all, end);
  const recorded = await linesOf(
    { expr: '{__name__=~"env_cli:.+|ALERTS"}', legendFormat: '{{__name__}} {{alertname}} {{alertstate}}' },
    end,
  );
  for (const { legend, points } of recorded) process.stdout.write(`${legend} ${points.at(-1)![1]}\n`);
} finally {
  prometheus.kill();
  await exited;
  await cluster.close();
}

async function runLoad(): Promise<void> {
  const client = await connect(cluster.addresses);
  await client.mirrors.create({
    name: 'files',
    scope: '/',
    target: { provider: 'file', directory: join(cluster.directory, 'files'), format: 'dotenv' },
  });
  for (let at = 0; at < 50; at++) await client.environments.create(`app-${at}`);
  client.live('app-0');
  const { leaderId } = await client.cluster.status();
  // Prometheus needs some seconds for its first rates.
  for (let tick = -60; tick < seconds * 5; tick++) {
    if (tick === 120) await cluster.end(leaderId);
    if (tick === 220) cluster.startMember(leaderId);
    const count = Math.round(8 + 4 * Math.sin(tick / 40));
    const reads = Array.from({ length: count }, () => client.environments.get(`app-${Math.floor(Math.random() * 51)}`));
    void Promise.allSettled([...reads, client.environments.set(`app-${Math.abs(tick) % 50}`, { TICK: String(tick) })]);
    await pause(200);
  }
  await client.close();
}

async function linesOf({ expr, legendFormat }: PanelModel['targets'][number], end: number): Promise<Line[]> {
  const query = new URLSearchParams({ query: expanded(expr), start: String(end - seconds), end: String(end), step: '1' });
  const response = await fetch(`http://${address}/api/v1/query_range`, { method: 'POST', body: query });
  if (!response.ok) throw new Error(`${expr}: ${await response.text()}`);
  const { data } = (await response.json()) as {
    data: { result: { metric: Record<string, string>; values: [number, string][] }[] };
  };
  return data.result
    .map(({ metric, values }) => ({
      legend: legendFormat.replaceAll(/\{\{(\w+)\}\}/g, (_all, label: string) => metric[label] ?? '').trim(),
      points: values
        .map(([time, value]) => [time - end + seconds, Number(value)] as const)
        .filter(([, value]) => Number.isFinite(value)),
    }))
    .filter(({ points }) => points.length > 0);
}

async function draw(name: string, panels: readonly PanelModel[], end: number): Promise<void> {
  const width = cell.w * Math.max(...panels.map(({ gridPos: { x, w } }) => x + w));
  const height = cell.h * Math.max(...panels.map(({ gridPos: { y, h } }) => y + h));
  const parts = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="11" fill="#333">`,
    '<rect width="100%" height="100%" fill="#f4f5f7"/>',
  ];
  for (const panel of panels) {
    const lines = (await Promise.all(panel.targets.map((target) => linesOf(target, end)))).flat();
    if (lines.length === 0) process.stdout.write(`empty: ${panel.title}\n`);
    parts.push(panelSvg(panel, lines, seconds));
  }
  mkdirSync('.results', { recursive: true });
  writeFileSync(`.results/dashboard-${name}.svg`, `${parts.join('\n')}\n</svg>\n`);
}
