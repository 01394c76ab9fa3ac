import { type Role, roles } from '@env-cli/access';
import { parseVariables } from '@env-cli/formats';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { grantOf, switchAccessOn } from '../../../apps/server/src/testing/access-rules.ts';
import { HttpUser, writeOf } from '../http/requests.ts';
import { ServedApi } from '../http/served-api.ts';
import { mark, values } from './recipes.ts';
import { recordedCalls } from './recorded-calls.ts';
import { VaultUser } from './vault-user.ts';

const scopedRoles: readonly Role[] = ['viewer', 'consumer', 'editor', 'developer', 'maintainer'];
const read = 'GET secret/data/payments/prod';

let api: ServedApi;
let root: HttpUser;
let anonymous: HttpUser;
let consumer: VaultUser;
beforeAll(async () => {
  api = await ServedApi.start('optional');
  const grants = roles.map((role) => {
    const grant = grantOf(`service:default/${role}`, role, 'payments/');
    return scopedRoles.includes(role) ? grant : { ...grant, namespace: '*', names: '' };
  });
  await switchAccessOn(api.member, grants);
  [root, anonymous] = [await api.user('root'), await api.user(null, 2)];
  for (const [namespace, name] of [
    ['', 'payments/prod'],
    ['', 'web/prod'],
    ['other', 'payments/prod'],
  ] as const) {
    const create = { variables: [{ name: 'DB_URL', value: 'old' }], labels: { team: 'payments' } };
    await root.call('Environments/Write', { namespace, operations: [{ environment: name, create }] });
    await root.call('Environments/Write', { namespace, ...writeOf('set', name, values) });
  }
  consumer = await userOf('consumer');
});
afterEach(() => void (api.member.leaderless = false));
afterAll(() => api.close());

async function userOf(service: Role): Promise<VaultUser> {
  return new VaultUser(anonymous, (await root.call('Access/CreateToken', { service })).json['token'] as string);
}

const matrix: Readonly<Record<Role, string>> = {
  // The values, an earlier version, the metadata and a list.
  viewer: 'no no scope scope',
  consumer: 'scope scope scope scope',
  editor: 'no no scope scope',
  developer: 'scope scope scope scope',
  maintainer: 'scope scope scope scope',
  operator: 'no no no no',
  backup: 'no no no no',
  auditor: 'no no no yes',
  admin: 'yes yes yes yes',
};

test.each(roles)('a client of Vault has exactly the rights of the role %s', async (role) => {
  const user = await userOf(role);
  const words: Record<string, string> = { '200,200,200': 'yes', '200,403,403': 'scope', '403,403,403': 'no' };
  const cells: string[] = [];
  for (const path of ['data/*/prod', 'data/*/prod?version=1', 'metadata/*/prod', 'metadata/*?list=true']) {
    const statuses: number[] = [];
    for (const [namespace, folder] of [
      ['default/', 'payments'],
      ['', 'web'],
      ['other', 'payments'],
    ] as const)
      statuses.push(
        (await user.send(`GET secret/${path.replace('*', folder)}`, undefined, { 'x-vault-namespace': namespace })).status,
      );
    cells.push(words[statuses.join()] ?? statuses.join());
  }
  expect(cells.join(' ')).toBe(matrix[role]);
  for (const call of ['POST auth/jwt/login', 'POST auth/token/revoke-self', 'POST auth/token/lookup-self'])
    expect((await user.send(call, { jwt: user.token })).outcome).toBe('200');
});

const withToken = <T>(value: T): T => JSON.parse(JSON.stringify(value).replaceAll('TOKEN', consumer.token)) as T;

test.each(Object.entries(recordedCalls))('the calls of %s get the fields that it reads', async (_client, calls) => {
  for (const { call, body, json } of withToken(calls)) {
    const user = call.endsWith('/login') ? new VaultUser(anonymous, '') : consumer;
    expect({ call, ...(await user.send(call, body)) }).toMatchObject({ call, status: 200, json });
  }
});

test.each([
  ['GET secret/data/payments/none', '404 ENVIRONMENT_NOT_FOUND'],
  ['GET secret/metadata/payments/none', '404 ENVIRONMENT_NOT_FOUND'],
  ['GET secret/data/web/none', '403 ACCESS_DENIED'],
  ['GET secret/metadata/payments/none?list=true', '200'],
  ['GET secret/data/payments%2Fprod?version=0', '200'],
  [`${read}?version=3`, '400 VERSION_UNAVAILABLE'],
  [`${read}?version=-1`, '400 INVALID_FIELD'],
  [`${read}?versoin=1`, '400 INVALID_FIELD'],
  [`${read}?token=${mark}`, '400 INVALID_FIELD'],
  ['GET secret/data/payments/../web/prod', '400 INVALID_FIELD'],
  ['GET secret/data', '400 INVALID_FIELD'],
  ['GET secret/payments/prod', '400 PATH_NOT_FOUND'],
  ['GET kv/data/payments/prod', '400 PATH_NOT_FOUND'],
  ['GET sys/internal/ui/mounts/secrets/payments', '400 PATH_NOT_FOUND'],
  ['POST auth/token/renew', '400 REQUEST_UNSUPPORTED'],
  ['LIST secret/metadata/web', '403 ACCESS_DENIED'],
  ['LIST secret/metadata/payments?list=true', '200'],
  ['LIST secret/data/payments/prod', '405 REQUEST_UNSUPPORTED'],
])('only an absent environment gives 404: %s gives %s', async (call, outcome) => {
  expect((await consumer.send(call)).outcome).toBe(outcome);
});

test.each([1, 2] as const)(
  'the method LIST returns the keys of a folder with HTTP/%d, between other requests',
  async (version) => {
    const user = new VaultUser(await api.user(null, version), consumer.token);
    for (const call of [
      'GET secret/metadata/payments?list=true',
      'LIST secret/metadata/payments',
      'LIST secret/metadata/payments/',
    ])
      expect((await user.send(call)).json['data']).toEqual({ keys: ['prod'] });
    expect((await user.send('LIST secret/metadata/web')).outcome).toBe('403 ACCESS_DENIED');
  },
);

test('an outage gives 503, also for an absent environment', async () => {
  api.member.leaderless = true;
  for (const name of ['prod', 'none']) expect((await consumer.send(`GET secret/data/payments/${name}`)).status).toBe(503);
});

test.each([
  ['PUT secret/data/payments/prod', 405, 'env-cli --namespace other set payments/prod NAME=VALUE'],
  ['PATCH secret/data/$(x)', 405, 'set ENVIRONMENT NAME=VALUE'],
  ['DELETE secret/metadata/payments/prod', 405, 'delete payments/prod'],
  ['POST secret/metadata/payments/prod', 405, 'apply'],
  ['POST secret/undelete/payments/prod', 405, 'rollback payments/prod'],
  ['POST auth/token/create', 400, 'skip_child_token'],
])('%s changes nothing, and its error names the next step', async (call, status, next) => {
  const admin = await userOf('admin');
  const { revision } = api.member;
  const reply = await admin.send(call, { data: values }, { 'x-vault-namespace': 'other' });
  expect([reply.status, reply.text, api.member.revision]).toEqual([status, expect.stringContaining(next), revision]);
});

test.each([
  [{ jwt: mark }, '403 TOKEN_REJECTED'],
  [{ secret_id: values.SECRET_KEY }, '403 TOKEN_REJECTED'],
  [{ jwt: ' \n' }, '400 INVALID_FIELD'],
  [{ jwt: [mark] }, '400 INVALID_FIELD'],
  [`{"jwt": ${mark}}`, '400 MALFORMED_MESSAGE'],
  [{ jwt: mark.repeat(3_000) }, '413 REQUEST_TOO_LARGE'],
])('a login with a wrong token fails despite a valid header and certificate (case %#)', async (body, outcome) => {
  expect((await new VaultUser(root, consumer.token).send('POST auth/jwt/login', body)).outcome).toBe(outcome);
});

test.each(['', 'trial', 'two words'])('with TLS, the token "%s" reads nothing despite a certificate', async (token) => {
  for (const call of [read, 'GET auth/token/lookup-self', 'PUT auth/token/revoke-self', 'PUT auth/token/renew-self'])
    expect((await new VaultUser(root, token).send(call)).status).toBe(403);
});

test('a request for a wrapped response gets no secrets in its place', async () => {
  expect((await consumer.send(read, undefined, { 'x-vault-wrap-ttl': '60s' })).outcome).toBe('400 REQUEST_UNSUPPORTED');
});

test('a page of another site cannot read with a valid token', async () => {
  expect((await consumer.send(read, undefined, { origin: 'https://other.test' })).outcome).toBe('403 REQUEST_REFUSED');
});

test('the lease of a login ends with its token, and only the deletion of the token ends it earlier', async () => {
  const end = new Date(Date.now() + 3_600_000);
  const { json } = await root.call('Access/CreateToken', { service: 'consumer', expireTime: end });
  const user = new VaultUser(anonymous, json['token'] as string);
  const remainingS = (): number => Math.floor((end.getTime() - Date.now()) / 1_000);
  const leaseSMax = remainingS();
  const { auth } = (await user.send('POST auth/approle/login', { secret_id: user.token })).json;
  expect(auth.lease_duration).toBeLessThanOrEqual(leaseSMax);
  expect((await user.send('PUT auth/token/revoke-self')).json['warnings']).toHaveLength(1);
  const renewed = (await user.send('PUT auth/token/renew-self', { increment: 86_400 })).json['auth'];
  expect([auth.renewable, renewed.renewable]).toEqual([true, true]);
  expect(renewed.lease_duration).toBeLessThanOrEqual(auth.lease_duration);
  const { data } = (await user.send('GET auth/token/lookup-self')).json;
  expect(data.expire_time).toBe(end.toISOString());
  expect(Math.min(renewed.lease_duration, data.ttl)).toBeGreaterThanOrEqual(remainingS());
  await root.call('Access/DeleteToken', { id: json['id'] });
  expect((await user.send(read)).outcome).toBe('403 TOKEN_REJECTED');
});

test('the renewal of a token without an end reports a lease that has not expired', async () => {
  const trial = await ServedApi.start();
  try {
    const { auth } = (await new VaultUser(new HttpUser(trial.origin)).send('PUT auth/token/renew-self', { increment: 0 })).json;
    expect(auth).toMatchObject({ client_token: 'trial', renewable: true, lease_duration: 3_600 });
  } finally {
    await trial.close();
  }
});

const outcomeOf = async (token: string, authorization: string): Promise<string> =>
  (await new VaultUser(root, token).send(read, undefined, { authorization })).outcome;

test('a bearer token counts if the header of Vault is absent', async () => {
  expect(await outcomeOf('', `Bearer ${consumer.token}`)).toBe('200');
  expect(await outcomeOf(consumer.token, 'Bearer of-a-proxy')).toBe('200');
  expect(await outcomeOf('wrong', `Bearer ${consumer.token}`)).toBe('403 TOKEN_REJECTED');
  expect(await outcomeOf('', 'Bearer two words')).toBe('403 TOKEN_REJECTED');
  expect(await outcomeOf('', `Basic ${consumer.token}`)).toBe('403 UNIDENTIFIED');
});

test.each([
  ['ready', 200],
  ['not ready', 503],
])('health checks without an identity report a member that is %s', async (text, status) => {
  api.member.leaderless = status !== 200;
  const json = { initialized: true, sealed: status !== 200, standby: false };
  expect(await anonymous.send('/readyz')).toMatchObject({ status, text: `${text}\n` });
  expect(await anonymous.send('/v1/sys/health?standbyok=true')).toMatchObject({ status, json });
  expect(await anonymous.send('/v1/sys/health', { method: 'HEAD' })).toMatchObject({ status });
  expect(await anonymous.send('/v1/sys/seal-status')).toMatchObject({ status: 200, json });
});

test('an import reads the variables from the response of a member to a client of Vault', async () => {
  const { text, json } = await consumer.send(read);
  for (const content of [text, JSON.stringify(json['data'])]) {
    const parsed = await parseVariables('export.json', Buffer.from(content), { format: null, resolveReferences: false });
    expect(parsed.values).toEqual(values);
  }
});

test('each returned secret is audited once, and no record contains a secret or a token', async () => {
  const { length } = api.events;
  for (const call of [read, `${read}?version=2`, `${read}?version=3`, 'GET secret/metadata/payments/prod'])
    await consumer.send(call);
  const reveal = { principal: 'service:default/consumer', verb: 'reveal', outcome: 'allowed' };
  expect(api.events.slice(length)).toMatchObject([reveal, reveal]);
  const records = JSON.stringify(api.events);
  expect([records.includes(mark), records.includes(consumer.token)]).toEqual([false, false]);
});
