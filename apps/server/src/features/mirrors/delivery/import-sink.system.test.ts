import assert from 'node:assert/strict';

import { encodeUtf8 } from '@env-cli/support';
import { Environments, Protections, Mirrors, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { lockedSecrets, plainSecrets, type Secrets } from '../../../calls/secrets/secrets.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { childOperations, grantOperation, templateOperation } from '../../../testing/link-operations.ts';
import { setOperation } from '../../../testing/operations.ts';
import { TestServer, TestClient } from '../../../testing/test-server.ts';
import { MemberImportSink } from './import-sink.ts';

let member: FakeMember;
let serving: TestServer;
let client: TestClient;

beforeEach(async () => {
  member = FakeMember.alone();
  serving = await TestServer.of(member);
  client = new TestClient(serving.address);
  const target = { provider: { case: 'file', value: { directory: '/tmp/a' } } } as const;
  await client.call(Mirrors, 'create', { mirror: { name: 'files', scope: '/', target } });
  await client.call(Environments, 'write', { operations: [setOperation('shop', { PLAIN: 'p', OTHER: 'o' })] });
  const secret = { name: 'SECRET', value: 's', secret: true };
  await client.call(Environments, 'write', {
    operations: [{ environment: 'shop', action: { case: 'set', value: { variables: [secret] } } }],
  });
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

function imported(modifyRevision: number, values: Readonly<Record<string, string>>, secrets: Secrets = plainSecrets) {
  const variables = Object.entries(values).map(([name, value]) => ({ name, value: encodeUtf8(value) }));
  return new MemberImportSink(member, secrets).import({ mirror: 1, environment: 'shop', modifyRevision, variables });
}

async function stored(): Promise<string[]> {
  const { environment } = await client.call(Environments, 'get', { name: 'shop', options: { view: View.FULL } });
  return (environment?.variables ?? []).map(({ name, value, secret }) => `${name}=${value}${secret ? ' (secret)' : ''}`);
}

describe('an import of changes at a target', () => {
  test('an import creates one write with its origin, keeps secrets secret, and makes new variables secret', async () => {
    expect(await imported(2, { PLAIN: 'p2', SECRET: 's2', NEW: 'n' })).toEqual({ kind: 'written' });
    expect(await stored()).toEqual(['NEW=n (secret)', 'OTHER=o', 'PLAIN=p2', 'SECRET=s2 (secret)']);
    const { changes } = await client.call(Environments, 'history', { name: 'shop' });
    expect(changes[0]).toMatchObject({ principal: 'mirror worker', reason: 'imported from the target of mirror files' });
  });

  test('an import encrypts every value before the proposal, because another client can mark the variable as secret', async () => {
    const sealed: string[] = [];
    const seal: Secrets['seal'] = ({ namespace, environment, variable }, bytes) => {
      sealed.push(`${namespace}/${environment}/${variable}`);
      return plainSecrets.seal({ namespace, environment, variable }, bytes);
    };
    expect(await imported(2, { PLAIN: 'p2', SECRET: 's2', NEW: 'n' }, { ...plainSecrets, seal })).toEqual({ kind: 'written' });
    expect(sealed.toSorted()).toEqual(['default/shop/NEW', 'default/shop/PLAIN', 'default/shop/SECRET']);
  });

  test('a member without encryption keys refuses an import', async () => {
    expect(await imported(2, { SECRET: 's2' }, lockedSecrets)).toMatchObject({ kind: 'refused' });
    expect(await stored()).toContain('SECRET=s (secret)');
  });

  test('an import without differences creates no write', async () => {
    expect(await imported(2, { PLAIN: 'p', SECRET: 's' })).toEqual({ kind: 'unchanged' });
  });

  test('an import fails if the environment changed after the comparison', async () => {
    expect(await imported(1, { PLAIN: 'p2' })).toEqual({ kind: 'conflict' });
    expect(await stored()).toContain('PLAIN=p');
  });

  test.each([
    ['SECRET', ''],
    ['SECRET', 'op://shop/a/b'],
    ['PLAIN', '[SENSITIVE]'],
  ])('an import in which %s has become %j writes nothing', async (name, value) => {
    expect(await imported(2, { OTHER: 'o2', [name]: value })).toEqual({
      kind: 'refused',
      reason: expect.stringContaining(`a placeholder would replace ${name}. To restore the target`),
    });
    expect(await stored()).toEqual(['OTHER=o', 'PLAIN=p', 'SECRET=s (secret)']);
  });

  test('an import accepts empty values that replace no secret', async () => {
    expect(await imported(2, { PLAIN: '', NEW: '' })).toEqual({ kind: 'written' });
    expect(await imported(3, { OTHER: 'o2', NEW: '' })).toEqual({ kind: 'written' });
    expect(await stored()).toEqual(['NEW= (secret)', 'OTHER=o2', 'PLAIN=', 'SECRET=s (secret)']);
  });

  test('an import of an invalid name is refused with the reason', async () => {
    expect(await imported(2, { 'no name': 'x' })).toMatchObject({ kind: 'refused', reason: expect.stringContaining('name') });
  });
});

test('an import reports a changed derived variable and writes nothing, and skips an equal one', async () => {
  const base = [setOperation('base', { HOST: 'h' }), grantOperation('base', 'shop')];
  const operations = [...base, ...childOperations('shop', 'base'), templateOperation('shop', 'URL', '${SECRET}@${HOST}')];
  await client.call(Environments, 'write', { operations });
  for (const name of ['HOST', 'URL'])
    expect(await imported(3, { PLAIN: 'p2', [name]: '@' })).toEqual({
      kind: 'refused',
      reason: expect.stringContaining(`${name} in shop is inherited or a template`),
    });
  expect(await imported(3, { HOST: 'h', URL: 's@h', SECRET: 's2' })).toEqual({ kind: 'written' });
  expect(await stored()).toContain('URL=s2@h (secret)');
});

test('an import into a protected environment is refused with the cause', async () => {
  await client.call(Protections, 'put', { protections: [{ scope: 'shop', selfApproval: true }] });
  expect(await imported(2, { PLAIN: 'p2' })).toEqual({ kind: 'refused', reason: expect.stringContaining('shop is protected') });
  expect(await stored()).toContain('PLAIN=p');
});
