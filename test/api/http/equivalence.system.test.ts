import { create, type DescMethod, type Message, toBinary } from '@bufbuild/protobuf';
import { until } from '@env-cli/support/testing';
import { GetRequestSchema, WriteRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { places } from '../../../apps/server/src/testing/access-matrix.ts';
import { setOperation } from '../../../apps/server/src/testing/operations.ts';
import { accessMatrixTest, get, grpc, proto, useSides, write } from './protocol-sides.ts';

useSides();

accessMatrixTest([places['in the scope'], places['beside the scope']]);

const getOf = (name: string): Uint8Array => toBinary(GetRequestSchema, create(GetRequestSchema, { name }));
const writeOf = (name: string, value: string): Uint8Array =>
  toBinary(WriteRequestSchema, create(WriteRequestSchema, { operations: [setOperation(name, { A: value })] }));
const creation = create(WriteRequestSchema, { operations: [{ environment: 'web', action: { case: 'create', value: {} } }] });
const binary = { 'content-type': 'application/proto' };

test.each<readonly [string, string, DescMethod, Message | Uint8Array[]]>([
  ['a write', 'OK', write, creation],
  ['a write that creates an existing environment', 'ALREADY_EXISTS', write, creation],
  ['a write without operations', 'INVALID_ARGUMENT', write, []],
  ['a malformed write', 'INVALID_ARGUMENT', write, [Uint8Array.of(0xff)]],
  ['a large write', 'OK', write, [writeOf('web', 'x'.repeat(200_000))]],
  ['a request in many parts', 'OK', get, [...getOf('web')].map((byte) => Uint8Array.of(byte))],
  ['an environment that does not exist', 'NOT_FOUND', get, [getOf('none')]],
  ['a request with an unknown field', 'INVALID_ARGUMENT', get, [getOf('web'), Uint8Array.of(0xf8, 0x7f, 1)]],
  ['half a request', 'INVALID_ARGUMENT', get, [getOf('web').subarray(0, 3)]],
])('%s is %s with both protocols', async (_what, code, method, request) => {
  const expected = await grpc.call('a-admin', method, request);
  expect(await proto.call('a-admin', method, request)).toEqual(expected);
  expect(expected.code).toBe(code);
});

test('a request above 4 MiB has the same code with both protocols', async () => {
  for (const side of [grpc, proto])
    expect((await side.call('a-admin', write, [writeOf('web', 'x'.repeat(4 * 2 ** 20))])).code).toBe('RESOURCE_EXHAUSTED');
});

test.each([
  ['60000', 200],
  ['9999999999', 200],
  ['soon', 400],
])('a call with the timeout %s gets the status %i', async (timeout, status) => {
  const headers = { ...binary, 'connect-timeout-ms': timeout };
  expect((await proto.users.get('a-admin')!.call('Environments/Get', getOf('web'), headers)).status).toBe(status);
});

test.each([1, 2] as const)('a write is not executed if its connection ends before its body (HTTP/%i)', async (version) => {
  const { api } = proto;
  const openRequests = (): number => api.listener.figures()['http_requests_open']!;
  await until(() => openRequests() === 0);
  const user = await api.user('a-admin', version);
  const aborted = new AbortController();
  user
    .open('/envcli.v1.Environments/Write', {
      body: [writeOf('cut', '1')],
      headers: binary,
      isUnfinished: true,
      signal: aborted.signal,
    })
    .catch(() => undefined);
  await until(() => api.listener.figures()['http_buffered_bytes']! > 0);
  aborted.abort();
  await until(() => openRequests() === 0);
  expect((await proto.call('a-admin', get, [getOf('cut')])).code).toBe('NOT_FOUND');
});
