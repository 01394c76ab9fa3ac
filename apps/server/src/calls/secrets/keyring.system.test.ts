import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { cipherNames, masterKeyFile } from '@env-cli/encryption';
import { type CommandBody, readKeyring } from '@env-cli/environments';
import { readLive, type ReadTables, tableNames } from '@env-cli/keyspace';
import { until } from '@env-cli/support/testing';
import { Cluster, Environments, VariableType, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { MemberUnavailable } from '../../member/member.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { CallFailed, TestServer, TestClient } from '../../testing/test-server.ts';
import { Keyring, type KeyringOptions } from './keyring.ts';
import { proposeKeyringCommand } from './keyring-proposals.ts';
import { Resealer } from './resealer.ts';
import { lockedSecrets } from './secrets.ts';

const secret = 'sk_live_4242_very_secret';
const log = { info: () => undefined, warn: () => undefined, error: () => undefined };

let folder: string;
let keyFile: string;
let member: FakeMember;
let ends: (() => void | Promise<void>)[];

beforeEach(() => {
  folder = useFolder();
  keyFile = join(folder, 'master.key');
  addMasterKey();
  member = FakeMember.alone();
  ends = [];
});
afterEach(async () => {
  for (const end of ends.toReversed()) await end();
});

function addMasterKey(path = keyFile): void {
  appendFileSync(path, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
}

async function opened(at: FakeMember = member, options: Partial<KeyringOptions> = {}): Promise<Keyring> {
  const keyring = await Keyring.open(at, {
    masterKeys: masterKeyFile(keyFile),
    activationDelayMs: 0,
    refreshIntervalMs: 5,
    dataKeyAgeMaxMs: Number.MAX_SAFE_INTEGER,
    log,
    ...options,
  });
  ends.push(() => keyring.stop());
  return keyring;
}

async function clientOf(keyring: Keyring, at: FakeMember = member): Promise<TestClient> {
  const serving = await TestServer.of(at, { secrets: keyring, keyring });
  const client = new TestClient(serving.address);
  ends.push(
    () => serving.close(),
    () => client.close(),
  );
  return client;
}

type Given = string | { readonly value: string; readonly type: VariableType };

function set(client: TestClient, variables: Readonly<Record<string, Given>>, more: object = {}) {
  const given = Object.entries(variables).map(([name, value]) => ({
    name,
    secret: true,
    ...(typeof value === 'string' ? { value } : value),
  }));
  return client.call(Environments, 'write', {
    operations: [{ environment: 'a', action: { case: 'set', value: { createIfAbsent: true, variables: given } } }],
    ...more,
  });
}

async function full(client: TestClient): Promise<Record<string, string | undefined>> {
  const { environment } = await client.call(Environments, 'get', { name: 'a', options: { view: View.FULL } });
  return Object.fromEntries(environment!.variables.map(({ name, value }) => [name, value]));
}

async function reasonOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'succeeded',
    (error: unknown) => (error as CallFailed).reason,
  );
}

/** Whether the log or the tables contain the bytes of a string. */
function isIn(text: string): boolean {
  const rows = tableNames.flatMap((table) => member.tables.range(table, { limit: 10_000 }).map(({ value }) => value));
  return [...rows, ...member.logEntries].some((bytes) => Buffer.from(bytes).includes(text));
}

describe('secrets', () => {
  test('a secret is encrypted in the log and the state, and can be read in plain text', async () => {
    const client = await clientOf(await opened());
    await set(client, { KEY: secret });
    expect(await full(client)).toEqual({ KEY: secret });
    expect(isIn(secret)).toBe(false);
    await client.call(Environments, 'write', {
      operations: [
        { environment: 'a', action: { case: 'set', value: { variables: [{ name: 'PLAIN', value: secret, secret: false }] } } },
      ],
    });
    expect(isIn(secret)).toBe(true);
  });

  test('setting a secret to its present value changes nothing, even under another data key', async () => {
    const keyring = await opened();
    const client = await clientOf(keyring);
    await set(client, { KEY: secret });
    await keyring.rotateDataKey();
    expect(await set(client, { KEY: secret })).toMatchObject({ changed: false, revision: 1n });
    expect(await set(client, { KEY: `${secret}!` })).toMatchObject({ changed: true });
  });

  test('a secret is checked against its type before encryption, even if the write does not repeat the type', async () => {
    const client = await clientOf(await opened());
    expect(await reasonOf(set(client, { N: { value: 'x', type: VariableType.NUMBER } }))).toBe('INVALID_FIELD');
    await set(client, { N: { value: '1', type: VariableType.NUMBER } });
    expect(await reasonOf(set(client, { N: 'x' }))).toBe('INVALID_FIELD');
    await set(client, { N: '2' });
    expect(await full(client)).toEqual({ N: '2' });
  });

  test('a secret can be read at earlier revisions, in the history, in diffs and in watches', async () => {
    const client = await clientOf(await opened());
    await set(client, { KEY: 'one' });
    await set(client, { KEY: 'two' });
    const options = { view: View.FULL };
    const past = await client.call(Environments, 'get', { name: 'a', options: { ...options, revision: 1n } });
    expect(past.environment?.variables[0]?.value).toBe('one');
    const { changes } = await client.call(Environments, 'history', { name: 'a', options });
    expect(changes[0]?.variables[0]).toMatchObject({ before: { value: 'one' }, after: { value: 'two' } });
    const { variables } = await client.call(Environments, 'diff', { name: 'a', revision: 1n, otherRevision: 2n, options });
    expect(variables[0]).toMatchObject({ before: { value: 'one' }, after: { value: 'two' } });
    const watch = client.stream(Environments, 'watch');
    watch.send({
      watchId: 1n,
      action: { case: 'start', value: { scope: { case: 'name', value: 'a' }, startRevision: 1n, view: View.FULL } },
    });
    const message = await watch.find(({ event }) => event.case === 'changes');
    expect(JSON.stringify(message, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value))).toContain(
      '"two"',
    );
    watch.cancel();
  });
});

/** Sets variables without declaring whether they are secret. */
const undeclared = (client: TestClient, environment: string, count: number) =>
  client.call(Environments, 'write', {
    operations: [
      {
        environment,
        action: {
          case: 'set',
          value: {
            createIfAbsent: true,
            variables: Array.from({ length: count }, (_, at) => ({ name: `V${at}`, value: secret, noGuess: true })),
          },
        },
      },
    ],
  });

describe('values that are not declared as not secret', () => {
  test('an undeclared value is encrypted, readable for everyone, and encrypted again under a new data key', async () => {
    const keyring = await opened();
    const client = await clientOf(keyring);
    await undeclared(client, 'a', 2);
    expect(isIn(secret)).toBe(false);
    const resealer = new Resealer(member, keyring, { log, intervalMs: 1 });
    ends.push(() => resealer.stop());
    await keyring.rotateDataKey();
    while (keyring.resealedId < 2) await new Promise((resolve) => setImmediate(resolve));
    const { environment } = await client.call(Environments, 'get', { name: 'a' });
    expect(environment?.variables).toMatchObject([
      { value: secret, secret: false },
      { value: secret, secret: false },
    ]);
    expect(await undeclared(client, 'a', 2)).toMatchObject({ changed: false });
  });

  test('a page ends after a number of decryptions, and the next page continues', async () => {
    const client = await clientOf(await opened());
    for (const environment of ['a', 'b', 'c']) await undeclared(client, environment, 2_000);
    const first = await client.call(Environments, 'list', {});
    expect(first.environments.map(({ name }) => name)).toEqual(['a', 'b']);
    const second = await client.call(Environments, 'list', { pageToken: first.nextPageToken });
    expect(second.environments.map(({ name }) => name)).toEqual(['c']);
    expect(second.nextPageToken).toBe('');
  });
});

describe('the master key of a member', () => {
  test('a member without a master key refuses secrets and serves everything else', async () => {
    await set(await clientOf(await opened()), { KEY: secret });
    const serving = await TestServer.of(member, { secrets: lockedSecrets });
    const client = new TestClient(serving.address);
    ends.push(
      () => serving.close(),
      () => client.close(),
    );
    const alone = FakeMember.alone();
    const memberWithoutKey = await TestServer.of(alone, { secrets: lockedSecrets });
    const clientWithoutKey = new TestClient(memberWithoutKey.address);
    ends.push(
      () => memberWithoutKey.close(),
      () => clientWithoutKey.close(),
    );
    expect(await reasonOf(set(client, { REFUSED_NAME: 'x' }))).toBe('SECRETS_LOCKED');
    expect(await reasonOf(set(clientWithoutKey, { REFUSED_NAME: 'x' }))).toBe('SECRETS_LOCKED');
    expect(await reasonOf(full(client))).toBe('SECRETS_LOCKED');
    const { environment } = await client.call(Environments, 'get', { name: 'a' });
    expect(environment?.variables).toMatchObject([{ name: 'KEY', secret: true }]);
    expect(
      await reasonOf(clientWithoutKey.call(Environments, 'write', { operations: [setOperation('a', { PLAIN: 'x' })] })),
    ).toBe('succeeded');
    expect(alone.logEntries.some((entry) => Buffer.from(entry).includes('REFUSED_NAME'))).toBe(false);
  });

  test('a member with a wrong master key does not start', async () => {
    await opened();
    const other = join(folder, 'other.key');
    addMasterKey(other);
    const opening = Keyring.open(member, { masterKeys: masterKeyFile(other), log });
    await expect(opening).rejects.toThrow(/is the wrong master key for this cluster.*Copy the master key/);
  });

  test('a new member decrypts existing secrets and receives new keys', async () => {
    const keyring = await opened();
    const client = await clientOf(keyring);
    await set(client, { KEY: 'one' });
    const follower = member.follower(2);
    const atFollower = await clientOf(await opened(follower), follower);
    expect(await full(atFollower)).toEqual({ KEY: 'one' });
    await keyring.rotateDataKey();
    await set(client, { KEY: 'two' });
    follower.catchUp();
    // A read can arrive before the member has unwrapped the key. It then returns this error.
    let outcome = 'DATA_KEY_AWAY';
    while (outcome === 'DATA_KEY_AWAY')
      outcome = await full(atFollower).then(
        ({ KEY }) => KEY!,
        (error: CallFailed) => error.reason,
      );
    expect(outcome).toBe('two');
  });

  test('a member that cannot reserve encryptions refuses secrets and proposes nothing', async () => {
    const client = await clientOf(await opened(member, { sealsAtOnce: 4 }));
    await set(client, { A: '1', B: '2', C: '3' });
    member.leaderless = true;
    expect(await reasonOf(set(client, { A: '4', B: '5', C: '6', D: '7' }))).toBe('NO_LEADER');
  });
});

test('an encrypted value that was moved or changed is reported and never returned', async () => {
  const client = await clientOf(await opened());
  await set(client, { KEY: secret, OTHER: 'another secret of 24 byt' });
  member.tamper = (proposal) => {
    const [operation] = proposal.body.kind === 'write' ? proposal.body.operations : [];
    if (proposal.body.kind !== 'write' || operation?.kind !== 'set') return proposal;
    const [first, second] = operation.variables;
    // An attacker moves the encrypted value of one variable to another.
    const operations = [{ ...operation, variables: [{ ...first!, value: second!.value }, second!] }];
    return { ...proposal, body: { ...proposal.body, operations } };
  };
  await set(client, { KEY: 'x1', OTHER: 'x2' });
  expect(await reasonOf(full(client))).toBe('SECRET_BROKEN');
  const masked = await client.call(Environments, 'get', { name: 'a' });
  expect(masked.environment?.variables).toHaveLength(2);
});

describe('data keys', () => {
  test('a secret from a member that changes to the new data key after the scan is encrypted again', async () => {
    const leader = await opened();
    const late = await clientOf(await opened(member, { activationDelayMs: Number.MAX_SAFE_INTEGER }));
    const resealer = new Resealer(member, leader, { log, intervalMs: 1 });
    ends.push(() => resealer.stop());
    const hasFinished = (): boolean => readKeyring(member.tables)!.resealedId === 2;
    await leader.rotateDataKey();
    await until(hasFinished);
    await set(late, { KEY: secret });
    await until(hasFinished);
    expect(member.tables.range('environments', { limit: 10 }).flatMap(({ value }) => keyIdsIn(value))).toEqual([2]);
    expect(resealer.resealed).toBe(1);
  });

  test('a new data key is used for new secrets, and existing secrets are encrypted again in the background', async () => {
    const keyring = await opened();
    const client = await clientOf(keyring);
    const many = Object.fromEntries(Array.from({ length: 250 }, (_, i) => [`K${String(i).padStart(3, '0')}`, `secret ${i}`]));
    await set(client, many);
    expect(keyring.figures()).toMatchObject({
      secrets_seals_total: 250,
      secrets_seals_in_hand: 2 ** 20 - 250,
      secrets_seals_left: 2 ** 32 - 2 ** 20,
      secrets_data_keys: 1,
      secrets_newest_data_key: 1,
    });
    await keyring.rotateDataKey();
    const resealer = new Resealer(member, keyring, { log, intervalMs: 1 });
    ends.push(() => resealer.stop());
    await until(() => keyring.resealedId >= 2);
    const { environment } = await client.call(Environments, 'get', { name: 'a' });
    const ids = await here((tables) => tables.range('environments', { limit: 10 }).flatMap(({ value }) => keyIdsIn(value)));
    expect([ids.length, ...new Set(ids)]).toEqual([250, 2]);
    expect(environment?.modifyRevision).toBe(1n);
    expect(await full(client)).toEqual(many);
    expect(resealer.resealed).toBe(250);
    expect(keyring.figures()).toMatchObject({
      secrets_seals_total: 500,
      secrets_data_keys: 2,
      secrets_newest_data_key: 2,
      secrets_sealing_data_key: 2,
      secrets_resealed_data_key: 2,
    });
  });

  test('a data key that is too old is replaced automatically', async () => {
    const keyring = await opened(member, { dataKeyAgeMaxMs: 1 });
    await until(() => keyring.newestId >= 2);
    expect(keyring.status().dataKeys.length).toBeGreaterThan(1);
  });

  test('a new data key is used only after the other members had time to unwrap it', async () => {
    const keyring = await opened(member, { activationDelayMs: 600_000 });
    expect(await keyring.rotateDataKey()).toBe(2);
    expect(keyring.sealingId).toBe(1);
  });

  test('an exhausted data key is replaced at once', async () => {
    const keyring = await opened(member, { activationDelayMs: 600_000 });
    await propose({ kind: 'take-seals', id: 1, count: 2 ** 20 });
    for (let taken = await sealsTaken(); taken < 2 ** 32; taken = await sealsTaken())
      await propose({ kind: 'take-seals', id: 1, count: Math.min(2 ** 20, 2 ** 32 - taken) });
    const client = await clientOf(await opened(member, { activationDelayMs: 600_000 }));
    await set(client, { KEY: secret });
    expect((await client.call(Cluster, 'keys', {})).sealingDataKeyId).toBe(2n);
    await keyring.refresh();
    expect(await full(client)).toEqual({ KEY: secret });
  });
});

describe('rotation of the master key', () => {
  test('the master key is replaced while the cluster runs, and the old one is not needed afterwards', async () => {
    const keyring = await opened();
    const client = await clientOf(keyring);
    await set(client, { KEY: secret });
    expect(await reasonOf(client.call(Cluster, 'rotateMasterKey', {}))).toBe('MASTER_KEY_SAME');
    addMasterKey();
    const { masterKey } = await client.call(Cluster, 'rotateMasterKey', {});
    const { masterKey: inUse, masterKeysHere } = await client.call(Cluster, 'keys', {});
    expect(inUse).toBe(masterKey);
    expect(masterKeysHere.at(-1)).toBe(masterKey);
    await set(client, { KEY2: secret });
    const lines = readFileSync(keyFile, 'utf8').trim().split('\n');
    writeFileSync(keyFile, `${lines.at(-1)}\n`);
    const follower = member.follower(2);
    expect(await full(await clientOf(await opened(follower), follower))).toEqual({ KEY: secret, KEY2: secret });
    writeFileSync(keyFile, `${lines[0]}\n`);
    await expect(opened(member.follower(3))).rejects.toThrow(/is the wrong master key/);
  });

  test('a member whose state is older than the rotation asks a quorum before it reports a wrong master key', async () => {
    const keyring = await opened();
    const client = await clientOf(keyring);
    await set(client, { KEY: secret });
    const lagging = member.follower(2);
    addMasterKey();
    await client.call(Cluster, 'rotateMasterKey', {});
    writeFileSync(keyFile, `${readFileSync(keyFile, 'utf8').trim().split('\n').at(-1)}\n`);
    // The state contains the keys under the old master key, and the member has only the new one.
    const opening = opened(lagging);
    setImmediate(() => lagging.catchUp());
    expect(await full(await clientOf(await opening, lagging))).toEqual({ KEY: secret });
  });

  test('the master key is not replaced by a key that other members do not have', async () => {
    const keyring = await opened();
    const follower = member.follower(2);
    const atFollower = await clientOf(await opened(follower), follower);
    addMasterKey();
    expect(await reasonOf(atFollower.call(Cluster, 'rotateMasterKey', {}))).toBe('MASTER_KEY_MISSING');
    expect(keyring.status().version).toBe(1);
    // The leader in this test has no address. `force` skips the check of its master key.
    const rotated = atFollower.call(Cluster, 'rotateMasterKey', { force: true });
    await until(() => {
      follower.catchUp();
      return keyring.status().version >= 2;
    });
    follower.catchUp();
    expect((await rotated).masterKey).toMatch(/^[0-9a-f]{16}$/);
  });
});

function here<T>(work: (tables: ReadTables) => T): Promise<T> {
  return member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline: Number.MAX_VALUE }, work);
}

function propose(body: CommandBody) {
  return proposeKeyringCommand(member, body);
}

describe('ciphers', () => {
  const [aes, chacha] = cipherNames;

  test.each([
    ['auto', chacha],
    [aes, aes],
  ] as const)('with the option %s, data keys use %s', async (cipher, expected) => {
    const keyring = await opened(member, { cipher });
    await keyring.rotateDataKey();
    expect([keyring.cipherOf(1), keyring.cipherOf(2)]).toEqual([expected, expected]);
  });

  test('a cluster keeps its cipher until the option changes, and reads all values after a new master key', async () => {
    for (const [at, cipher] of ([aes, 'auto', chacha, 'auto', aes] as const).entries()) {
      const keyring = await opened(member, { cipher });
      if (at > 0) await keyring.rotateDataKey();
      await set(await clientOf(keyring), { [`KEY${at}`]: secret });
    }
    addMasterKey();
    await (await clientOf(await opened())).call(Cluster, 'rotateMasterKey', {});
    const client = await clientOf(await opened());
    const { dataKeys } = await client.call(Cluster, 'keys', {});
    expect(dataKeys.map(({ cipher }) => cipher)).toEqual([aes, aes, chacha, chacha, aes]);
    expect(Object.values(await full(client))).toEqual(dataKeys.map(() => secret));
    expect(isIn(secret)).toBe(false);
  });
});

async function sealsTaken(): Promise<number> {
  return (await here(readKeyring))!.dataKeys[0]!.sealsTaken;
}

/** The key ids of all encrypted values in the row of an environment. */
function keyIdsIn(row: Uint8Array): number[] {
  const ids: number[] = [];
  for (const cursor = readLive('default', 'a', row)!.variables(); cursor.next();) {
    const { value } = cursor;
    if (value.kind === 'sealed') ids.push(value.keyId);
  }
  return ids;
}

test('a check that is due during the start of the keyring logs no error', async () => {
  await opened();
  const errors: unknown[] = [];
  const onStateReplaced = member.onStateReplaced.bind(member);
  member.onStateReplaced = (listener) => {
    listener();
    return onStateReplaced(listener);
  };
  await opened(member, { log: { ...log, error: (fields: unknown) => void errors.push(fields) } });
  expect(errors).toEqual([]);
});

test('a member starts although a read of its keys misses the deadline, as during the replay of a long log', async () => {
  const read = member.read.bind(member);
  member.read = () => {
    member.read = read;
    return Promise.reject(new MemberUnavailable('deadline-exceeded', 'the deadline passed before the read was executed.'));
  };
  expect((await opened()).sealingId).toBe(1);
});
