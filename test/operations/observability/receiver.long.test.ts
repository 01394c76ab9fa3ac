import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { Program } from '../../kit/program.ts';
import { describeWhere } from '../../support/capability.ts';
import { debianPrograms } from '../../support/debian-programs.ts';
import { replaced } from '../../support/examples.ts';
import { prometheusProgram } from './prometheus.ts';

jest.setTimeout(600_000);

interface Alert {
  readonly status: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<'summary' | 'description' | 'runbook' | 'runbook_url', string>>;
}

const rules = readFileSync('deploy/chart/files/alerts.yaml', 'utf8');
const prometheus = prometheusProgram('prometheus');
const alertmanager = debianPrograms('alertmanager', ['prometheus-alertmanager']);
const commandsIn = (text: string): string[] => [...text.matchAll(/`env-cli ([^`]+)`/g)].map(([, line]) => line!);

describeWhere(
  'Prometheus and Alertmanager',
  prometheus.missing ?? ('missing' in alertmanager ? alertmanager.missing : null),
  () => {
    const received: Alert[] = [];
    const programs: Program[] = [];
    const webhook = createServer((request, response) => {
      void json(request).then((body) => {
        received.push(...(body as { alerts: Alert[] }).alerts);
        return response.end();
      });
    });
    let cluster: Cluster;

    const path = (name: string): string => join(cluster.folder, name);
    const cli = (line: string) => cluster.admin.attempt(line);
    const succeed = (line: string) => cluster.admin.run(line);
    const arrival = (name: string, mirror: string, status = 'firing'): Promise<Alert> =>
      until(() => {
        const ended = programs.find(({ isRunning }) => !isRunning);
        if (ended !== undefined) throw new Error(ended.output);
        return received.find(
          (alert) => alert.labels['alertname'] === name && alert.labels['mirror'] === mirror && alert.status === status,
        );
      });

    beforeAll(async () => {
      cluster = await useCluster({ needs: 'mirrors' });
      await once(closedAtEnd(webhook).listen(0, '127.0.0.1'), 'listening');
      const [own, manager] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
      const files = {
        // Only the waiting times differ from the rules that users get.
        'alerts.yaml': replaced(rules.replaceAll(/for: \w+/g, 'for: 0s'), { '> 900': '> 1' }),
        'prometheus.yml': JSON.stringify({
          global: { scrape_interval: '2s', evaluation_interval: '1s' },
          rule_files: ['alerts.yaml'],
          alerting: { alertmanagers: [{ static_configs: [{ targets: [manager] }] }] },
          scrape_configs: [
            {
              job_name: 'env-cli',
              static_configs: [
                { targets: [`127.0.0.1:${cluster.processes.member(1).metricsPort}`], labels: { store: 'main', role: 'voter' } },
              ],
            },
          ],
        }),
        'alertmanager.yml': JSON.stringify({
          route: { receiver: 'hook', group_by: ['...'], group_wait: '0s', group_interval: '1s' },
          receivers: [
            { name: 'hook', webhook_configs: [{ url: `http://127.0.0.1:${(webhook.address() as AddressInfo).port}` }] },
          ],
        }),
      };
      for (const [name, text] of Object.entries(files)) writeFileSync(path(name), text);
      const { root } = alertmanager as { root: string };
      // The build of Debian reads its templates from a fixed path.
      const withOwnShare = [
        'unshare',
        '--mount',
        'sh',
        '-c',
        'mount --bind "$0" /usr/share && exec "$@"',
        join(root, 'usr/share'),
      ];
      const commands = [
        [
          ...withOwnShare,
          join(root, 'usr/bin/prometheus-alertmanager'),
          `--config.file=${path('alertmanager.yml')}`,
          `--storage.path=${path('silences')}`,
          `--web.listen-address=${manager}`,
          '--cluster.listen-address=',
        ],
        [
          prometheus.path,
          `--config.file=${path('prometheus.yml')}`,
          `--storage.tsdb.path=${path('series')}`,
          `--web.listen-address=${own}`,
          `--web.external-url=http://${own}`,
          '--rules.alert.resend-delay=1s',
        ],
      ];
      programs.push(...commands.map((command) => new Program(command, { env: { PATH: process.env['PATH'] } })));
    }, 600_000);

    test('the alert of a failing mirror reaches a webhook with its name, a link that opens, and commands that end it', async () => {
      await succeed('set payments A=1 --create -n shop');
      await succeed(`mirror create files --scope / --file ${path('files')} --format json --drift report -n shop`);
      await succeed('mirror wait files -n shop');
      const delivered = readFileSync(path('files/payments.json'));
      writeFileSync(path('files/payments.json'), '{"A": "by hand"}');
      await cli('cloud sync push --mirrors files -n shop');

      const { annotations } = await arrival('EnvCliMirrorFails', 'shop/files');
      expect(annotations.summary).toBe('main: the mirror shop/files has a permanent failure or reported drift.');
      expect(annotations.runbook).toBe('docs/operate/alerts.md#envclimirrorfails');
      expect(await (await fetch(annotations.runbook_url)).text()).toContain('env-cli mirror retry files --namespace shop');

      const [status, retry] = commandsIn(annotations.description);
      expect((await cli(status!)).stdout).toMatch(/payments.*unsynced/s);
      writeFileSync(path('files/payments.json'), delivered);
      await succeed(retry!);
      await arrival('EnvCliMirrorFails', 'shop/files', 'resolved');
    });

    test('the alert of a late delivery names the paused mirror, and its commands end the pause', async () => {
      await succeed(`mirror create paused --scope / --file ${path('paused')} -n late`);
      await succeed('mirror pause paused -n late');
      await succeed('set orders A=1 --create -n late');
      const { annotations } = await arrival('EnvCliMirrorLate', 'late/paused');
      expect(annotations.summary).toContain('the mirror late/paused');
      const [status, resume] = commandsIn(annotations.description);
      expect((await cli(status!)).stderr).toContain(resume!);
      await succeed(resume!);
      await arrival('EnvCliMirrorLate', 'late/paused', 'resolved');
    });

    test('the command line accepts each command of the runbooks', async () => {
      const lines = new Set(
        commandsIn(rules + readFileSync('docs/operate/alerts.md', 'utf8')).filter((line) => !/\{\{|[A-Z]{4}/.test(line)),
      );
      expect(lines.size).toBeGreaterThan(7);
      for (const line of lines) {
        const { exitCode, stderr } = await cli(line);
        expect([line, exitCode === 0 || stderr.includes('not a region') ? '' : stderr]).toEqual([line, '']);
      }
    });
  },
);
