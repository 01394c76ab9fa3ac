import assert from 'node:assert/strict';

import { create, type Message, type MessageShape, type DescMessage, type DescMethod } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import {
  Environments,
  GetRequestSchema,
  MirrorSchema,
  Mirrors,
  MirrorTargetSchema,
  OperationSchema,
  PipelineCallSchema,
  WatchStartSchema,
} from '@env-cli/wire';

import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { CallFailed, infoOf, TestServer, TestClient } from '../../testing/test-server.ts';
import { apiServices } from '../rights/rules.ts';

/** A field that a later version could add. */
const later = { no: 900, wireType: WireType.Varint, data: new Uint8Array([1]) };

function withLaterField<D extends DescMessage>(schema: D, message: MessageShape<D> = create(schema)): MessageShape<D> {
  (message as Message).$unknown = [later];
  return message;
}

let serving: TestServer;
let client: TestClient;

beforeAll(async () => {
  serving = await TestServer.of(FakeMember.alone());
  client = new TestClient(serving.address);
});
afterAll(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

async function refusalOf(call: Promise<unknown>): Promise<[string, string]> {
  try {
    await call;
  } catch (error) {
    if (error instanceof CallFailed) return [error.reason, error.message];
    throw error;
  }
  throw new Error('the call succeeded');
}

describe('a request with an unknown field is refused, because the field can change its meaning', () => {
  const methods = apiServices.flatMap((service) =>
    service.methods
      .filter(({ methodKind }) => methodKind === 'unary')
      .map((method): [string, DescMethod] => [`${service.name}.${method.name}`, method]),
  );

  test.each(methods)('a request with an unknown field is refused: %s', async (_name, method) => {
    const call = client.call(method.parent, method.localName, withLaterField(method.input) as never);
    expect(await refusalOf(call)).toEqual([
      'UNKNOWN_FIELD',
      expect.stringContaining(`the request: this version does not know field 900 of ${method.input.typeName}`),
    ]);
  });

  test('updating a mirror to an unknown provider does not change the mirror', async () => {
    const target = { provider: { case: 'file', value: { directory: '/tmp/m' } } } as const;
    await client.call(Mirrors, 'create', { mirror: { name: 'm', scope: '/', target } });
    const updated = create(MirrorSchema, { name: 'm', prefix: 'other/', target: withLaterField(MirrorTargetSchema) });
    expect(await refusalOf(client.call(Mirrors, 'update', { mirror: updated }))).toEqual([
      'UNKNOWN_FIELD',
      expect.stringContaining('mirror.target: '),
    ]);
    expect((await client.call(Mirrors, 'list', {})).mirrors).toMatchObject([{ name: 'm', prefix: '' }]);
  });

  test('an unknown field refuses the whole write, and the message names the operation', async () => {
    const operations = [create(OperationSchema, setOperation('a', { KEY: '1' })), withLaterField(OperationSchema)];
    expect(await refusalOf(client.call(Environments, 'write', { operations }))).toEqual([
      'UNKNOWN_FIELD',
      expect.stringContaining('operations[1]: '),
    ]);
    expect((await client.call(Environments, 'list', {})).environments).toEqual([]);
  });

  test('an unknown field in a pipeline refuses only its call', async () => {
    const pipeline = client.stream(Environments, 'pipeline');
    const good = create(PipelineCallSchema, {
      id: 1n,
      call: { case: 'write', value: { operations: [setOperation('a', { KEY: '1' })] } },
    });
    const bad = create(PipelineCallSchema, { id: 2n, call: { case: 'get', value: withLaterField(GetRequestSchema) } });
    pipeline.send({ calls: [good, bad] });
    const results = new Map<bigint, string>();
    while (results.size < 2) {
      for (const { id, result } of (await pipeline.next())!.results)
        results.set(id, result.case === 'error' ? infoOf(result.value)!.reason : String(result.case));
    }
    expect([results.get(1n), results.get(2n)]).toEqual(['write', 'UNKNOWN_FIELD']);
    pipeline.end();
    expect(await pipeline.next()).toBeNull();
  });

  test('an unknown field in a watch stream refuses only its watch', async () => {
    const watches = client.stream(Environments, 'watch');
    const start = withLaterField(WatchStartSchema, create(WatchStartSchema, { scope: { case: 'prefix', value: '' } }));
    watches.send({ watchId: 1n, action: { case: 'start', value: start } });
    watches.send({ watchId: 2n, action: { case: 'start', value: { scope: { case: 'prefix', value: '' } } } });
    const [first, second] = [await watches.next(), await watches.next()];
    expect(first).toMatchObject({ watchId: 1n, event: { case: 'ended' } });
    expect(second).toMatchObject({ watchId: 2n, event: { case: 'started' } });
    watches.end();
  });
});
