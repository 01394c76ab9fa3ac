import { writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { join } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { waiting } from '../../consuming/served.ts';
import { LongPolls, pollsMax } from '../../serving/long-polls.ts';
import { replyTo, type Site } from '../../serving/routes.ts';
import { agentOptionsOf, type AgentFlags, type AgentOptions } from './agent-options.ts';
import { FollowedEnvironment } from './followed-environment.ts';

const folder = useFolder();

const site: Site = {
  environments: [
    {
      name: 'shop/web',
      served: { kind: 'values', variables: [{ name: 'A', value: 'x\ny' }], revision: 7, source: 'cache', ageMs: 2500 },
    },
    { name: 'late', served: waiting },
  ],
  password: null,
  isReady: () => false,
};
const allowed = { host: 'localhost:7370', 'x-env-cli-agent': 'true' };
const web = '/v1/environments/shop/web';

test.each<[IncomingHttpHeaders, string | null, number]>([
  [{ host: '[::1]:7370' }, null, 200],
  [{ host: '127.0.0.1' }, null, 200],
  [{ 'x-env-cli-agent': undefined }, null, 403],
  [{ host: undefined }, null, 403],
  [{ host: 'rebound.example:7370' }, null, 403],
  [{ host: '127.0.0.1.example' }, null, 403],
  [{ host: 'localhost.example' }, null, 403],
  [{ origin: 'http://localhost:3000' }, null, 403],
  [{ 'x-forwarded-for': '192.0.2.1' }, null, 403],
  [{ forwarded: 'for=192.0.2.1' }, null, 403],
  [{}, 'word', 403],
  [{ host: 'agent:7370', 'x-env-cli-agent': 'word' }, 'word', 200],
])('a request with %j to an agent with the password %s has the status %d', async (headers, password, status) => {
  expect(await replyTo({ method: 'GET', url: web, headers: { ...allowed, ...headers } }, { ...site, password })).toMatchObject({
    status,
  });
});

test.each([
  ['GET', `${web}?variable=A`, 200, 'x\ny'],
  ['GET', '/v1/environments/shop%2Fweb?format=shell', 200, "export A='x\ny'"],
  ['GET', `${web}?variable=B`, 404, 'missing-variable'],
  ['GET', `${web}?varaible=A`, 400, 'bad-request'],
  ['GET', `${web}?variable=A&variable=A`, 400, 'bad-request'],
  ['GET', `${web}?variable=A&format=json`, 400, 'bad-request'],
  ['GET', `${web}?secrets=omit`, 400, 'bad-request'],
  // A member refuses the next two.
  ['GET', `${web}?variable=`, 404, 'missing-variable'],
  ['GET', `${web}?variable=A&wait=1&wait=2`, 200, 'x\ny'],
  ['GET', `${web}?format=xml`, 400, 'dotenv, env-file'],
  ['GET', `${web}?format=env-file`, 422, 'A cannot be written'],
  ['GET', '/v1/environments/shop/db', 404, 'not-served'],
  ['GET', '/v1/environments/%', 404, 'not-served'],
  ['GET', '/v1/environments/late', 503, 'waiting'],
  ['GET', `${web}?wait=601`, 400, 'up to 600'],
  ['GET', `${web}?wait=11m`, 400, 'seconds'],
  ['GET', `${web}?wait=600&variable=A`, 200, 'x\ny'],
  ['GET', '/readyz', 503, 'not ready'],
  ['GET', '/livez', 200, 'alive'],
  ['OPTIONS', web, 405, 'Use GET'],
])('the agent responds to %s %s with %d', async (method, url, status, text) => {
  expect(await replyTo({ method, url, headers: allowed }, site)).toMatchObject({ status, body: expect.stringContaining(text) });
});

test('between two confirmations, the age grows, except for an SDK, which would report an outage', async () => {
  const served = { kind: 'values', variables: [], revision: 7, source: 'cluster', ageMs: 9500, isFollowing: true } as const;
  const ageOf = async (headers: IncomingHttpHeaders, isFollowing: boolean): Promise<string | undefined> => {
    const environments = [{ name: 'shop/web', served: { ...served, isFollowing } }];
    return (await replyTo({ method: 'GET', url: web, headers }, { ...site, environments })).headers?.['age'];
  };
  const sdk = { ...allowed, 'x-env-cli': 'true' };
  expect([await ageOf(allowed, true), await ageOf(sdk, true), await ageOf(sdk, false)]).toEqual(['9', '0', '9']);
});

test('a response states revision, source and age, and the address for probes serves no values', async () => {
  const request = { method: 'GET', url: web, headers: allowed };
  expect((await replyTo(request, site)).headers).toMatchObject({
    'x-env-cli-revision': '7',
    'x-env-cli-source': 'cache',
    age: '2',
  });
  expect((await replyTo(request, { ...site, environments: null })).status).toBe(404);
});

test.each<[AgentFlags, string]>([
  [{ listen: '0.0.0.0:7370' }, 'Add --password-file'],
  [{ listen: '0.0.0.0:7370', password: false }, 'Add --password-file'],
  [{ listen: '0.0.0.0:7370', password: false, insecure: true }, 'Add --password-file'],
  [{}, 'or --no-password'],
  [{ listen: '127.0.0.1:0', file: ['a=x'] }, 'or --no-password'],
  [{ listen: '7370' }, 'Write host:port'],
  [{ once: true }, '--once requires --file'],
  [{ file: ['x.env'] }, 'write ENVIRONMENT=PATH'],
  [{ file: ['c=x.env'] }, 'one of a, b'],
  [{ file: ['a=toml:x'] }, 'the formats are'],
  [{ file: ['a=x', 'b=./x'] }, 'named twice'],
  [{ file: ['a=key'], cacheDir: 'cache', cacheKeyFile: 'key' }, 'named twice'],
  [{ fileMode: '666' }, 'invalid --file-mode'],
  [{ fileOwner: 'shop' }, 'Write UID:GID as numbers'],
  [{ fileOwner: '1:no-such-group' }, 'names that this machine knows'],
  [{ variableFile: ['KEY=x'] }, 'write NAME:PATH'],
  [{ variableFile: ['KEY:x'] }, 'one of a, b'],
  [{ reloadCommand: 'true' }, 'a reload requires --file'],
  [{ reloadSignal: 'HUP' }, 'requires --reload-pid-file'],
  [{ reloadSignal: 'KILL', reloadPidFile: 'pid' }, 'invalid --reload-signal'],
  [{ listenCert: 'site.pem' }, 'require each other'],
  [{ cacheDir: 'cache' }, 'require each other'],
])('the agent refuses the options %j', (flags, message) => {
  expect(() => agentOptionsOf(['a', 'b'], flags)).toThrow(message);
});

test('a password file may have a byte order mark and CRLF, but not UTF-16 or a short password', () => {
  const passwordFile = join(folder, 'password');
  const read = (text: string, encoding: BufferEncoding): string | null => {
    writeFileSync(passwordFile, text, encoding);
    return agentOptionsOf(['a'], { passwordFile }).password;
  };
  expect(read('\uFEFF0123456789abcdef\r\n', 'utf8')).toBe('0123456789abcdef');
  expect(() => read('\uFEFF0123456789abcdef', 'utf16le')).toThrow('UTF-16');
  expect(() => read('\n', 'utf8')).toThrow('16 to 1024');
});

test.each([
  ['shop.env-file', 'env-file'],
  ['SHOP.JSON', 'json'],
  ['shop.properties', 'properties'],
  ['shop.sh', 'shell'],
  ['.env.production', 'dotenv'],
  ['systemd:shop.env', 'systemd'],
  ['dotenv:shop.toml', 'dotenv'],
])('the agent writes --file %s in the format %s', (file, format) => {
  expect(agentOptionsOf(['a'], { file: [file] }).files).toMatchObject([{ format }]);
});

test.each([
  ['my shop.toml', /cannot write TOML.* --file "dotenv:my shop.toml"$/],
  ['shop.jsonl', 'cannot write jsonl'],
])('the agent refuses --file %s, whose ending promises a format that it cannot write', (file, message) => {
  expect(() => agentOptionsOf(['a'], { file: [file] })).toThrow(message);
});

test('a file can belong to an environment within a prefix, but not to the prefix', () => {
  expect(agentOptionsOf(['a/'], { file: ['a/b=x'], password: false })).toMatchObject({ prefixes: ['a/'], environments: ['a/b'] });
  expect(() => agentOptionsOf(['a/'], { file: ['x'] })).toThrow('one of a/NAME');
  expect(() => agentOptionsOf(['a/'], { file: ['a/b=x'], once: true })).toThrow('only by HTTP');
});

test('a long poll ends with new content, a new password or its client, and not with a new revision', async () => {
  const served = {
    kind: 'values' as const,
    variables: [{ name: 'A', value: '1' }],
    revision: 1,
    source: 'cluster' as const,
    ageMs: 0,
  };
  const shop = {
    ...site,
    password: 'true',
    environments: [],
    prefixes: [{ prefix: 'shop/', servedOf: () => served }],
    polls: new LongPolls(),
  };
  const get = (etag: string, wait: number, left?: AbortSignal): ReturnType<typeof replyTo> =>
    replyTo({ method: 'GET', url: `${web}?variable=A&wait=${wait}`, headers: { ...allowed, 'if-none-match': etag } }, shop, left);
  const first = (await get('', 600)).headers!['etag']!;
  expect(await get(`"other", W/${first}`, 0)).toMatchObject({ status: 304, body: '', headers: { age: '0' } });
  const polled = get(first, 600);
  for (const change of [{ revision: 2 }, { variables: [{ name: 'A', value: '2' }] }]) {
    await new Promise(setImmediate);
    Object.assign(served, change);
    shop.polls.wake(['shop/web']);
  }
  expect(await polled).toMatchObject({ status: 200, body: '2' });

  const left = new AbortController();
  const polls = Array.from({ length: pollsMax }, (_, at) => get('*', 600, at === 0 ? left.signal : undefined));
  expect((await get('*', 600)).status).toBe(429);
  left.abort();
  expect((await polls[0]!).status).toBe(304);
  shop.password = 'next';
  shop.polls.wake();
  expect((await polls[1]!).status).toBe(403);
});

test('the agent serves other machines without TLS only with --insecure', () => {
  const passwordFile = join(folder, 'listener-password');
  writeFileSync(passwordFile, '0123456789abcdef');
  const remote = { listen: '0.0.0.0:7370', passwordFile };
  expect(() => agentOptionsOf(['a'], remote)).toThrow(/as plain text.*--listen-cert.*--insecure/);
  for (const flags of [{ insecure: true }, { listenCert: 'cert.pem', listenKey: 'key.pem' }])
    expect(agentOptionsOf(['a'], { ...remote, ...flags }).listen).toMatchObject({ host: '0.0.0.0' });
});

test.each([
  [{ problem: 'any words', isMissing: true as const }, false],
  [{ problem: 'it does not exist yet' }, true],
])('the log of an agent mentions the problem %j of its cache: %s', (cache, isMentioned) => {
  const environment = new FollowedEnvironment('a', {} as AgentOptions);
  jest.spyOn(environment, 'cache', 'get').mockReturnValue({ path: 'cache', confirmedTime: null, ...cache });
  expect(environment.description.endsWith(`; ${cache.problem}`)).toBe(isMentioned);
});

test.each<[AgentFlags, number | undefined]>([
  [{}, undefined],
  [{ password: false }, 7370],
  [{ listen: '[::1]:9', password: false }, 9],
])('an agent with files and the options %j has the port %s', (flags, port) => {
  expect(agentOptionsOf(['a'], { file: ['x.env'], ...flags }).listen?.port).toBe(port);
});
