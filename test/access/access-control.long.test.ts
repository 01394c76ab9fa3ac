import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { fromJson, type JsonObject, toBinary } from '@bufbuild/protobuf';
import { type Client, connect, type EnvCliError } from '@env-cli/client';
import { Environments } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { LocalCluster } from '../support/cluster.ts';

const run = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), 'env-cli-access-'));
const users = ['root', 'alice', 'ci'] as const;
type User = (typeof users)[number];

let cluster: LocalCluster;
const clients = new Map<User, Client>();

const flagsOf = (user: User): string[] => [
  `--endpoint=${cluster.addresses}`,
  `--ca=${join(folder, 'ca.pem')}`,
  `--cert=${join(folder, `user-${user}.pem`)}`,
  `--key=${join(folder, `user-${user}-key.pem`)}`,
];

/** Runs the command line. Returns both outputs. */
async function cli(user: User, ...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await run(process.execPath, ['dist/lib/env-cli.js', ...flagsOf(user), ...args]).catch(
    (error: { stdout: string; stderr: string }) => error,
  );
  return stdout + stderr;
}

const reasonOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'the call succeeded',
    (error: EnvCliError) => error.reason,
  );

beforeAll(async () => {
  for (const user of users)
    await run(process.execPath, ['dist/lib/env-cli.js', 'certs', 'create', folder, '--user', user, '--renew']);
  cluster = await LocalCluster.start({
    memberFlags: (id) => [
      `--tls-ca=${join(folder, 'ca.pem')}`,
      `--tls-cert=${join(folder, `member-${id}.pem`)}`,
      `--tls-key=${join(folder, `member-${id}-key.pem`)}`,
    ],
  });
  for (const user of users) {
    const [certFile, keyFile] = [join(folder, `user-${user}.pem`), join(folder, `user-${user}-key.pem`)];
    const tls = { caFile: join(folder, 'ca.pem'), certFile, keyFile };
    clients.set(user, await connect(cluster.addresses, { tls, timeoutMs: 30_000 }));
  }
});
afterAll(async () => {
  await Promise.all([...clients.values()].map((client) => client.close()));
  await cluster?.close();
  rmSync(folder, { recursive: true, force: true });
});

test('an administrator switches access control on after a dry run, and a client then has only its grants', async () => {
  const [root, alice] = [clients.get('root')!, clients.get('alice')!];
  await alice.environments.create('shop/web', { variables: { A: '1' } });
  await root.environments.create('payments/prod', { variables: { A: '1' } });
  expect(await cli('root', 'grant', 'root', 'admin')).toContain('root now has the role admin for the whole cluster.');
  expect(await cli('root', 'access', 'dry-run')).toContain('no request is denied');

  // Each member records the denials of its own clients.
  for (const { apiAddress } of cluster.members) {
    const output = await cli('alice', '--endpoint', apiAddress, 'get', 'shop/web', '--consistency', 'eventual');
    expect(output).toContain('A     1');
  }
  const denials = await cli('root', 'access', 'denials');
  expect(denials).toMatch(/alice +read +default +shop\/web +3 .* would be denied/);
  expect(await cli('root', 'access', 'on')).toContain("'env-cli access grant alice viewer shop/web'");
  expect(await cli('root', 'grant', 'alice', 'editor', 'shop/')).toContain('alice now has the role editor for shop/');
  expect(await cli('root', 'access', 'denials')).toMatch(/alice .* allowed by now/);
  expect(await cli('root', 'access', 'on')).toContain('Access control is on');

  expect(await reasonOf(alice.environments.set('shop/web', { A: '2' }))).toBe('the call succeeded');
  expect(await reasonOf(alice.environments.get('payments/prod'))).toBe('ACCESS_DENIED');
  expect(await reasonOf(alice.access.change([{ setMode: 'off' }]))).toBe('ACCESS_DENIED');
  expect(await cli('alice', 'who-am-i')).toMatch(/editor +default +shop\//);
  expect(await cli('alice', 'can-i', 'reveal', 'shop/web')).toContain('no\n');
  expect(await cli('root', 'can-i', 'write', 'shop/web', '--as', 'alice')).toContain('Grant to alice: editor for shop/');
  expect(await cli('root', 'revoke', 'root')).toContain('no permanent admin with a client certificate would remain');
});

/** Makes a unary call with the certificate of a user. Returns the headers and trailers, which contain the status and its details. */
async function unaryCall(
  user: User,
  address: string,
  method: 'get' | 'write',
  request: JsonObject,
  headers: object,
): Promise<IncomingHttpHeaders> {
  const [ca, cert, key] = ['ca', `user-${user}`, `user-${user}-key`].map((file) => readFileSync(join(folder, `${file}.pem`)));
  const session = connectHttp2(`https://${address}`, { ca, cert, key });
  try {
    const { name, input } = Environments.method[method];
    const message = toBinary(input, fromJson(input, request));
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    const stream = session.request({
      ':method': 'POST',
      ':path': `/${Environments.typeName}/${name}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...headers,
    });
    const found: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers']) stream.on(event, (received: object) => Object.assign(found, received));
    await once(stream.end(Buffer.concat([prefix, message])).resume(), 'close');
    const { date: _date, ...rest } = found;
    return rest;
  } finally {
    session.destroy();
  }
}

const setting = (environment: string) => ({ operations: [{ environment, set: { variables: [{ name: 'A', value: '2' }] } }] });

test.each<readonly [User, 'get' | 'write', JsonObject, boolean]>([
  ['alice', 'get', { name: 'shop/web' }, true],
  ['alice', 'get', { name: 'payments/prod' }, false],
  ['root', 'get', { name: 'payments/prod' }, true],
  ['alice', 'write', setting('shop/web'), true],
  ['alice', 'write', setting('payments/prod'), false],
  ['ci', 'write', setting('shop/web'), false],
])(
  'the certificate of %s has the same identity and rights with and without grpc-js: %s %j',
  async (user, method, request, isAllowed) => {
    for (const { apiAddress } of cluster.members) {
      const direct = await unaryCall(user, apiAddress, method, request, {});
      // grpc-js serves calls with this header.
      expect(await unaryCall(user, apiAddress, method, request, { 'grpc-encoding': 'identity' })).toEqual(direct);
      const denied = { 'grpc-status': '7', 'grpc-message': expect.stringContaining(user) };
      expect(direct).toMatchObject(isAllowed ? { 'grpc-status': '0' } : denied);
    }
  },
);

test('a file restores the rules', async () => {
  const root = clients.get('root')!;
  const given = { subject: 'ci', role: 'consumer', namespace: '*', environments: '' } as const;
  await root.access.change([{ give: { ...given, expireTime: new Date(Date.now() + 3_600_000) } }], { reason: 'release' });
  const before = [];
  for await (const { giveTime: _giveTime, ...grant } of root.access.show()) before.push(grant);
  expect(before).toMatchObject([
    { subject: 'alice' },
    { subject: 'ci', givenBy: 'root', reason: 'release' },
    { subject: 'root' },
  ]);

  const { stdout } = await run(process.execPath, ['dist/lib/env-cli.js', ...flagsOf('root'), 'access', 'export']);
  expect(await cli('root', 'revoke', 'ci')).toContain(
    'ci no longer has the role consumer for all environments in all namespaces',
  );
  expect(await reasonOf(clients.get('ci')!.environments.get('shop/web'))).toBe('ACCESS_DENIED');
  const apply = run(process.execPath, ['dist/lib/env-cli.js', ...flagsOf('root'), 'access', 'apply', '-', '--prune']);
  apply.child.stdin!.end(stdout);
  expect((await apply).stdout).toContain('+ ci: consumer for all environments in all namespaces until');
  expect(await reasonOf(clients.get('ci')!.environments.get('shop/web'))).toBe('the call succeeded');
});

test('a live environment is reported as deleted without the right to read it, and returns with the right', async () => {
  const root = clients.get('root')!;
  const given = { subject: 'ci', role: 'consumer', namespace: 'default', environments: 'live/' } as const;
  await root.environments.create('live/app', { variables: { A: '1' } });
  await root.access.change([{ revoke: { ...given, namespace: '*', environments: '' } }, { give: given }]);
  const [certFile, keyFile] = [join(folder, 'user-ci.pem'), join(folder, 'user-ci-key.pem')];
  const tls = { caFile: join(folder, 'ca.pem'), certFile, keyFile };
  const ci = await connect(cluster.addresses, { tls, timeoutMs: 30_000, backoff: { maxMs: 100 } });
  const live = await ci.live('live/app').ready;
  const changes = live[Symbol.asyncIterator]();
  const deleted = changes.next();
  await root.access.change([{ revoke: given }]);
  expect((await deleted).value).toEqual({ kind: 'deleted' });
  const values = changes.next();
  await root.environments.set('live/app', { A: '2' });
  await root.access.change([{ give: given }]);
  expect((await values).value).toMatchObject({ kind: 'values', values: { A: '2' } });
  await ci.close();
});

test('a list with secrets fails if the caller can read more environments than it can reveal', async () => {
  const given = { subject: 'ci', namespace: 'default' } as const;
  const root = clients.get('root')!;
  await root.access.change([
    { give: { ...given, role: 'consumer', environments: 'live/' } },
    { give: { ...given, role: 'viewer', environments: 'shop/' } },
  ]);
  const output = await cli('ci', 'list', '--reveal', '-o', 'jsonl');
  expect(output).toMatch(/^\{.*"name":"live\/app".*\}\nenv-cli: the output is incomplete: 1 environment .*: shop\/web\. /);
  expect(await cli('ci', 'list', 'live/', '--reveal', '-o', 'jsonl')).toMatch(/^\{.*\}\n$/);
});
