import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../test/support/azure/fake-http.ts';
import { settingsOf, vaultHarness } from './testing/azure-stores.ts';

const scanMs = 1_500_000;
const secret = 'hunter2-hunter2';
let fake: AzureFake;
let under: ReturnType<typeof vaultHarness>;

beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());
beforeEach(() => {
  fake.calls.length = 0;
  fake.fate = () => null;
  under = vaultHarness(fake);
});
afterEach(() => under.harness.close());

/** Starts a mirror and delivers the variables of `shop`. */
async function delivered(variables: Record<string, string>, definition = {}) {
  under.harness.define({ ...under.definitionOf(), deleteShareMaxPercent: 100, ...definition });
  const worker = await under.harness.startLeader();
  under.harness.cluster.write('shop', variables);
  await under.harness.settled();
  return worker;
}

const methods = (path: string) => fake.calls.filter((call) => call.path === path).map(({ method }) => method);

describe('deleted secrets', () => {
  test('a secret that the mirror deleted is recovered with its earlier versions', async () => {
    const { harness, vault } = under;
    vault.pendingReads = 1;
    await delivered({ A: '1', B: '1' });
    harness.cluster.write('shop', { B: '1' });
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--b': '1' });
    harness.cluster.write('shop', { A: '2', B: '1' });
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--a': '2', 'shop--b': '1' });
    expect(vault.versions('shop--a').map(({ value }) => value)).toEqual(['1', '2']);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('a secret that another mirror of the cluster deleted is recovered', async () => {
    const { harness, vault, definitionOf } = under;
    await delivered({ A: '1' });
    harness.cluster.remove('shop');
    await harness.settled();
    harness.define({ ...definitionOf(), name: 'renamed' });
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--a': '2' });
  });

  test('a secret that another program changed and the mirror deleted is recovered', async () => {
    const { harness, vault } = under;
    await delivered({ A: '1', B: '1' });
    vault.put('shop--a', 'theirs');
    harness.cluster.write('shop', { B: '1' });
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--b': '1' });
    harness.cluster.write('shop', { A: '2', B: '1' });
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--a': '2', 'shop--b': '1' });
  });

  test('a secret that another program deleted stays deleted, and the status names the day on which its name is free', async () => {
    const { vault } = under;
    vault.put('shop--a', 'theirs');
    vault.remove('shop--a');
    const worker = await delivered({ A: 'ours', B: '1' });
    const day = new Date(Date.now() + 90 * 86_400_000).toISOString().slice(0, 10);
    expect(worker.status(1, 'shop', null)?.status.variables).toEqual([
      { variable: 'A', state: 'BLOCKED_BY_POLICY', reason: expect.stringContaining(`the name is free on ${day}`) },
    ]);
    expect(vault.values()).toEqual({ 'shop--b': '1' });
    expect(fake.calls.some(({ path, method }) => path.startsWith('/deletedsecrets') && method !== 'GET')).toBe(false);
  });

  test.each(['overwrite', 'report', 'import'])(
    'a secret of the mirror that an operator deleted is not recovered with the policy %s, also for a new value',
    async (onDrift) => {
      const { harness, vault, name } = under;
      const worker = await delivered({ A: 'leaked' }, { onDrift });
      vault.remove('shop--a');
      await harness.advance(scanMs);
      expect(worker.status(1, 'shop', null)?.status).toMatchObject({
        state: 'BLOCKED_BY_POLICY',
        reason: expect.stringContaining(`az keyvault secret recover --id https://${name}.vault.azure.net/deletedsecrets/shop--a`),
      });
      harness.cluster.write('shop', { A: 'new' });
      await harness.settled();
      expect(vault.values()).toEqual({});
      vault.recover('shop--a');
      await harness.advance(scanMs);
      expect(vault.values()).toEqual({ 'shop--a': 'new' });
    },
  );

  test('a deletion of the mirror that failed does not let it recover the secret after a deletion by an operator', async () => {
    const { harness, vault } = under;
    await delivered({ A: '1', B: '1' });
    fake.fate = ({ method }) => (method === 'DELETE' ? azureError(403, 'Forbidden', '', 'ForbiddenByRbac') : null);
    for (const variables of [{ B: '1' }, { A: '1', B: '1' }]) {
      harness.cluster.write('shop', variables);
      await harness.settled();
    }
    vault.remove('shop--a');
    await harness.advance(scanMs);
    expect(vault.values()).toEqual({ 'shop--b': '1' });
  });

  test.each(['ObjectIsBeingDeleted', 'ObjectIsBeingRecovered', 'ObjectIsDeletedButRecoverable'])(
    'a write that fails with %s is repeated',
    async (innerCode) => {
      let left = 2;
      fake.fate = ({ method }) => (method === 'PUT' && left-- > 0 ? azureError(409, 'Conflict', secret, innerCode) : null);
      await delivered({ A: secret });
      expect(under.vault.values()).toEqual({ 'shop--a': secret });
      expect(under.harness.events.map(({ outcome }) => outcome)).toHaveLength(3);
      expect(under.harness.output()).not.toContain(secret);
    },
  );
});

describe('changes of other programs', () => {
  test('the tags of other programs survive an update', async () => {
    const { harness, vault } = under;
    vault.put('shop--a', '1', { team: 'payments' });
    await delivered({ A: '1' });
    expect(vault.versions('shop--a')).toHaveLength(1);
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(vault.versions('shop--a').at(-1)?.tags).toMatchObject({
      team: 'payments',
      'env-cli-variable': 'A',
      'env-cli-environment': 'shop',
    });
  });

  test('a secret with other letters in upper case is the same secret', async () => {
    under.vault.put('Shop--A', 'theirs');
    const worker = await delivered({ A: 'ours' });
    expect(worker.status(1, 'shop', null)?.status.state).toBe('BLOCKED_BY_POLICY');
    expect(under.vault.values()).toEqual({ 'Shop--A': 'theirs' });
  });

  test.each(['overwrite', 'report', 'import'] as const)(
    'with the policy %s, a disabled secret stays so until it gets a new value',
    async (onDrift) => {
      const { harness, vault } = under;
      const worker = await delivered({ A: '1' }, { onDrift });
      vault.disable('shop--a');
      await harness.advance(scanMs);
      expect(worker.status(1, 'shop', null)?.status.state).toBe('UNSYNCED');
      harness.cluster.write('shop', { A: '2' });
      await harness.settled();
      expect(vault.versions('shop--a')).toMatchObject([{ enabled: false }, { value: '2', enabled: true }]);
    },
  );

  test('a late write of the previous leader is no change by another program', async () => {
    const { harness, vault } = under;
    await delivered({ A: '1' }, { onDrift: 'import' });
    vault.age('shop--a');
    let left = 1;
    fake.fate = ({ method }) => {
      if (method === 'PUT' && left-- > 0) vault.put('shop--a', 'late', { ...vault.versions('shop--a').at(-1)!.tags });
      return null;
    };
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(vault.versions('shop--a').map(({ value }) => value)).toEqual(['1', 'late', '2']);
    expect(harness.cluster.selected(1).get('shop')).toEqual({ A: '2' });
  });

  describe('a version of another program that the mirror replaced', () => {
    test.each([
      ['overwrite', ['1', 'theirs', '2', '2'], 'SYNCED'],
      ['report', ['1', 'theirs', '2'], 'UNSYNCED'],
      ['import', ['1', 'theirs', '2', 'theirs'], 'SYNCED'],
    ] as const)('is named, and the policy %s decides', async (onDrift, values, state) => {
      const { harness, vault } = under;
      const worker = await delivered({ A: '1' }, { onDrift });
      vault.age('shop--a');
      let version = '';
      fake.fate = ({ method }) => {
        if (method === 'PUT' && version === '') version = vault.put('shop--a', 'theirs');
        return null;
      };
      harness.cluster.write('shop', { A: '2' });
      await harness.settled();
      expect(vault.versions('shop--a').map(({ value }) => value)).toEqual(values);
      expect(worker.status(1, 'shop', null)?.status.state ?? 'SYNCED').toBe(state);
      expect(harness.output()).toContain(`another program wrote version ${version} of shop--a at the same time`);
    });
  });
});

describe('failures', () => {
  const page = { status: 200, body: '<html>Log in to the network</html>' };
  test.each([
    [
      'a request for fewer calls',
      { ...azureError(429, 'Throttled', secret), headers: { 'retry-after': '7' } },
      'requests fewer calls',
    ],
    ['a fault of Azure', azureError(503, 'ServiceUnavailable', secret), 'Azure has a fault'],
    ['a page of a proxy', page, 'the response is not from Azure'],
    ['a lost connection', 'reset', 'ECONNRESET'],
  ] as const)('%s is followed by another attempt, and deletes nothing', async (_why, response, problem) => {
    const { harness, vault } = under;
    await delivered({ A: '1', B: '1' });
    let left = 3;
    fake.fate = () => (left-- > 0 ? response : null);
    harness.cluster.write('shop', { A: '2', B: '1' });
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--a': '2', 'shop--b': '1' });
    expect(harness.output()).toContain(problem);
    expect(harness.output()).not.toContain(secret);
  });

  test.each([
    ['ForbiddenByRbac', 'the identity has no permission'],
    ['ForbiddenByFirewall', 'the firewall of the vault'],
    ['ForbiddenByConnection', 'accepts only private endpoints'],
  ])('%s becomes a dead letter with its solution', async (innerCode, problem) => {
    fake.fate = () => azureError(403, 'Forbidden', secret, innerCode);
    const worker = await delivered({ A: '1' });
    expect(under.harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
    expect(worker.status(1, 'shop', null)?.status.reason).toContain(problem);
  });

  test('a page of the list that is missing deletes nothing', async () => {
    const { harness, vault } = under;
    const many = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`K${i}`, '1']));
    await delivered(many);
    harness.kill();
    fake.fate = ({ query }) => (query.has('$skiptoken') ? azureError(500, 'InternalServerError', '') : null);
    const worker = await harness.startLeader();
    harness.cluster.remove('shop');
    await harness.settled();
    expect(Object.keys(vault.values())).toHaveLength(30);
    expect(worker.status(1, 'shop', null)?.status.state).toBe('TARGET_ERROR');
  });
});

test('a scan reads the values of changed secrets only, and no values of other programs', async () => {
  const { harness, vault } = under;
  vault.put('shop--theirs', 'theirs');
  await delivered({ A: '1', B: '1' });
  for (const name of ['shop--a', 'shop--b', 'shop--theirs']) vault.age(name);
  await harness.advance(scanMs);
  fake.calls.length = 0;
  await harness.advance(scanMs);
  expect(new Set(fake.calls.map(({ path }) => path))).toEqual(new Set(['/secrets']));
  vault.put('shop--a', 'changed');
  await harness.advance(scanMs);
  expect(vault.values()).toEqual({ 'shop--a': '1', 'shop--b': '1', 'shop--theirs': 'theirs' });
  const read = fake.calls.filter(({ method }) => method === 'GET').map(({ path }) => path);
  expect(read.filter((path) => path === '/secrets/shop--b/' || path === '/secrets/shop--theirs/')).toEqual([]);
});

test('two mirrors write to two vaults with their own names', async () => {
  const other = vaultHarness(fake);
  try {
    await delivered({ A: '1' });
    other.harness.define(other.definitionOf({ prefix: 'Env.Cli', name_template: '{variable}' }));
    await other.harness.startLeader();
    other.harness.cluster.write('shop', { A_B: '2' });
    await other.harness.settled();
    expect([under.vault.values(), other.vault.values()]).toEqual([{ 'shop--a': '1' }, { 'env-cli-a-b': '2' }]);
  } finally {
    await other.harness.close();
  }
});

test('a delivery of an unchanged environment reads each of its secrets once', async () => {
  await delivered({ A: '1' });
  fake.calls.length = 0;
  under.harness.cluster.write('shop', { A: '1' });
  await under.harness.settled();
  expect(methods('/secrets/shop--a/')).toEqual(['GET']);
  expect(fake.calls).toHaveLength(1);
});

test('after Azure revoked a token, the next attempt uses a new one', async () => {
  await delivered({ A: '1' });
  fake.entra.revoke();
  under.harness.cluster.write('shop', { A: '2' });
  await under.harness.settled();
  expect(under.vault.values()).toEqual({ 'shop--a': '2' });
  expect(under.harness.output()).toContain('does not accept the token');
});

test('a tenant that is not the tenant of the vault is reported with a solution', async () => {
  const { harness, definitionOf } = under;
  harness.define(definitionOf({ tenant_id: '99999999-2222-3333-4444-555555555555' }));
  await harness.startLeader();
  harness.cluster.write('shop', { A: '1' });
  await harness.until(() => harness.events.length > 0);
  expect(harness.output()).toContain('the vault belongs to another tenant');
});

test('a wrong client secret is reported with the code of Microsoft Entra, and a correct one needs no restart', async () => {
  const right = fake.entra.clientSecret;
  fake.entra.clientSecret = 'another one';
  const { harness, definitionOf, vault } = vaultHarness(fake, settingsOf({ env: { ...fake.env, FAKE_CLIENT_SECRET: right } }));
  try {
    harness.define(definitionOf());
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1' });
    await harness.until(() => harness.events.length > 0);
    expect(harness.output()).toContain('(invalid_client AADSTS7000215)');
    expect(harness.output()).not.toContain(right);
    fake.entra.clientSecret = right;
    await harness.settled();
    expect(vault.values()).toEqual({ 'shop--a': '1' });
  } finally {
    fake.entra.clientSecret = right;
    await harness.close();
  }
});
