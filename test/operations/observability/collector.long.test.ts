import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { buildCollector, OtelCollector } from '../../security/audit/otel-collector.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { stoppedAtEnd } from '../../kit/lifetime.ts';

/** The first build of the Collector takes several minutes. */
const program = await buildCollector();

test('a real OpenTelemetry Collector receives the trace of a write, without its value', async () => {
  const endpoint = `127.0.0.1:${(await freePorts(1))[0]!}`;
  const folder = useFolder();
  const path = join(folder, 'traces.jsonl');
  const configuration = {
    receivers: { otlp: { protocols: { http: { endpoint } } } },
    exporters: { file: { path, flush_interval: '50ms' } },
    service: { pipelines: { traces: { receivers: ['otlp'], exporters: ['file'] } } },
  };
  stoppedAtEnd(await OtelCollector.start(program, folder, JSON.stringify(configuration)));
  const { client } = await useCluster({ flags: [`--tracing-endpoint=http://${endpoint}`, '--tracing-sample-one-in=1'] });
  await client.environments.create('app', { variables: { A: 'hunter2' } });

  const spans = ['envcli.v1.Environments/Write', 'propose'];
  await eventually('the spans', () => spans.every((name) => readFileSync(path, 'utf8').includes(`"name":"${name}"`)));
  expect(readFileSync(path, 'utf8')).not.toContain('hunter2');
}, 180_000);
