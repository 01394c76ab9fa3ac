import { AsyncLocalStorage } from 'node:async_hooks';
import { randomBytes } from 'node:crypto';

import { create, type DescMethodUnary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Environments } from '@env-cli/wire';
import { credentials, Client as GrpcClient, Metadata } from '@grpc/grpc-js';
import { beforeAll, expect, test } from '@jest/globals';
import { type Context, context, type ContextManager, ROOT_CONTEXT, trace } from '@opentelemetry/api';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { type Jaeger, type JaegerSpan, startJaeger } from './jaeger.ts';

const limitMs = 240_000;
const callerId = 'c'.repeat(16);
const writeTree = ['Write < caller', 'apply < Write', 'consensus < Write', 'log sync < consensus', 'propose < Write'];
const deliveredTree = [...writeTree, 'deliver file < Write'].toSorted();

const storage = new AsyncLocalStorage<Context>();
const manager: ContextManager = {
  active: () => storage.getStore() ?? ROOT_CONTEXT,
  with: (active, work, self, ...args) => storage.run(active, () => work.call(self, ...args)),
  bind: (_active, target) => target,
  enable: () => manager,
  disable: () => manager,
};
context.setGlobalContextManager(manager);

/** Runs work in a span of the real OpenTelemetry API. Returns the id of the trace. */
async function inSpan(work: () => Promise<unknown>, traceFlags = 1): Promise<string> {
  const traceId = randomBytes(16).toString('hex');
  await context.with(trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId: callerId, traceFlags }), work);
  return traceId;
}

const asIs = (bytes: Buffer): Buffer => bytes;

/** Makes a single call with a `traceparent`, like a client in another language. Returns the id of the trace. */
async function unary<M extends DescMethodUnary>(
  address: string,
  method: M,
  request: MessageInitShape<M['input']>,
  flags = '01',
): Promise<string> {
  const traceId = randomBytes(16).toString('hex');
  const metadata = new Metadata();
  metadata.set('traceparent', `00-${traceId}-${callerId}-${flags}`);
  const client = new GrpcClient(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  const bytes = Buffer.from(toBinary(method.input, create(method.input, request)));
  await new Promise((resolve) =>
    client.makeUnaryRequest(`/${method.parent.typeName}/${method.name}`, asIs, asIs, bytes, metadata, resolve),
  );
  client.close();
  return traceId;
}

const creation = (environment: string) => ({ operations: [{ environment, action: { case: 'create', value: {} } as const }] });
const nameOf = ({ operationName }: JaegerSpan): string => operationName.split('/').at(-1)!;
const tagsOf = ({ tags }: JaegerSpan): object => Object.fromEntries(tags.map(({ key, value }) => [key, value]));

const found = condaPrograms('jaeger-all-in-one=1.31.0');

describeWhere('traces of three members in Jaeger', 'missing' in found ? found.missing : null, () => {
  let jaeger: Jaeger;
  let cluster: LocalCluster;
  let client: Client;
  let leader: string;
  let follower: string;

  /** Waits for a trace, and compares the parent of each span. Returns the spans by name. */
  async function expectTree(traceId: string, tree: readonly string[]): Promise<Record<string, JaegerSpan>> {
    await until(async () => (await jaeger.spansOf(traceId)).length >= tree.length, 60_000);
    const spans = await jaeger.spansOf(traceId);
    const names = new Map([[callerId, 'caller'], ...spans.map((span) => [span.spanID, nameOf(span)] as const)]);
    expect(spans.map((span) => `${nameOf(span)} < ${names.get(span.references[0]!.spanID)}`).toSorted()).toEqual(tree);
    return Object.fromEntries(spans.map((span) => [nameOf(span), span]));
  }

  beforeAll(async () => {
    if ('missing' in found) throw new Error(found.missing);
    jaeger = await startJaeger(found.bin);
    // The tests need one leader throughout, also on a busy machine.
    const steady = ['--election-ticks=30', '--slow-leader-timeout=1m'];
    const started = await useCluster({
      members: 3,
      flags: [`--tracing-endpoint=${jaeger.endpoint}`, '--tracing-sample-one-in=0', ...steady],
    });
    await started.admin.run(`mirror create files --scope / --file ${started.folder}/files --format dotenv`);
    const { leaderId } = await started.client.cluster.status();
    cluster = started.processes;
    leader = cluster.member(leaderId).apiAddress;
    follower = cluster.member((leaderId % 3) + 1).apiAddress;
    client = closedAtEnd(await connect(leader));
  });

  test(
    'calls in one message of the SDK continue their own traces, up to the mirror',
    async () => {
      const beganUs = Date.now() * 1_000;
      const [unsampled, plain, waiting, read] = await Promise.all([
        inSpan(() => client.environments.create('quiet'), 0),
        inSpan(() => client.environments.create('a', { variables: { PASSWORD: { value: 'hunter2', secret: true } } })),
        inSpan(() => client.environments.create('b', { awaitMirrors: {} })),
        inSpan(() => client.environments.get('missing').catch(() => null)),
      ]);
      const spans = await expectTree(plain, deliveredTree);
      const starts = ['Write', 'consensus', 'apply', 'deliver file'].map((name) => spans[name]!.startTime);
      expect(starts).toEqual(starts.toSorted((a, b) => a - b));
      expect(Math.abs(starts[0]! - beganUs)).toBeLessThan(limitMs * 1_000);
      expect(tagsOf(spans['deliver file']!)).toMatchObject({ 'env_cli.environment': 'a', 'env_cli.attempt': 1 });
      expect(JSON.stringify(spans)).not.toMatch(/hunter2|PASSWORD/);
      await expectTree(waiting, deliveredTree);
      const refused = tagsOf((await expectTree(read, ['Get < caller']))['Get']!);
      expect(refused).toMatchObject({ 'error.type': 'ENVIRONMENT_NOT_FOUND' });
      expect(refused).not.toHaveProperty('error');
      expect(await jaeger.spansOf(unsampled)).toEqual([]);
    },
    limitMs,
  );

  test(
    'single calls are traced on the leader, on a follower, and when a follower forwards them',
    async () => {
      const [direct, atFollower, forwarded, throughNest] = await Promise.all([
        unary(leader, Environments.method.write, creation('c')),
        unary(follower, Environments.method.write, creation('d')),
        unary(follower, Environments.method.get, { name: 'c', options: { revision: 999n } }),
        inSpan(() => client.cluster.status()),
      ]);
      const { Write: call } = await expectTree(direct, deliveredTree);
      expect(tagsOf(call!)).toMatchObject({ 'env_cli.transport': 'unary', 'env_cli.revision': expect.any(Number) });
      await expectTree(atFollower, writeTree);
      await expectTree(forwarded, ['Get < Get', 'Get < caller']);
      await expectTree(throughNest, ['Status < caller']);
    },
    limitMs,
  );

  test(
    'a write without a quorum is traced as an error, although it was not sampled',
    async () => {
      for (const { id, apiAddress } of cluster.members) if (apiAddress !== follower) await cluster.end(id);
      const spans = await expectTree(await unary(follower, Environments.method.write, creation('e'), '00'), ['Write < caller']);
      expect(tagsOf(spans['Write']!)).toMatchObject({ error: true, 'env_cli.traced_because': 'failed' });
    },
    limitMs,
  );
});
