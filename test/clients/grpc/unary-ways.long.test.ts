import { Environments } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { buildGo } from '../../support/go-build.ts';
import { startEncodingRelay } from './encoding-relay.ts';
import { grpcurl, pathOf, python } from './tools.ts';
import { grpcurlClient, programClient, type UnaryCall, type UnaryClient, type UnaryResult } from './unary-clients.ts';

const { get, write } = Environments.method;
const variables = [{ name: 'A', value: 'Zürich' }];
const creation = { operations: [{ environment: 'web', create: { variables } }] };
const setting = { operations: [{ environment: 'web', set: { variables } }] };

/** The last case deletes the environment, so the table can run again. */
const cases: readonly (UnaryCall & { readonly expected: Partial<UnaryResult> })[] = [
  { method: get, request: { name: 'web' }, expected: { code: 5 } },
  { method: write, request: setting, expected: { code: 5 } },
  { method: write, request: creation, expected: { code: 0, response: { changed: true } } },
  { method: write, request: { operations: [{ environment: 'existing', create: {} }] }, expected: { code: 6 } },
  { method: get, request: { name: 'web' }, expected: { code: 0, response: { environment: { variables } } } },
  { method: get, request: { name: '100 % ü' }, expected: { code: 3 } },
  { method: write, request: {}, expected: { code: 3 } },
  {
    method: write,
    request: { operations: [{ environment: 'web', delete: {} }] },
    expected: { code: 0, response: { changed: true } },
  },
];

const { addresses, admin } = await useCluster({ members: 1 });
await admin.run('create existing');
const relay = closedAtEnd(await startEncodingRelay(addresses));

/** Replaces the values that change with each write by their types. */
function comparable(results: readonly UnaryResult[]): unknown {
  return JSON.parse(JSON.stringify(results, (key, value: unknown) => (/(revision|token)$/i.test(key) ? typeof value : value)));
}

async function expectEqualWays(client: UnaryClient): Promise<void> {
  const direct = await client(addresses, cases);
  expect(direct).toMatchObject(cases.map(({ expected }) => expected));
  expect(direct.filter(({ code, details }) => code !== 0 && details.length === 0)).toEqual([]);
  expect(comparable(await client(relay.address, cases))).toEqual(comparable(direct));
  // With other headers, grpc-js would have served both runs.
  for (const headers of relay.received)
    expect([headers['content-type'], headers['grpc-encoding']]).toEqual(['application/grpc', undefined]);
}

const pythonPath = pathOf(python());
const grpcurlPath = pathOf(grpcurl());

(pythonPath === null ? test.skip : test)(
  'a Python client gets the same results with and without grpc-js',
  () => expectEqualWays(programClient(pythonPath!, 'test/clients/grpc/unary.py')),
  120_000,
);

(grpcurlPath === null ? test.skip : test)(
  'grpcurl gets the same results with and without grpc-js',
  () => expectEqualWays(grpcurlClient(grpcurlPath!)),
  120_000,
);

// This test compiles grpc-go. grpcurl uses the same library.
// oxlint-disable-next-line jest/expect-expect
test('a Go client gets the same results with and without grpc-js', async () => {
  const built = await buildGo({
    source: 'test/clients/grpc/unary-go',
    packages: { unary: '.' },
  });
  if ('missing' in built) throw new Error(built.missing);
  await expectEqualWays(programClient(built.unary));
}, 600_000);
