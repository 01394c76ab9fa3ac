import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { eventually } from '@env-cli/support/testing';
import { type handleUnaryCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import { expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useCluster } from '../../kit/cluster.ts';
import { atEnd, closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { emulatorOrSkip, RunningEmulator } from '../../support/aws-emulators.ts';
import { EmulatedStore } from '../../support/aws-store.ts';
import { replaced } from '../../support/examples.ts';
import { RecordingServer } from '../../support/recording-server.ts';
import { buildCollector, OtelCollector } from './otel-collector.ts';

jest.setTimeout(240_000);

const program = await buildCollector();
const address = `127.0.0.1:${(await freePorts(1))[0]}`;
const recorder = closedAtEnd(await RecordingServer.start());
const { client, folder } = await useCluster({ flags: [`--audit-otlp-endpoint=http://${address}`] });

interface Recipe {
  readonly name: string;
  readonly replacements?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

/** Reveals a secret with a Collector of a recipe, and returns the received data as soon as they contain this event. */
async function shipped({ name, replacements, env }: Recipe, received: () => Promise<string> | string): Promise<string> {
  const configuration = replaced(readFileSync(`deploy/audit/${name}.yaml`, 'utf8'), {
    '127.0.0.1:4318': address,
    ...replacements,
  });
  stoppedAtEnd(await OtelCollector.start(program, folder, configuration, { ...recorder.confinement, ...env }));
  await client.environments.create(`shop/${name}`, { variables: { KEY: { value: 'hunter2', secret: true } } });
  await client.environments.get(`shop/${name}`, { view: 'full' });
  await eventually('the record', async () => (await received()).includes(`shop/${name}`), 90_000);
  const text = await received();
  for (const part of ['reveal allowed', 'client.address', 'log.record.uid']) expect(text).toContain(part);
  expect(text).not.toContain('hunter2');
  return text;
}

test('a real Collector sends the audit log to CloudWatch Logs (moto)', async () => {
  const aws = stoppedAtEnd(await RunningEmulator.start(emulatorOrSkip('moto')!));
  // This exporter ignores NO_PROXY.
  const env = { ...aws.clientEnv, HTTPS_PROXY: aws.endpoint };
  const events = () => new EmulatedStore(aws).logEvents('/env-cli/audit');
  expect(await shipped({ name: 'cloudwatch', env }, events)).toContain('"env_cli.verb":"reveal"');
});

test('a real Collector sends the audit log to Azure Monitor (a server that records requests)', async () => {
  const connection = `InstrumentationKey=00000000-0000-0000-0000-000000000001;IngestionEndpoint=${recorder.url}`;
  const bodies = () => recorder.requests.flatMap(({ path, body }) => (path.endsWith('/track') ? body.toString() : [])).join();
  expect(await shipped({ name: 'azure-monitor', env: { APPLICATIONINSIGHTS_CONNECTION_STRING: connection } }, bodies)).toContain(
    '"baseType":"MessageData"',
  );
});

const asIs = (bytes: Buffer): Buffer => bytes;

test('a real Collector sends the audit log to Cloud Logging (a server that records requests), also after a refusal', async () => {
  const requests: Buffer[] = [];
  const write: handleUnaryCall<Buffer, Buffer> = ({ request }, respond) =>
    requests.push(request) === 1 ? respond({ code: status.PERMISSION_DENIED }) : respond(null, Buffer.alloc(0));
  const server = new Server();
  server.register('/google.logging.v2.LoggingServiceV2/WriteLogEntries', write, asIs, asIs, 'unary');
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
  atEnd(() => server.forceShutdown());
  const replacements = { ' log:\n': ` log:\n      endpoint: 127.0.0.1:${port}\n      use_insecure: true\n` };
  expect(await shipped({ name: 'cloud-logging', replacements }, () => requests.slice(1).join())).toContain(
    'projects/your-project-id/logs/env-cli-audit',
  );
});
