import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { python } from '../../clients/grpc/tools.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';

const heads = new Set<string>();
const bodies: string[] = [];
/** A contract fake, which accepts every request. */
const receiver = createServer((request, response) => {
  heads.add([request.method, request.url, request.headers['content-type'], request.headers['x-api-key']].join(' '));
  void text(request.pipe(createGunzip())).then((body) => {
    bodies.push(body);
    return response.end('{}');
  });
});
await once(closedAtEnd(receiver).listen(0, '127.0.0.1'), 'listening');
const { client, processes } = await useCluster({
  flags: [
    `--tracing-endpoint=http://127.0.0.1:${(receiver.address() as AddressInfo).port}`,
    '--tracing-sample-one-in=1',
    `--tracing-headers-file=${writeIn(useFolder(), 'headers', '\uFEFFX-API-Key: key-1\r\n')}`,
  ],
});

const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${processes.member(1).metricsPort}/metrics`)).text();
let metricsBeforeStop: string;

beforeAll(async () => {
  await Promise.all(
    Array.from({ length: 40 }, (_, at) => client.environments.create(`app-${at}`, { variables: { A: 'hunter2' } })),
  );
  await until(async () => (await metrics()).includes('\nenv_cli_environments 40\n'), 60_000);
  await client.environments.delete('app-0');
  await client.environments.get('app-0').catch(() => null);
  await client.close();
  metricsBeforeStop = await metrics();
  await processes.end(1, 'SIGTERM');
});

test('a member sends all spans with its headers before it stops, and no value', () => {
  expect([...heads]).toEqual(['POST /v1/traces application/json key-1']);
  expect(bodies.join().match(/"name":"envcli.v1.Environments\/Write"/g)).toHaveLength(41);
  expect(`${bodies.join()}${processes.member(1).log}`).not.toMatch(/hunter2|key-1/);
});

test('metrics count each call of a pipeline, and no deleted environment', () => {
  const lines = metricsBeforeStop.split('\n');
  expect(lines).toContain('env_cli_api_requests_total{method="Pipeline/Write",code="OK"} 41');
  expect(lines).toContain('env_cli_api_requests_total{method="Pipeline/Get",code="NOT_FOUND"} 1');
  expect(lines).toContain('env_cli_environments 39');
  expect(/^env_cli_process_anonymous_bytes \d{8,9}$/m.test(metricsBeforeStop)).toBe(process.platform === 'linux');
});

test('the official schema of OTLP accepts the requests', () => {
  const tool = python('otlp', ['opentelemetry-proto==1.38.0']);
  if ('missing' in tool) throw new Error(tool.missing);
  const spans = execFileSync(tool.path, ['test/operations/observability/parse-otlp.py'], {
    input: bodies.join('\n'),
    encoding: 'utf8',
  });
  expect(spans).toContain('envcli.v1.Environments/Write SPAN_KIND_SERVER\npropose SPAN_KIND_INTERNAL\n');
}, 300_000);
