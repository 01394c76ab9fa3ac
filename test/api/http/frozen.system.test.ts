import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { VaultUser } from '../vault/vault-user.ts';
import { HttpUser, type WholeReply, writeOf } from './requests.ts';
import { ServedApi } from './served-api.ts';

const give = { environment: 'base', linkGrants: { give: [{ scope: 'web' }] } };
const revoke = { environment: 'base', linkGrants: { revoke: ['web'] } };

let api: ServedApi;
let user: HttpUser;
beforeAll(async () => {
  api = await ServedApi.start();
  user = new HttpUser(api.origin);
  for (const name of ['base', 'web']) await user.call('Environments/Write', writeOf('create', name, { [name]: '1' }));
  await write(give);
  await write({ environment: 'web', setParents: { parents: ['base'] } });
});
afterAll(() => api.close());

async function write(operation: object): Promise<void> {
  expect((await user.call('Environments/Write', { operations: [operation] })).outcome).toBe('200');
}

test.each(['format=json', 'variable=base', 'secrets=omit'])('a freeze and its end each end a wait for %s', async (query) => {
  const read = (etag = ''): Promise<WholeReply> =>
    user.send(`/v1/environments/web?${query}&wait=5m`, { headers: { 'x-env-cli': 'true', 'if-none-match': etag } });
  let last = await read();
  for (const [operation, header] of [
    [revoke, 'true'],
    [give, undefined],
  ] as const) {
    await api.untilWatches(0);
    const waiting = read(last.headers.etag);
    await api.untilWatches(1);
    await write(operation);
    const next = await waiting;
    expect([next.status, next.text, next.headers['x-env-cli-frozen']]).toEqual([200, last.text, header]);
    last = next;
  }
});

test.each(['data', 'metadata'])('a client of Vault gets a warning with the %s of a frozen environment', async (section) => {
  const warnings = async (): Promise<unknown> => (await new VaultUser(user).send(`GET secret/${section}/web`)).json['warnings'];
  await write(revoke);
  expect(await warnings()).toEqual([expect.stringMatching(/^web is frozen: .* env-cli check web$/)]);
  await write(give);
  expect(await warnings()).toBeNull();
});
