import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { fromBinary } from '@bufbuild/protobuf';
import { Environments, type PipelineRequest, PipelineRequestSchema, PipelineResponseSchema } from '@env-cli/wire';
import { Client, credentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import {
  delimited,
  listPathsOf,
  pipelinedWrite,
  repeated,
  withEmptyItems,
  writeOfVariables,
} from '../../testing/encoded-fields.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { type CallFailed, infoOf, TestClient, TestServer, TestStream } from '../../testing/test-server.ts';
import { apiServices } from '../rights/rules.ts';
import { decodeRequest } from './decode-request.ts';
import { FieldReader } from './field-reader.ts';
import { refusedCalls } from './oversized-calls.ts';

const writePath = '/envcli.v1.Environments/Write';
const writeType = Environments.method.write.input;

let server: TestServer;
let client: TestClient;

beforeAll(async () => {
  server = await TestServer.of(FakeMember.alone());
  client = new TestClient(server.address);
});
afterAll(async () => {
  client.close();
  await server.close();
  assert.deepEqual(server.faults, []);
});

/** Encodes a write that creates an environment. */
function create(name: string): Buffer {
  return delimited(2, delimited(1, name), delimited(2));
}

function failureOf(path: string, bytes: Buffer): Promise<CallFailed> {
  return client.raw(path, bytes).then(
    () => Promise.reject(new Error('the request was accepted')),
    (error: CallFailed) => error,
  );
}

test.each([
  ['87,000 empty operations', repeated(delimited(2), 87_000), 'operations: 87000 exceeds the limit operationsMax of 1024'],
  ['4,097 variables', writeOfVariables(4_097), 'operations[0].variables: 4097 exceeds the limit variablesMax of 4096'],
  ['200,000 variables', writeOfVariables(200_000), 'operations[0].variables: 200000 exceeds the limit variablesMax of 4096'],
])('a write with %s is refused with its limit', async (_what, bytes, message) => {
  expect(await failureOf(writePath, bytes)).toMatchObject({ reason: 'TOO_LARGE', message: expect.stringContaining(message) });
});

test('a write is refused if its lists are within their limits, but have too many items together', async () => {
  const { message } = await failureOf(writePath, writeOfVariables(4_000, 50));
  expect(message).toContain('operations: can contain at most 131072 items in all lists together');
});

test('a write with the largest number of operations or variables is decoded', () => {
  for (const bytes of [writeOfVariables(4_096), writeOfVariables(100, 1_024)])
    expect(decodeRequest(writeType, bytes, false).$typeName).toBe(writeType.typeName);
});

test('each list of each method is refused with 87,000 items, which only the counter reports', async () => {
  const methods = apiServices.flatMap((service) => service.methods).filter(({ methodKind }) => methodKind !== 'bidi_streaming');
  const lists = methods.flatMap((method) => listPathsOf(method.input).map((path) => ({ method, path })));
  expect(lists.length).toBeGreaterThan(20);
  for (const { method, path } of lists) {
    const bytes = withEmptyItems(path, 87_000);
    expect(() => decodeRequest(method.input, bytes, false)).toThrow(/^(too-large|invalid)$/);
    const { message } = await failureOf(`/${method.parent.typeName}/${method.name}`, bytes);
    expect(message).toMatch(/87000 exceeds the limit \w+ of \d+|at most \d+ items, not 87000/);
  }
});

test.each([
  ['a list with the wire type of an integer', repeated(Uint8Array.of(2 * 8, 0), 87_000)],
  // The reason seems to have 174 KB, but the operation before it extends into the reason.
  [
    'a field that leaves its message',
    Buffer.concat([delimited(2, Uint8Array.of(10, 4)), delimited(5, repeated(delimited(2), 87_000))]),
  ],
  ['the same field 87,000 times', repeated(delimited(4), 87_000)],
])('a write cannot hide items from the counter in %s', async (_what, bytes) => {
  expect((await failureOf(writePath, bytes)).reason).toBe('MALFORMED_MESSAGE');
});

test('in a pipeline, a call with too many items is refused, and the other calls of its message are executed', async () => {
  const raw = new Client(server.address, credentials.createInsecure());
  const call = raw.makeBidiStreamRequest(
    '/envcli.v1.Environments/Pipeline',
    (bytes: unknown) => bytes as Buffer,
    (bytes) => fromBinary(PipelineResponseSchema, bytes),
  );
  const stream = new TestStream<typeof PipelineRequestSchema, typeof PipelineResponseSchema>(PipelineRequestSchema, call);
  const writes = [create('before'), writeOfVariables(100_000), repeated(delimited(2), 87_000), create('after')];
  call.write(Buffer.concat(writes.map((write, at) => pipelinedWrite(at + 1, write))));
  const results: string[] = [];
  while (results.length < writes.length) {
    for (const { id, result } of (await stream.next())!.results)
      results.push(`${id} ${result.case === 'error' ? `${infoOf(result.value)!.reason} ${result.value.message}` : result.case}`);
  }
  expect(results.toSorted()).toEqual([
    '1 write',
    expect.stringContaining('2 TOO_LARGE operations[0].variables: 100000 exceeds the limit variablesMax of 4096'),
    expect.stringContaining('3 TOO_LARGE operations: 87000 exceeds the limit operationsMax of 1024'),
    '4 write',
  ]);
  call.write(repeated(delimited(1), 87_000));
  await expect(stream.next()).rejects.toThrow('calls: can contain at most 1024 items, not 87000');
  raw.close();
});

test('the calls of a pipeline message share a limit of items', () => {
  const write = repeated(delimited(2, delimited(3, repeated(delimited(1), 4_000))), 30);
  const request = decodeRequest(PipelineRequestSchema, repeated(pipelinedWrite(1, write), 6), true) as PipelineRequest;
  expect([...refusedCalls.get(request)!.keys()]).toEqual([4, 5]);
});

test('short requests and pipeline messages of short calls are not counted', () => {
  const counted = jest.spyOn(FieldReader.prototype, 'anyTag');
  decodeRequest(writeType, writeOfVariables(10), false);
  decodeRequest(PipelineRequestSchema, repeated(pipelinedWrite(1, writeOfVariables(10)), 1_024), true);
  expect(counted).not.toHaveBeenCalled();
  counted.mockRestore();
});

test('requests of 4 MiB with millions of items are refused within a heap of 32 MiB', async () => {
  const child = fileURLToPath(new URL('../../testing/large-requests-child.ts', import.meta.url));
  const flags = ['--conditions=@env-cli/source', '--max-old-space-size=32', '--max-semi-space-size=1'];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, child]);
  const refusals = ['too-large', 'invalid', 'unknown-field', 'too-large'];
  expect(stdout.trim().split('\n')).toEqual(refusals.flatMap((code) => [code, code]));
});
