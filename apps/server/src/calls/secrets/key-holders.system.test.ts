import { generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { masterKeyFile, type MasterKeySource, noLocalMasterKeys } from '@env-cli/encryption';
import { readKeyHolders, readKeyring } from '@env-cli/environments';
import { TargetError } from '@env-cli/outbox';
import type { KeyService } from '@env-cli/provider-common';
import { hexOf } from '@env-cli/support';
import { Cluster, Environments, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { type CallFailed, TestClient, TestServer } from '../../testing/test-server.ts';
import { KeyHolderChecks } from './key-holder-checks.ts';
import { KeyHolders } from './key-holders.ts';
import { Keyring } from './keyring.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
const nameOf = (id: string): string => `aws:arn:aws:kms:eu-west-1:111122223333:key/${id}`;
const first = nameOf('1');
const second = nameOf('2');

/** A key service in memory. Each test decides whether it responds. */
class FakeKeyService implements KeyService {
  isAway = false;
  calls = 0;
  readonly #keys = new Map<string, Uint8Array>();

  wrap(masterKey: Uint8Array, clusterId: string): Promise<Uint8Array> {
    const wrapped = randomBytes(40);
    this.#keys.set(`${clusterId} ${hexOf(wrapped)}`, new Uint8Array(masterKey));
    return this.#respond(wrapped);
  }

  unwrap(wrapped: Uint8Array, clusterId: string): Promise<Uint8Array | null> {
    return this.#respond(this.#keys.get(`${clusterId} ${hexOf(wrapped)}`)?.slice() ?? null);
  }

  close(): void {}

  #respond<T>(result: T): Promise<T> {
    this.calls++;
    return this.isAway ? Promise.reject(new TargetError('unavailable', 'is away')) : Promise.resolve(result);
  }
}

let folder: string;
let member: FakeMember;
let services: Record<string, FakeKeyService>;
let ends: (() => void | Promise<void>)[];

beforeEach(() => {
  folder = useFolder();
  member = FakeMember.alone();
  services = { [first]: new FakeKeyService(), [second]: new FakeKeyService() };
  ends = [];
});
afterEach(async () => {
  for (const end of ends.toReversed()) await end();
});

function keyFile(): MasterKeySource {
  const path = join(folder, 'master.key');
  writeFileSync(path, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  return masterKeyFile(path);
}

interface Given {
  readonly names?: readonly string[];
  readonly masterKeys?: MasterKeySource;
  readonly recoveryKey?: KeyObject;
  readonly onWaiting?: (problem: string) => void;
}

function keyHoldersOf(names: readonly string[], recoveryKey: KeyObject | null): KeyHolders {
  return new KeyHolders({
    names,
    openService: (name) => Promise.resolve(services[name]!),
    recoveryKey,
    clusterId: hexOf(member.identity.clusterId),
    retryMs: { min: 1, max: 2 },
  });
}

async function opened({ names = [first], masterKeys = noLocalMasterKeys, ...given }: Given = {}): Promise<Keyring> {
  const keyHolders = keyHoldersOf(names, given.recoveryKey ?? null);
  const onWaiting = given.onWaiting ?? (() => undefined);
  const keyring = await Keyring.open(member, {
    masterKeys,
    keyHolders,
    activationDelayMs: 0,
    refreshIntervalMs: 5,
    // The clock of the fake member is years behind, so that every data key would be too old.
    dataKeyAgeMaxMs: Number.MAX_SAFE_INTEGER,
    log,
    onWaiting,
  });
  ends.push(() => keyring.stop());
  return keyring;
}

async function clientOf(keyring: Keyring): Promise<TestClient> {
  const serving = await TestServer.of(member, { secrets: keyring, keyring });
  const client = new TestClient(serving.address);
  ends.push(
    () => serving.close(),
    () => client.close(),
  );
  return client;
}

async function writeSecret(client: TestClient): Promise<void> {
  const variables = [{ name: 'KEY', value: 'a secret', secret: true }];
  await client.call(Environments, 'write', {
    operations: [{ environment: 'a', action: { case: 'set', value: { createIfAbsent: true, variables } } }],
  });
}

async function readSecret(client: TestClient): Promise<string | undefined> {
  const { environment } = await client.call(Environments, 'get', { name: 'a', options: { view: View.FULL } });
  return environment?.variables[0]?.value;
}

async function reasonOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'succeeded',
    (error: unknown) => (error as CallFailed).reason,
  );
}

const holders = (): string[] => readKeyHolders(member.tables).map(({ name }) => name);

function newRecoveryKey(): { readonly privateKey: KeyObject; readonly recoveryPublicKey: Uint8Array<ArrayBuffer> } {
  const { privateKey } = generateKeyPairSync('x25519');
  const { x } = privateKey.export({ format: 'jwk' });
  return { privateKey, recoveryPublicKey: new Uint8Array(Buffer.from(x!, 'base64url')) };
}

describe('a master key in key services', () => {
  test('a new cluster creates its master key in all key services, and each start needs one of them', async () => {
    const client = await clientOf(await opened({ names: [first, second] }));
    await writeSecret(client);
    expect(holders()).toEqual([first, second]);
    services[first]!.isAway = true;
    expect(await readSecret(await clientOf(await opened({ names: [first, second] })))).toBe('a secret');
  });

  test('a member waits while no key service responds, and continues with the next response', async () => {
    await writeSecret(await clientOf(await opened()));
    services[first]!.isAway = true;
    const problems: string[] = [];
    const keyring = await opened({
      onWaiting: (problem) => {
        problems.push(problem);
        if (problems.length === 3) services[first]!.isAway = false;
      },
    });
    expect(problems).toHaveLength(3);
    expect(problems[0]).toMatch(/master key [0-9a-f]{16} is not available: aws:arn.*is away/);
    expect(await readSecret(await clientOf(keyring))).toBe('a secret');
  });

  test('a member that receives another master key does not start', async () => {
    await opened();
    services[first]!.unwrap = () => Promise.resolve(new Uint8Array(randomBytes(32)));
    await expect(opened()).rejects.toThrow(/received another key/);
  });

  test('a running member needs no key service for new data keys', async () => {
    const keyring = await opened();
    const { calls } = services[first]!;
    services[first]!.isAway = true;
    expect(await keyring.rotateDataKey()).toBe(2);
    expect(services[first]!.calls).toBe(calls);
  });

  test('a member waits until the cluster moves its master key from a file to a key service', async () => {
    const masterKeys = keyFile();
    const client = await clientOf(await opened({ masterKeys, names: [] }));
    await writeSecret(client);
    const moving = await clientOf(await opened({ masterKeys }));
    const waiting = Promise.withResolvers<void>();
    const opening = opened({ onWaiting: () => waiting.resolve() });
    await waiting.promise;
    await moving.call(Cluster, 'rotateMasterKey', { to: [first] });
    const keyring = await opening;
    expect(holders()).toEqual([first]);
    expect(await readSecret(await clientOf(keyring))).toBe('a secret');
  });

  test('the master key moves back to a file, and a key service is not needed afterwards', async () => {
    const masterKeys = keyFile();
    await writeSecret(await clientOf(await opened()));
    const client = await clientOf(await opened({ masterKeys }));
    await client.call(Cluster, 'rotateMasterKey', { to: ['file'] });
    expect(holders()).toEqual([]);
    services[first]!.isAway = true;
    expect(await readSecret(await clientOf(await opened({ masterKeys, names: [] })))).toBe('a secret');
  });
});

test('a metric and the log show a key service that no longer returns the master key', async () => {
  await opened({ names: [first, second] });
  const keyHolders = keyHoldersOf([first, second], null);
  const logged: unknown[] = [];
  const add = (fields: unknown): void => void logged.push(fields);
  services[second]!.isAway = true;
  const delaysMs = { first: 1, next: 60_000, afterFailure: 1 };
  const checks = new KeyHolderChecks(member, keyHolders, { log: { info: add, error: add }, delaysMs });
  ends.push(() => checks.stop());
  while (logged.length === 0) await new Promise((resolve) => setImmediate(resolve));
  expect(checks.figures()).toEqual({ [`key_holder_up{holder="${first}"}`]: 1, [`key_holder_up{holder="${second}"}`]: 0 });
  services[second]!.isAway = false;
  while (logged.length < 2) await new Promise((resolve) => setImmediate(resolve));
  expect(logged).toEqual([{ problem: `${second}: is away` }, { holder: second }]);
  expect(checks.figures()).toMatchObject({ [`key_holder_up{holder="${second}"}`]: 1 });
});

describe('the holders of the master key', () => {
  test('a recovery key opens the secrets without a key service, also after a rotation', async () => {
    const client = await clientOf(await opened());
    await writeSecret(client);
    const { privateKey, recoveryPublicKey } = newRecoveryKey();
    const holder = { name: 'recovery:safe', recoveryPublicKey };
    await client.call(Cluster, 'addKeyHolder', { holder });
    expect(await reasonOf(client.call(Cluster, 'addKeyHolder', { holder }))).toBe('KEY_HOLDER_REFUSED');
    const { masterKey } = await client.call(Cluster, 'rotateMasterKey', {});
    expect((await client.call(Cluster, 'keys', {})).masterKey).toBe(masterKey);
    services[first]!.isAway = true;
    expect(await readSecret(await clientOf(await opened({ names: [], recoveryKey: privateKey })))).toBe('a secret');
  });

  test('a removed holder does not have the new master key', async () => {
    const client = await clientOf(await opened({ names: [first, second] }));
    const before = readKeyring(member.tables)!.masterKey;
    await client.call(Cluster, 'removeKeyHolder', { name: first });
    expect(holders()).toEqual([second]);
    expect(readKeyring(member.tables)!.masterKey).not.toEqual(before);
  });

  test('a key service can encrypt the present master key again', async () => {
    const client = await clientOf(await opened());
    const before = readKeyring(member.tables)!.masterKey;
    const [wrapped] = readKeyHolders(member.tables);
    await client.call(Cluster, 'addKeyHolder', { holder: { name: first } });
    expect(readKeyring(member.tables)!.masterKey).toEqual(before);
    expect(readKeyHolders(member.tables)[0]!.wrapped).not.toEqual(wrapped!.wrapped);
  });

  test('invalid changes of the holders are refused', async () => {
    const client = await clientOf(await opened());
    const { recoveryPublicKey } = newRecoveryKey();
    const add = (name: string, key = new Uint8Array()) =>
      reasonOf(client.call(Cluster, 'addKeyHolder', { holder: { name, recoveryPublicKey: key } }));
    expect(await add('aws:1234')).toBe('INVALID_FIELD');
    expect(await add('recovery:', recoveryPublicKey)).toBe('INVALID_FIELD');
    expect(await add('recovery:safe', new Uint8Array(32))).toBe('KEY_HOLDER_REFUSED');
    // This member cannot use the key service.
    expect(await add(second)).toBe('KEY_HOLDER_REFUSED');
    expect(await reasonOf(client.call(Cluster, 'removeKeyHolder', { name: second }))).toBe('KEY_HOLDER_REFUSED');
    expect(await add('recovery:safe', recoveryPublicKey)).toBe('succeeded');
    expect(await reasonOf(client.call(Cluster, 'removeKeyHolder', { name: first }))).toBe('KEY_HOLDER_REFUSED');
    expect(holders()).toEqual([first, 'recovery:safe']);
  });
});
