import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2';

import { fromJson, type JsonObject, toBinary } from '@bufbuild/protobuf';
import type { EnvCliError } from '@env-cli/client';
import { Environments } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';

const { processes, pem, as, addUser, client: root } = await useCluster({ members: 3, tls: 'required', admin: 'root' });
const alice = await (await addUser('alice')).client();
const ci = await (await addUser('ci')).client();

/** Both outputs, with any exit code. */
const cli = async (user: string, line: string): Promise<string> => (await as(user).attempt(line)).output;

const reasonOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'the call succeeded',
    (error: EnvCliError) => error.reason,
  );

test('an administrator switches access control on after a dry run, and a client then has only its grants', async () => {
  await alice.environments.create('shop/web', { variables: { A: '1' } });
  await root.environments.create('payments/prod', { variables: { A: '1' } });
  expect(await cli('root', 'access grant root admin')).toContain('root now has the role admin for the whole cluster.');
  expect(await cli('root', 'access dry-run')).toContain('no request with a certificate is denied');

  // Each member records the denials of its own clients.
  for (const { apiAddress } of processes.members) {
    const output = await cli('alice', `--endpoint ${apiAddress} get shop/web --consistency eventual`);
    expect(output).toContain('A     1');
  }
  const denials = await cli('root', 'access denials');
  expect(denials).toMatch(/alice +read +default +shop\/web +3 .* would be denied/);
  expect(await cli('root', 'access on')).toContain("'env-cli access grant alice viewer shop/web'");
  expect(await cli('root', 'access grant alice editor shop/')).toContain('alice now has the role editor for shop/');
  expect(await cli('root', 'access denials')).toMatch(/alice .* allowed by now/);
  expect(await cli('root', 'access on')).toContain('Access control is on');

  expect(await reasonOf(alice.environments.set('shop/web', { A: '2' }))).toBe('the call succeeded');
  expect(await reasonOf(alice.environments.get('payments/prod'))).toBe('ACCESS_DENIED');
  expect(await reasonOf(alice.access.change([{ setMode: 'off' }]))).toBe('ACCESS_DENIED');
  expect(await cli('alice', 'who-am-i')).toMatch(/editor +default +shop\//);
  expect(await cli('alice', 'can-i reveal shop/web')).toContain('no\n');
  expect(await cli('root', 'can-i write shop/web --as alice')).toContain('Grant to alice: editor for shop/');
  expect(await cli('root', 'access revoke root')).toContain('no permanent administrator would remain');
});

/** Makes a unary call with the certificate of a user. Returns the headers and trailers, which contain the status and its details. */
async function unaryCall(
  user: string,
  address: string,
  method: 'get' | 'write',
  request: JsonObject,
  headers: object,
): Promise<IncomingHttpHeaders> {
  const [ca, cert, key] = ['ca', `user-${user}`, `user-${user}-key`].map((file) => readFileSync(pem(file)));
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

test.each<readonly [string, 'get' | 'write', JsonObject, boolean]>([
  ['alice', 'get', { name: 'shop/web' }, true],
  ['alice', 'get', { name: 'payments/prod' }, false],
  ['root', 'get', { name: 'payments/prod' }, true],
  ['alice', 'write', setting('shop/web'), true],
  ['alice', 'write', setting('payments/prod'), false],
  ['ci', 'write', setting('shop/web'), false],
])(
  'the certificate of %s has the same identity and rights with and without grpc-js: %s %j',
  async (user, method, request, isAllowed) => {
    for (const { apiAddress } of processes.members) {
      const direct = await unaryCall(user, apiAddress, method, request, {});
      // grpc-js serves calls with this header.
      expect(await unaryCall(user, apiAddress, method, request, { 'grpc-encoding': 'identity' })).toEqual(direct);
      const denied = { 'grpc-status': '7', 'grpc-message': expect.stringContaining(user) };
      expect(direct).toMatchObject(isAllowed ? { 'grpc-status': '0' } : denied);
    }
  },
);

test('a file restores the rules', async () => {
  const given = { subject: 'ci', role: 'consumer', namespace: '*', environments: '' } as const;
  await root.access.change([{ give: { ...given, expireTime: new Date(Date.now() + 3_600_000) } }], { reason: 'release' });
  const before = [];
  for await (const { giveTime: _giveTime, ...grant } of root.access.show()) before.push(grant);
  expect(before).toMatchObject([
    { subject: 'alice' },
    { subject: 'ci', givenBy: 'root', reason: 'release' },
    { subject: 'root' },
  ]);

  const { stdout } = await as('root').run('access export');
  expect(await cli('root', 'access revoke ci')).toContain(
    'ci no longer has the role consumer for all environments in all namespaces',
  );
  expect(await reasonOf(ci.environments.get('shop/web'))).toBe('ACCESS_DENIED');
  const applied = await as('root').run('access apply - --prune', { stdin: stdout });
  expect(applied.stdout).toContain('+ ci: consumer for all environments in all namespaces until');
  expect(await reasonOf(ci.environments.get('shop/web'))).toBe('the call succeeded');
});

test('a live environment is reported as deleted without the right to read it, and returns with the right', async () => {
  const given = { subject: 'ci', role: 'consumer', namespace: 'default', environments: 'live/' } as const;
  await root.environments.create('live/app', { variables: { A: '1' } });
  await root.access.change([{ revoke: { ...given, namespace: '*', environments: '' } }, { give: given }]);
  const follower = await as('ci').client({ backoff: { maxMs: 100 } });
  const live = await follower.live('live/app').ready;
  const changes = live[Symbol.asyncIterator]();
  const deleted = changes.next();
  await root.access.change([{ revoke: given }]);
  expect((await deleted).value).toEqual({ kind: 'deleted' });
  const values = changes.next();
  await root.environments.set('live/app', { A: '2' });
  await root.access.change([{ give: given }]);
  expect((await values).value).toMatchObject({ kind: 'values', values: { A: '2' } });
});

test('a list with secrets fails if the caller can read more environments than it can reveal', async () => {
  const given = { subject: 'ci', namespace: 'default' } as const;
  await root.access.change([
    { give: { ...given, role: 'consumer', environments: 'live/' } },
    { give: { ...given, role: 'viewer', environments: 'shop/' } },
  ]);
  const output = await cli('ci', 'list --reveal -o jsonl');
  expect(output).toMatch(/^\{.*"name":"live\/app".*\}\nenv-cli: the output is incomplete: 1 environment .*: shop\/web\. /);
  expect(await cli('ci', 'list live/ --reveal -o jsonl')).toMatch(/^\{.*\}\n$/);
});
