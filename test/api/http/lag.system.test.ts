import { hexOf } from '@env-cli/support';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { HttpUser, type WholeReply, writeOf } from './requests.ts';
import { ServedApi } from './served-api.ts';

let api: ServedApi;
let user: HttpUser;
beforeAll(async () => {
  api = await ServedApi.start();
  user = new HttpUser(api.origin);
  await user.call('Environments/Write', writeOf('create', 'web', { A: '1' }));
});
afterAll(() => api.close());

const read = (name: string, etag = ''): Promise<WholeReply> =>
  user.send(`/v1/environments/${name}?consistency=eventual&wait=5m`, { headers: { 'x-env-cli': 'true', 'if-none-match': etag } });

test('the begin and the end of a lag each end a wait, and only an old state has the header Age', async () => {
  const { headers } = await read('web');
  expect(headers).not.toHaveProperty('age');
  const waiting = read('web', headers.etag);
  await api.untilWatches(1);
  api.member.leaderless = true;
  api.server.measureLags({ intervalMs: 20, problemAfterMs: 60_000 });
  const old = await waiting;
  expect([old.status, old.headers.age, old.headers['env-cli-lag-problem']]).toEqual([
    304,
    String(2 ** 31),
    expect.stringContaining('does not follow a leader'),
  ]);

  await api.untilWatches(0);
  const next = read('web', headers.etag);
  await api.untilWatches(1);
  api.member.leaderless = false;
  expect((await next).headers).not.toHaveProperty('age');
});

test('the refusal for a missing environment names the cluster and its epoch', async () => {
  expect(JSON.parse((await read('missing')).text)).toMatchObject({
    reason: 'ENVIRONMENT_NOT_FOUND',
    metadata: { cluster_id: hexOf(api.member.identity.clusterId), epoch: '1' },
  });
});
