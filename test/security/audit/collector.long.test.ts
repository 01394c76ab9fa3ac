import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AuditRecord, recordOf } from '@env-cli/audit';
import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Environments } from '@env-cli/wire';
import { beforeEach, describe, expect, test } from '@jest/globals';

import { OtlpReceiver } from '../../../apps/server/src/base/otlp/otlp-receiver.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { TestClient } from '../../../apps/server/src/testing/test-server.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { stoppedAtEnd } from '../../kit/lifetime.ts';
import { buildCollector, type CollectedRecord, OtelCollector, receivedRecords } from './otel-collector.ts';
import { signals } from '../../../apps/server/src/base/otlp/signals.ts';

/** The first build of the Collector takes several minutes. */
const program = await buildCollector();
const page = readFileSync('docs/security/audit.md', 'utf8');
const endpointOfPage = 'https://logs.example.com:4318';

let folder: string;
let receiverAddress: string;
let receiverPort: number;
let cluster: Cluster;
let client: Client;

/** The first example of a language on the page, with other paths and addresses. */
function exampleOf(language: string, replacements: Readonly<Record<string, string>>): string {
  let [, example = ''] = new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``).exec(page) ?? [];
  for (const [written, used] of Object.entries(replacements)) {
    expect(example).toContain(written);
    example = example.replaceAll(written, used);
  }
  return example;
}

async function startMemberWith(flags: readonly string[]): Promise<void> {
  cluster = await useCluster({ flags });
  client = cluster.client;
}

async function startReceiver(): Promise<void> {
  stoppedAtEnd(await OtelCollector.startReceiver(program, folder, receiverPort));
}

const auditFolder = (): string => join(cluster.processes.member(1).dataDir, 'audit');

function recordsOnDisk(): AuditRecord[] {
  return readdirSync(auditFolder())
    .filter((name) => name.endsWith('.jsonl'))
    .flatMap((name) => readFileSync(join(auditFolder(), name), 'utf8').split('\n'))
    .map(recordOf)
    .filter((record) => record !== null);
}

async function revealSecret(environment: string): Promise<void> {
  await client.environments.create(environment, { variables: { KEY: { value: 'hunter2', secret: true } } });
  await client.environments.get(environment, { view: 'full' });
}

/** Makes a call that the member refuses. Within a minute, further ones are in the same record. */
async function causeRefusal(): Promise<void> {
  const pretender = new TestClient(cluster.addresses);
  const metadata = { 'env-cli-forwarded-by': '2', 'env-cli-principal': 'alice' };
  await expect(pretender.call(Environments, 'get', { name: 'a' }, { metadata })).rejects.toMatchObject({
    reason: 'FORWARD_UNPROVEN',
  });
  pretender.close();
}

async function killMember(): Promise<void> {
  await client.close();
  await cluster.processes.end(1, 'SIGKILL');
  await cluster.processes.startStopped();
  client = await cluster.admin.client();
}

/** The facts of a record that both ways of the export contain. */
const factsOf = ({ sequence, timeMs, verb, outcome, environments, reason }: AuditRecord): unknown[] => [
  sequence,
  timeMs,
  verb,
  outcome,
  environments,
  reason,
];

/** Waits until a Collector has received as many different records as there are on disk. */
async function received(numberOf: (record: CollectedRecord) => unknown, count: number): Promise<CollectedRecord[]> {
  const found = new Map<unknown, CollectedRecord>();
  await until(() => {
    for (const record of receivedRecords(folder)) found.set(numberOf(record), record);
    return found.size >= count;
  }, 60_000);
  return [...found.values()];
}

/** The problem that a member logs for an endpoint. */
async function problemAt(endpoint: string): Promise<string> {
  const receiver = new OtlpReceiver({ signal: signals.logs, endpoint, headersFile: '', caFile: '' });
  const reply = await receiver.send('{}', new AbortController().signal);
  receiver.close();
  return 'problem' in reply ? reply.problem : reply.kind;
}

beforeEach(async () => {
  folder = useFolder();
  [receiverPort = 0] = await freePorts(2);
  receiverAddress = `http://127.0.0.1:${receiverPort}`;
});

describe('a real OpenTelemetry Collector', () => {
  test('receives all records of a member with the configuration of docs/security/audit.md, although both were away', async () => {
    const headersFile = join(folder, 'headers');
    writeFileSync(headersFile, 'X-API-Key: a-key-for-tests\n', { mode: 0o600 });
    const options = exampleOf('toml', { [endpointOfPage]: receiverAddress, '/etc/env-cli/otlp-headers': headersFile });
    writeFileSync(join(folder, 'member.toml'), options);
    await startMemberWith([`--config=${join(folder, 'member.toml')}`]);
    await revealSecret('a');
    await causeRefusal();
    await until(() => recordsOnDisk().length === 2, 30_000);
    await until(() => cluster.processes.member(1).log.includes('ECONNREFUSED'), 30_000);
    await killMember();
    await startReceiver();
    await revealSecret('b');
    await causeRefusal();
    await received(({ attributes }) => attributes['env_cli.sequence'], 4);
    await killMember();
    await revealSecret('c');
    await causeRefusal();

    const records = await received(({ attributes }) => attributes['env_cli.sequence'], 6);
    expect(
      records.map(({ timeMs, attributes }) => [
        attributes['env_cli.sequence'],
        timeMs,
        attributes['env_cli.verb'],
        attributes['env_cli.outcome'],
        attributes['env_cli.environments'] ?? [],
        attributes['error.type'] ?? '',
      ]),
    ).toEqual(recordsOnDisk().map(factsOf));
    expect(records.map(({ severity }) => severity)).toEqual(['INFO', 'WARN', 'INFO', 'WARN', 'INFO', 'WARN']);
    expect(cluster.processes.member(1).log).not.toContain('a-key-for-tests');
  }, 180_000);

  test('reads the files of a member with the configuration of docs/security/audit.md', async () => {
    await startMemberWith([]);
    await revealSecret('a');
    await causeRefusal();
    const storage = join(folder, 'storage');
    mkdirSync(storage);
    const configuration = exampleOf('yaml', {
      '/var/lib/env-cli/audit': auditFolder(),
      '/var/lib/otelcol': storage,
      [endpointOfPage]: receiverAddress,
    });
    await startReceiver();
    const reader = stoppedAtEnd(await OtelCollector.start(program, folder, configuration));
    await received(({ attributes }) => attributes['sequence'], 2);
    await reader.stop();
    await revealSecret('b');
    stoppedAtEnd(await OtelCollector.start(program, folder, configuration));

    const records = await received(({ attributes }) => attributes['sequence'], 3);
    expect(
      records.map(({ timeMs, attributes }) => [
        attributes['sequence'],
        timeMs,
        attributes['verb'],
        attributes['outcome'],
        attributes['environments'] ?? [],
        attributes['reason'] ?? '',
      ]),
    ).toEqual(recordsOnDisk().map(factsOf));
    // The Collector continued after the last line, and sent no hash.
    expect(receivedRecords(folder)).toHaveLength(3);
  }, 180_000);

  test('a wrong endpoint is reported with its cause', async () => {
    await startReceiver();
    expect(await problemAt(receiverAddress)).toBe('accepted');
    expect(await problemAt(`${receiverAddress}/v1/logs`)).toContain('to which the member adds /v1/logs (HTTP 404)');
    expect(await problemAt(receiverAddress.replace('http', 'https'))).toContain('check whether the server uses https');
    expect(await problemAt(`http://127.0.0.1:${receiverPort + 1}`)).toContain('Use the port for OTLP over HTTP, usually 4318');
  });
});
