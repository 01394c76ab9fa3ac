import { Environments, FindingKindSchema, Policies, UseState } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import type { Refused } from '../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../calls/errors/status.ts';
import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi } from '../../testing/guarded-api.ts';
import { schemaPolicy } from '../../testing/link-operations.ts';
import { child, grant, LinkedApi, type Operation, remove, revoke, set, unset } from '../../testing/linked-api.ts';

let api: GuardedApi;
let root: LinkedApi;
const url = { template: '${OWN}@${infra/db:HOST}' };

beforeEach(async () => {
  api = await GuardedApi.start([
    grantOf('ed', 'editor', 'infra/'),
    grantOf('dba', 'maintainer', 'infra/'),
    grantOf('max', 'maintainer', 'shop/'),
  ]);
  root = new LinkedApi(api);
  await root.write([set('infra/db', { HOST: 'h', PORT: '1' }), grant('infra/db'), set('shop/prod', { OWN: 'old', URL: url })]);
});
afterEach(() => api.close());

function freeze(caller: string, ...operations: Operation[]): Promise<unknown> {
  return api.calls.call(Environments.method.write, { operations, freezeDependents: true }, caller);
}

async function findings(caller: string, scope = ''): Promise<string[]> {
  const response = await api.calls.call(Policies.method.check, { scope }, caller);
  return response.findings.map(
    ({ environment, kind, problem }) => `${FindingKindSchema.value[kind]!.localName} ${environment} ${problem}`,
  );
}

test('a frozen environment replaces and marks its own secret, also in a template with the broken link', async () => {
  await freeze('ed', unset('infra/db', 'HOST'));
  await api.write('max', set('shop/prod', { OWN: 'new' }));
  await api.write('max', set('shop/prod', { OWN: { keepValue: true, secret: true } }));
  expect(await root.get('shop/prod')).toMatchObject({
    links: { frozen: true },
    variables: [
      { value: 'new', secret: true },
      { value: 'new@h', secret: true },
    ],
  });
  await api.write('ed', set('infra/db', { HOST: 'h2' }));
  expect(await root.get('shop/prod')).toMatchObject({ links: { frozen: false }, variables: [{}, { value: 'new@h2' }] });
});

test('a frozen environment refuses new links and new violations', async () => {
  await root.schema({ URL: { pattern: 'old.*' } }, { scope: 'shop/' });
  await root.write([revoke('infra/db')]);
  expect(await root.refusalOf([set('shop/prod', { P: { template: '${infra/db:PORT}' } })])).toMatch(/^link-not-granted/);
  expect(await root.refusalOf([child('shop/prod', 'infra/db')])).toMatch(/^link-not-granted/);
  expect(await root.refusalOf([set('shop/prod', { OWN: 'new' })])).toMatch(/^schema-violation/);
});

test('a deletion that freezes needs the right grant, and the check then names the missing link grant', async () => {
  await expect(freeze('ed', remove('infra/db'))).rejects.toMatchObject({ refusal: { code: 'access-denied', verb: 'grant' } });
  await freeze('dba', remove('infra/db'));
  await api.write('ed', set('infra/db', { HOST: 'h' }));
  expect(await findings('max')).toEqual([expect.stringContaining('no link grant of HOST for shop/prod')]);
});

test('the refusal of a deletion that freezes says why it needs the right grant', async () => {
  const message = await freeze('ed', remove('infra/db')).catch(({ refusal }: Refused) => rpcStatusOf(refusal).message);
  expect(message).toMatch(/the right "grant".*infra\/db.*because it ends their link grants\. /);
});

test.each([
  ['deletion', remove('infra/db')],
  ['revocation', revoke('infra/db')],
])('after a %s, a check names the next steps for a missing source and a missing link grant', async (_cause, operation) => {
  await freeze('dba', operation);
  const steps = /'env-cli rollback'.*'env-cli link grant infra\/db shop\/prod --only HOST'$/;
  expect(await findings('root')).toEqual([expect.stringMatching(steps)]);
});

test.each([
  ['dba', 'shop/prod', [{ environment: 'shop/prod', state: UseState.FROZEN, variables: [] }], ': shop/prod'],
  ['ed', '', [], ''],
])('only the right grant for a source shows the names of its dependents: %s', async (caller, environment, dependents, names) => {
  await expect(api.write(caller, unset('infra/db', 'HOST'))).rejects.toMatchObject({ refusal: { environment, variable: '' } });
  await freeze(caller, unset('infra/db', 'HOST'));
  const { uses } = await api.calls.call(Environments.method.uses, { name: 'infra/db' }, caller);
  expect(uses.slice(1)).toMatchObject(dependents);
  expect(await findings(caller)).toEqual([`FROZEN_DEPENDENT infra/db has 1 frozen dependent that you cannot read${names}`]);
  expect(await findings(caller, 'infra/')).toEqual(await findings(caller));
  expect(await findings(caller, 'infra/other/')).toEqual([]);
});

test('a check reports a dependent until the change of its source has reached it', async () => {
  for (let at = 0; at < 100; at++) await root.write([child(`a/${at}`, 'infra/db')]);
  await root.write([set('infra/db', { HOST: 'h2' })]);
  expect(await findings('root', 'a/')).toEqual([]);
  expect(await findings('max')).toEqual(['PENDING shop/prod is not resolved yet after a change of a source or a placement']);
  await root.resolve();
  expect(await findings('max')).toEqual([]);
});

test('a schema with the name of one of another team is refused as taken', async () => {
  await api.calls.call(Policies.method.put, { policy: schemaPolicy('shop', 'infra/', {}) }, 'dba');
  const policy = schemaPolicy('shop', 'shop/', {});
  const taken = { refusal: { field: 'policy.name', problem: expect.stringContaining('is taken') } };
  await expect(api.calls.call(Policies.method.put, { policy }, 'max')).rejects.toMatchObject(taken);
  await expect(api.calls.call(Policies.method.check, { scope: 'shop/', candidate: policy }, 'max')).rejects.toMatchObject(taken);
});

test.each(['policiesMax', 'policiesOfAuthorMax'] as const)('the refusal at %s proposes a deletion', (limit) => {
  const { message } = rpcStatusOf({ code: 'too-large', field: 'policy', limit, max: 1, actual: 2 });
  expect(message).toMatch(/\. Delete [^.]+$/);
});
