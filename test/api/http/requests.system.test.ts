import { once } from 'node:events';
import { connect } from 'node:net';

import { fromBinary, toJson } from '@bufbuild/protobuf';
import { until } from '@env-cli/support/testing';
import { ListResponseSchema } from '@env-cli/wire';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { HttpUser, messagesOf, type Sent, writeOf } from './requests.ts';
import { ServedApi } from './served-api.ts';

let api: ServedApi;
let user: HttpUser;
beforeAll(async () => {
  api = await ServedApi.start(undefined, { 'http.public_url': 'https://env.test' });
  user = new HttpUser(api.origin);
  await user.call('Environments/Write', writeOf('create', 'web', { A: '1' }));
});
afterAll(() => api.close());

const json = { 'content-type': 'application/json' };
const getPath = '/envcli.v1.Environments/Get';
const setting = (variable: string): string => `{"operations": [{"environment": "web", "set": {"variables": [{}, ${variable}]}}]}`;

test.each<readonly [string, string | Buffer, string, string]>([
  ['a word without quotes', '{"reason": MARKED}', '400 MALFORMED_MESSAGE', 'not valid JSON'],
  ['a missing comma', '{"reason": "MARKED" "a"}', '400 MALFORMED_MESSAGE', 'position 20'],
  ['no body', '', '400 MALFORMED_MESSAGE', '{}'],
  ['a string', '"MARKED"', '400 MALFORMED_MESSAGE', 'not a JSON object'],
  ['invalid UTF-8', Buffer.from('{"reason": "MARKED\xff"}', 'latin1'), '400 MALFORMED_MESSAGE', 'UTF-8'],
  ['an unknown key', setting('{"MARKED": 1}'), '400 UNKNOWN_FIELD', 'variables[1]: key number 1'],
  ['the key __proto__', '{"__proto__": "MARKED"}', '400 UNKNOWN_FIELD', 'operations'],
  ['a wrong type', setting('{"secret": "MARKED"}'), '400 INVALID_FIELD', 'operations[0].set.variables[1].secret'],
  ['an unknown constant', setting('{"type": "MARKED"}'), '400 INVALID_FIELD', 'VARIABLE_TYPE_'],
  ['half a surrogate pair', setting('{"value": "MARKED\\ud800"}'), '400 INVALID_FIELD', 'variables[1].value'],
  ['a string for an object', setting('"MARKED"'), '400 INVALID_FIELD', 'an object'],
  ['a string for a list', '{"operations": "MARKED"}', '400 INVALID_FIELD', 'a list'],
  ['an invalid map', '{"operations": [{"create": {"labels": {"MARKED": 1}}}]}', '400 INVALID_FIELD', 'labels'],
  ['two alternatives', '{"operations": [{"set": {}, "delete": {}}]}', '400 INVALID_FIELD', 'set is already set'],
  ['deep nesting', `{"MARKED": ${'['.repeat(1_000_000)}`, '413 REQUEST_TOO_LARGE', '32 levels'],
  ['too many values', `{"MARKED\\\\": [${'0,'.repeat(50_000)}0]}`, '413 REQUEST_TOO_LARGE', '50000 values'],
  ['too many bytes', `{"reason": "${'MARKED'.repeat(700_000)}"}`, '413 REQUEST_TOO_LARGE', '4194304 bytes'],
])('JSON with %s is refused without a quotation', async (_what, body, outcome, problem) => {
  const reply = await user.call('Environments/Write', body);
  expect(reply).toMatchObject({ outcome, json: { message: expect.stringContaining(problem) } });
  const details = (reply.json['details'] as { value: string }[]).map(({ value }) => atob(value));
  expect(JSON.stringify([reply.text, details, api.events, api.server.faults])).not.toContain('MARKED');
});

test('a write in JSON without a value does not empty a secret, and its refusal names keepValue', async () => {
  const environment = 'absent';
  const write = (action: string, ...variables: object[]) => ({ operations: [{ environment, [action]: { variables } }] });
  const value = async () => (await user.send('/v1/environments/absent?variable=KEY', { headers: { 'x-env-cli': 'true' } })).text;
  const variables = [{ name: 'KEY', value: 'real', secret: true }, { name: 'PLAIN' }];
  await user.call('Environments/Write', { operations: [{ environment, set: { variables, createIfAbsent: true } }] });
  for (const [method, request] of [
    ['Environments/Write', write('set', { name: 'KEY', comment: 'of the bank' })],
    ['Environments/Write', write('replace', { name: 'KEY', value: null, secret: true })],
    ['Environments/Preview', { write: write('set', { name: 'KEY', keepValue: false }) }],
    ['ChangeRequests/Submit', { write: write('set', { name: 'KEY' }) }],
  ] as const)
    expect(await user.call(method, request)).toMatchObject({
      outcome: '400 INVALID_FIELD',
      json: { message: expect.stringMatching(/variables\[0\]\.value: .* KEY.*keepValue/) },
    });
  for (const update of [
    { name: 'KEY', keepValue: true },
    { name: 'KEY', keep_value: true },
    { name: 'PLAIN' },
    { name: 'NEW', secret: true },
  ])
    expect((await user.call('Environments/Write', write('set', update))).outcome).toBe('200');
  expect(await value()).toBe('real');
  await user.call('Environments/Write', write('set', { name: 'KEY', value: '' }));
  expect(await value()).toBe('');
});

test('brackets, commas and quotes in a value count toward no limit, and the value returns unchanged', async () => {
  const value = `\ufeff \r\n😀${'",[{'.repeat(60_000)}\\`;
  await user.call('Environments/Write', writeOf('create', 'odd', { A: value }));
  expect((await user.call('Environments/Get', { name: 'odd' })).json).toMatchObject({ environment: { variables: [{ value }] } });
  expect((await user.send('/v1/environments/odd?variable=A', { headers: { 'x-env-cli': 'true' } })).text).toBe(value);
});

test('a JSON page has at most 100 environments, and equals the binary page although it is converted in parts', async () => {
  for (let n = 0; n < 101; n++) await user.call('Environments/Write', writeOf('create', `list/${n}`, { A: 'x'.repeat(3_000) }));
  const page = await user.call('Environments/List', { pageSize: 1_000 });
  const binary = await user.call('Environments/List', '', { 'content-type': 'application/proto' });
  expect(page.json['environments']).toHaveLength(100);
  expect(page.json).toEqual(toJson(ListResponseSchema, fromBinary(ListResponseSchema, binary.body)));
});

test.each<readonly [Sent['headers'], string]>([
  [{ host: 'localhost:1' }, '200'],
  [{ host: '[::1]:1' }, '200'],
  [{ host: 'env.test', origin: 'https://env.test' }, '200'],
  [{ 'content-type': 'application/json; charset=UTF-8' }, '200'],
  [{ host: 'other.test' }, '403 REQUEST_REFUSED'],
  [{ host: '127.0.0.1.other.test' }, '403 REQUEST_REFUSED'],
  [{ origin: 'http://127.0.0.1:1' }, '403 REQUEST_REFUSED'],
  [{ origin: 'null' }, '403 REQUEST_REFUSED'],
  [{ 'sec-fetch-site': 'same-site' }, '403 REQUEST_REFUSED'],
  [{ 'content-type': 'text/plain;application/json' }, '415 REQUEST_UNSUPPORTED'],
  [{ 'content-encoding': 'gzip' }, '415 REQUEST_UNSUPPORTED'],
  [{ authorization: 'Bearer x' }, '401 TOKEN_UNENCRYPTED'],
])('a call with the headers %j gets %s, and the headers that protect a response', async (headers, outcome) => {
  expect(await user.call('Environments/Get', { name: 'web' }, headers)).toMatchObject({
    outcome,
    headers: {
      ...json,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'cross-origin-resource-policy': 'same-origin',
    },
  });
});

test.each([
  ['POST', `${getPath}/`, 404],
  ['POST', `/${getPath}`, 404],
  ['POST', getPath.replace('G', '%47'), 404],
  ['POST', `/ui/..${getPath}`, 405],
  ['POST', `${getPath}?token=x`, 400],
  ['POST', '/envcli.v1.Environments/Pipeline', 501],
  ['POST', '/login/token', 404],
  ['GET', getPath, 405],
  ['GET', '/openapi.json', 200],
])('%s %s gets the status %i', async (method, path, status) => {
  expect((await user.send(path, { method, headers: json, ...(method === 'POST' && { body: '{"name": "web"}' }) })).status).toBe(
    status,
  );
});

test('WatchSet reports each of its watches, and ends them when the client leaves', async () => {
  const watch = user.watch(['web', 'Invalid']);
  expect((await watch.next()).value).toMatchObject({ watchId: '1', started: {} });
  expect((await watch.next()).value).toMatchObject({
    watchId: '2',
    ended: { status: { details: [{ reason: 'INVALID_FIELD' }, {}] } },
  });
  await user.call('Environments/Write', writeOf('set', 'web', { A: '2' }));
  expect((await watch.next()).value).toMatchObject({ watchId: '1', changes: { changes: [{ environment: 'web' }] } });
  await watch.return();
  await api.untilWatches(0);
});

test('a stream ends after its last watch, or at its deadline', async () => {
  expect(await messagesOf(user.watch([]))).toEqual([{}]);
  expect((await messagesOf(user.watch(['web'], { 'connect-timeout-ms': '1' }))).at(-1)).toMatchObject({
    error: { code: 'deadline_exceeded' },
  });
  await api.untilWatches(0);
});

test('unfinished large bodies fill only their share of the memory, and only for 10 s', async () => {
  const timers = jest.spyOn(globalThis, 'setTimeout');
  const sent = {
    headers: { ...json, 'content-length': String(4 * 2 ** 20), connection: 'close' },
    body: [Buffer.from('{')],
    isUnfinished: true,
  };
  const slow = Array.from({ length: 12 }, () => user.send(getPath, sent));
  await until(() => api.listener.figures()['http_buffered_bytes'] === 48 * 2 ** 20);
  const limitsOfBodies = timers.mock.calls.filter(([, delayMs]) => delayMs === 10_000);
  for (const [at, call] of timers.mock.calls.entries())
    if (limitsOfBodies.includes(call)) clearTimeout(timers.mock.results[at]!.value as NodeJS.Timeout);
  timers.mockRestore();
  expect((await user.send(getPath, sent)).outcome).toBe('503 TOO_BUSY');
  expect((await user.call('Environments/Get', { name: 'odd' })).outcome).toBe('503 TOO_BUSY');
  expect((await user.call('Environments/Get', { name: 'web' })).outcome).toBe('200');
  for (const [expire] of limitsOfBodies) expire();
  for (const reply of await Promise.all(slow)) expect(reply.outcome).toBe('408 REQUEST_INCOMPLETE');
});

test('pipelined requests end with their connection', async () => {
  const { etag } = (await user.send('/v1/environments/web', { headers: { 'x-env-cli': 'true' } })).headers;
  const socket = connect(api.listener.port, '127.0.0.1');
  socket.write(
    `GET /v1/environments/web?wait=5m HTTP/1.1\r\nHost: localhost\r\nX-Env-Cli: true\r\nIf-None-Match: ${etag}\r\n\r\n`.repeat(3),
  );
  await api.untilWatches(3);
  await once(socket.destroy(), 'close');
  await api.untilWatches(0);
  expect(api.listener.figures()).toMatchObject({ http_requests_open: 0 });
});

test('a stop ends streams and waits, and lets an open request finish', async () => {
  const headers = { 'x-env-cli': 'true' };
  const { etag } = (await user.send('/v1/environments/web', { headers })).headers;
  const waiting = user.send('/v1/environments/web?wait=5m', { headers: { ...headers, 'if-none-match': etag! } });
  const watched = messagesOf(user.watch(['web']));
  const socket = connect(api.listener.port, '127.0.0.1');
  socket.write(
    `POST ${getPath} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 14\r\n\r\n{"name":`,
  );
  await api.untilWatches(2);
  await until(() => api.listener.figures()['http_requests_open'] === 3);
  api.server.modules.drain();
  const closed = api.listener.close(600_000);
  expect((await waiting).outcome).toBe('503 STOPPING');
  expect((await watched).at(-1)).toMatchObject({ error: { reason: 'STOPPING' } });
  socket.write('"web"}');
  expect(String((await once(socket, 'data'))[0])).toContain('200 OK');
  await closed;
});
