import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { replyTo } from '../../../apps/cli/src/serving/routes.ts';
import type { Served } from '../../../apps/cli/src/consuming/served.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../../apps/server/src/testing/access-rules.ts';
import { PlacedRegions } from '../../../apps/server/src/testing/placed-regions.ts';
import { HttpUser, type WholeReply, writeOf } from './requests.ts';
import { listenerOf, ServedApi } from './served-api.ts';

let api: ServedApi;
let root: HttpUser;
beforeAll(async () => {
  api = await ServedApi.start('optional');
  await switchAccessOn(api.member, [grantOf('viewer', 'viewer'), grantOf('carol', 'viewer'), grantOf('carol', 'consumer')]);
  root = await api.user('root', 2);
  await root.call('Environments/Write', writeOf('create', 'shop/web', { A: 'old' }));
  await root.call('Environments/Write', writeOf('set', 'shop/web', { A: '', SECRET: 'a\nb' }));
  await root.call('Environments/Write', writeOf('create', 'polled', { SECRET: '1' }));
});
afterAll(() => api.close());

/** Sends the tag of an `earlier` reply. */
function read(user: HttpUser, rest: string, earlier?: WholeReply): Promise<WholeReply> {
  return user.send(`/v1/environments/${rest}`, {
    headers: { 'x-env-cli': 'true', 'if-none-match': `"other-2", W/${earlier?.headers.etag}` },
  });
}

test.each([
  ['shop/web', { json: { A: '', SECRET: 'a\nb' } }],
  ['shop%2Fweb?variable=SECRET&consistency=eventual', { text: 'a\nb' }],
  ['shop/web?variable=A', { status: 200, text: '' }],
  ['shop/web?secrets=omit&format=env-file', { text: 'A=\n' }],
  ['shop/web?revision=1&format=yaml', { text: 'A: old\n' }],
  ['shop/web?secrets=omit&variable=SECRET', { outcome: '404 VARIABLE_NOT_FOUND' }],
  ['shop/web?variable=B', { outcome: '404 VARIABLE_NOT_FOUND' }],
  ['shop/web?namespace=other', { outcome: '404 ENVIRONMENT_NOT_FOUND' }],
  ['shop/web?format=env-file', { outcome: '422 FORMAT_UNFIT' }],
])('GET %s returns %j', async (rest, expected) => {
  expect(await read(root, rest)).toMatchObject(expected);
});

test.each([
  '?varible=A',
  '?variable=',
  '?variable=A&variable=B',
  '?variable=A&format=json',
  '?secrets=no',
  '?wait=11m',
  '?wait=x',
  '?revision=-1',
  '?token=x',
  '/../web',
])('a request for values that ends with %s is refused', async (rest) => {
  expect((await read(root, `shop/web${rest}`)).outcome).toBe('400 INVALID_FIELD');
});

const servedOf = (name: string): Served =>
  name === 'shop/web'
    ? { kind: 'values', variables: [{ name: 'SECRET', value: 'a\nb' }], revision: 2, source: 'cluster', ageMs: 0 }
    : { kind: 'missing', why: '' };

test.each([
  ['GET', 'web?wait=1s', '200'],
  ['GET', 'web?wait=600', '200'],
  ['GET', 'web?wait=10m', '200'],
  ['GET', 'web?wait=601', '400 INVALID_FIELD'],
  ['GET', 'web?wait=-1s', '400 INVALID_FIELD'],
  ['GET', 'web?format=xml', '400 INVALID_FIELD'],
  ['GET', 'web?variable=B', '404 VARIABLE_NOT_FOUND'],
  ['GET', 'web?format=env-file', '422 FORMAT_UNFIT'],
  ['GET', 'none', '404 ENVIRONMENT_NOT_FOUND'],
  ['POST', 'web', '405 REQUEST_UNSUPPORTED'],
])('a member and the agent both respond to %s %s with %s', async (method, rest, outcome) => {
  const url = `/v1/environments/shop/${rest}`;
  const { status, body } = await replyTo(
    { method, url, headers: { host: 'localhost', 'x-env-cli-agent': 'true' } },
    { environments: [], prefixes: [{ prefix: 'shop/', servedOf }], password: null, isReady: () => true },
  );
  const { reason = '' } = JSON.parse(body) as { readonly reason?: string };
  expect([(await root.send(url, { method })).outcome, `${status} ${reason}`.trim()]).toEqual([outcome, outcome]);
});

test('a 304 needs the right of the full response, and is not audited', async () => {
  api.events.length = 0;
  const first = await read(root, 'polled');
  expect(await read(root, 'polled?wait=20ms', first)).toMatchObject({ status: 304, headers: { etag: first.headers.etag! } });
  expect(api.events).toMatchObject([{ principal: 'root', verb: 'reveal', outcome: 'allowed' }]);
  const viewer = await api.user('viewer');
  expect((await read(viewer, 'polled', first)).outcome).toBe('403 ACCESS_DENIED');
  expect((await read(viewer, 'polled?secrets=omit', first)).outcome).toBe('304');
  expect((await read(await api.user(null), 'polled', first)).outcome).toBe('401 UNIDENTIFIED');
});

/** Returns the replies to requests that wait while `change` runs. */
async function repliesAfter(user: HttpUser, count: number, change: () => Promise<unknown>): Promise<WholeReply[]> {
  const first = await read(user, 'polled');
  const waiting = Array.from({ length: count }, () => read(user, 'polled?wait=5m', first));
  await api.untilWatches(count);
  await change();
  return Promise.all(waiting);
}

test('a change ends all waits with the new values, and each is audited once', async () => {
  api.events.length = 0;
  const replies = await repliesAfter(root, 40, () => root.call('Environments/Write', writeOf('set', 'polled', { SECRET: '2' })));
  for (const { json } of replies) expect(json).toEqual({ SECRET: '2' });
  expect(api.events.filter(({ verb }) => verb === 'reveal')).toHaveLength(41);
});

test('the loss of the right to reveal ends a wait with 403', async () => {
  const replies = await repliesAfter(await api.user('carol'), 1, () =>
    changeAccess(api.member, [{ kind: 'revoke', grant: grantOf('carol', 'consumer') }]),
  );
  expect(replies).toMatchObject([{ outcome: '403 ACCESS_DENIED' }]);
});

test('a deletion ends a wait with 404', async () => {
  const replies = await repliesAfter(root, 1, () =>
    root.call('Environments/Write', { operations: [{ environment: 'polled', delete: {} }] }),
  );
  expect(replies).toMatchObject([{ outcome: '404 ENVIRONMENT_NOT_FOUND' }]);
});

test('a region serves and follows values with a copy and without one, and knows no tag of another region', async () => {
  const regions = await PlacedRegions.start(['eu', 'us']);
  const listeners = await Promise.all(['eu', 'us'].map((name) => listenerOf(regions.all.get(name).server)));
  try {
    const [eu, us] = listeners.map(({ port }) => new HttpUser(`http://127.0.0.1:${port}`)) as [HttpUser, HttpUser];
    await regions.place('copied/');
    await regions.place('absent/', { copies: ['eu'] });
    for (const name of ['copied/a', 'absent/a']) {
      await regions.set('eu', name, '1');
      const first = await read(us, name, await read(eu, name));
      expect([first.json, (await read(us, name, first)).status]).toEqual([{ A: '1' }, 304]);
      const waiting = read(us, `${name}?wait=300`, first);
      await until(() => listeners[1]!.figures()['http_requests_open'] === 1);
      await regions.set('eu', name, '2');
      expect((await waiting).json).toEqual({ A: '2' });
    }
  } finally {
    for (const listener of listeners) await listener.close(0);
    await regions.close();
  }
});
