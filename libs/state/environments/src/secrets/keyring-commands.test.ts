import { describe, expect, test } from '@jest/globals';
import { metaKeys, type Revision, type VariableValue } from '@env-cli/keyspace';
import { encodeUtf8 } from '@env-cli/support';

import type { CommandBody, ResealBody, ResealedValue } from '../commands/command.ts';
import { diff } from '../reads/environment-diff.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import { readKeyHolders } from './key-holders.ts';
import { readKeyring } from './keyring-commands.ts';
import { dataKeysMax, encodeKeyring, sealsPerDataKeyMax, sealsTakenAtOnceMax } from './keyring-row.ts';
import { hashOf, input, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const fill = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);
const wrapped = (byte: number) => ({ wrapped: fill(60, byte), check: fill(16, byte) });
const createKeyring: CommandBody = { kind: 'found-keyring', masterKey: fill(8, 1), hashKey: wrapped(1), dataKey: wrapped(2) };
const sealedBy = (keyId: number, nonce: number) =>
  ({ kind: 'sealed', keyId, nonce: fill(12, nonce), bytes: fill(21, nonce), plainLengthBytes: 5 }) as const;

function memberWithKeyring(): TestMember {
  const member = TestMember.bootstrapped();
  expect(member.apply(createKeyring).kind).toBe('applied');
  return member;
}

describe('commands for the encryption keys', () => {
  test('the keyring is created once, and later attempts change nothing', () => {
    const member = memberWithKeyring();
    expect(member.apply({ ...createKeyring, masterKey: fill(8, 9) } as CommandBody).kind).toBe('unchanged');
    expect(readKeyring(member.tables)).toMatchObject({ version: 1, masterKey: fill(8, 1), dataKeys: [{ id: 1, sealsTaken: 0 }] });
  });

  test('concurrent requests add only one data key', () => {
    const member = memberWithKeyring();
    expect(member.apply({ kind: 'add-data-key', id: 2, key: wrapped(3) }).kind).toBe('applied');
    expect(member.apply({ kind: 'add-data-key', id: 2, key: wrapped(4) }).kind).toBe('unchanged');
    expect(member.apply({ kind: 'add-data-key', id: 4, key: wrapped(4) }).kind).toBe('unchanged');
    expect(readKeyring(member.tables)?.dataKeys.map(({ id, check }) => [id, check[0]])).toEqual([
      [1, 2],
      [2, 3],
    ]);
  });

  test('members cannot reserve more encryptions than a key allows', () => {
    const member = memberWithKeyring();
    const take = (): string => member.apply({ kind: 'take-seals', id: 1, count: sealsTakenAtOnceMax }).kind;
    for (let taken = 0; taken < sealsPerDataKeyMax; taken += sealsTakenAtOnceMax) expect(take()).toBe('applied');
    expect(take()).toBe('unchanged');
    expect(readKeyring(member.tables)?.dataKeys[0]?.sealsTaken).toBe(2 ** 32);
  });

  test('the keys are wrapped again only if the keyring has not changed', () => {
    const member = memberWithKeyring();
    const rewrap = (version: number): CommandBody => ({
      kind: 'rewrap-keys',
      version,
      masterKey: fill(8, 5),
      hashKey: wrapped(6),
      dataKeys: [wrapped(7)],
    });
    expect(member.apply(rewrap(0)).kind).toBe('unchanged');
    expect(member.apply(rewrap(1)).kind).toBe('applied');
    expect(member.apply(rewrap(1)).kind).toBe('unchanged');
    expect(readKeyring(member.tables)).toMatchObject({
      version: 2,
      masterKey: fill(8, 5),
      dataKeys: [{ id: 1, check: fill(16, 7) }],
    });
  });

  test('from feature level 3 on, a cluster can have more data keys', () => {
    const member = memberWithKeyring();
    member.apply(raiseLevel);
    const keysOf = (count: number): void => {
      const { dataKeys, ...row } = readKeyring(member.tables)!;
      const keys = Array.from({ length: count }, (_, at) => ({ ...dataKeys[0]!, id: at + 1 }));
      member.tables.put('meta', metaKeys.keyring, encodeKeyring({ ...row, dataKeys: keys }));
    };
    keysOf(1000);
    expect(member.apply({ kind: 'add-data-key', id: 1001, key: wrapped(3) })).toMatchObject({ refusal: { max: 1000 } });
    const extend = (): unknown =>
      member.apply({ kind: 'extend-keyring', version: readKeyring(member.tables)!.version, key: wrapped(3) });
    expect(extend()).toMatchObject({ kind: 'applied' });
    keysOf(dataKeysMax);
    expect(extend()).toMatchObject({ refusal: { code: 'too-many-data-keys', max: dataKeysMax } });
  });

  const raiseLevel: CommandBody = { kind: 'raise-level', featureLevel: 3 };
  const hold = (version: number, parts: object = {}): CommandBody => ({
    kind: 'hold-master-key',
    version,
    masterKey: fill(8, 5),
    holders: [{ name: 'recovery:safe', wrapped: fill(124, 8) }],
    hashKey: wrapped(6),
    dataKeys: [wrapped(7)],
    ...parts,
  });

  test('a command stores the holders of a master key together with all keys that it has wrapped', () => {
    const member = memberWithKeyring();
    member.apply(raiseLevel);
    expect(member.apply(hold(0)).kind).toBe('unchanged');
    expect(member.apply(hold(1)).kind).toBe('applied');
    expect(member.apply(hold(1)).kind).toBe('unchanged');
    expect(readKeyring(member.tables)).toMatchObject({ version: 2, masterKey: fill(8, 5), dataKeys: [{ check: fill(16, 7) }] });
    expect(readKeyHolders(member.tables)).toEqual([{ name: 'recovery:safe', wrapped: fill(124, 8) }]);
  });

  test('the first keyring of a cluster can have holders', () => {
    const member = TestMember.bootstrapped();
    member.apply(raiseLevel);
    expect(member.apply(hold(1)).kind).toBe('unchanged');
    expect(member.apply(hold(0, { dataKeys: [wrapped(1), wrapped(2)] })).kind).toBe('unchanged');
    expect(readKeyHolders(member.tables)).toEqual([]);
    expect(member.apply(hold(0)).kind).toBe('applied');
    expect(readKeyring(member.tables)).toMatchObject({ version: 1, dataKeys: [{ id: 1, sealsTaken: 0 }] });
    expect(readKeyHolders(member.tables)).toHaveLength(1);
  });

  test('a master key from a file has no holders', () => {
    const member = memberWithKeyring();
    member.apply(raiseLevel);
    member.apply(hold(1));
    const keys = { hashKey: wrapped(1), dataKeys: [wrapped(2)] };
    expect(member.apply({ kind: 'rewrap-keys', version: 2, masterKey: fill(8, 1), ...keys }).kind).toBe('applied');
    expect(readKeyHolders(member.tables)).toEqual([]);
  });

  const wrongHolders = [
    ['no holder', []],
    ['two holders with the same name', [8, 9].map((byte) => ({ name: 'recovery:safe', wrapped: fill(124, byte) }))],
    ['a name without a kind', [{ name: 'safe', wrapped: fill(124, 8) }]],
    ['an empty key', [{ name: 'recovery:safe', wrapped: fill(0, 8) }]],
    ['too many holders', Array.from({ length: 9 }, (_, at) => ({ name: `recovery:${at}`, wrapped: fill(124, 8) }))],
  ] as const;
  test.each(wrongHolders)('a master key with %s is refused', (_why, holders) => {
    const member = memberWithKeyring();
    member.apply(raiseLevel);
    expect(member.apply(hold(1, { holders }))).toMatchObject({ refusal: { code: 'invalid', field: 'holders' } });
  });
});

test('a cluster with keys refuses secrets in plain text', () => {
  const member = memberWithKeyring();
  expect(member.apply(writeOf([setOf('a', secretInput('S', 'x'))]))).toMatchObject({
    refusal: { code: 'secret-not-sealed', variable: 'S' },
  });
  expect(member.apply(writeOf([setOf('a', secretInput('S', 'x', { value: sealedBy(1, 1) }), input('P', 'plain'))])).kind).toBe(
    'applied',
  );
});

const valueOf = (member: TestMember, revision: number | null = null): VariableValue | undefined => {
  const result = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: revision as Revision | null });
  return result.kind === 'found' ? result.environment.variable('S')?.value : undefined;
};
function written(): TestMember {
  const member = memberWithKeyring();
  member.apply(writeOf([setOf('a', secretInput('S', 'x', { value: sealedBy(1, 1) }), input('P', 'plain'))]));
  return member;
}

describe('values that are encrypted again', () => {
  const resealed = (parts: Partial<ResealedValue> = {}): ResealBody => ({
    kind: 'reseal',
    values: [
      { environment: 'a', variable: 'S', keyId: 1, nonce: fill(12, 1), hash: hashOf('x'), value: sealedBy(2, 9), ...parts },
    ],
  });
  test('encrypting a value again changes nothing else', () => {
    const member = written();
    const before = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: null });
    expect(member.apply(resealed())).toEqual({ kind: 'applied', revision: 1 });
    const after = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: null });
    expect(valueOf(member)).toEqual(sealedBy(2, 9));
    if (before.kind !== 'found' || after.kind !== 'found') throw new Error('the environment is gone');
    expect(after.environment.head).toEqual(before.environment.head);
    expect(after.environment.variable('P')).toEqual(before.environment.variable('P'));
    expect(after.environment.variable('S')?.changedRevision).toBe(1);
    const place = { namespace: 'default', name: 'a' };
    expect(diff(member.tables, { ...place, revision: 1 as Revision }, { ...place, revision: null })).toMatchObject({
      variables: [],
    });
  });

  test('a value that was encrypted again can be changed and read in the history', () => {
    const member = written();
    member.apply(resealed());
    member.apply(writeOf([setOf('a', secretInput('S', 'y', { value: sealedBy(2, 3) }))]));
    expect([valueOf(member, 1), valueOf(member)]).toEqual([sealedBy(2, 9), sealedBy(2, 3)]);
  });

  const stay = [
    ['a variable that has a newer value', { nonce: fill(12, 7) }],
    ['a missing variable', { variable: 'T' }],
    ['a missing environment', { environment: 'b' }],
    ['a plain variable', { variable: 'P' }],
    ['a value under another key', { keyId: 3 }],
  ] as const;
  test.each(stay)('encrypting again does not change %s', (_why, parts) => {
    const member = written();
    expect(member.apply(resealed(parts)).kind).toBe('unchanged');
    expect(valueOf(member)).toEqual(sealedBy(1, 1));
  });

  test('a plain secret from before the keyring is replaced by its encrypted value', () => {
    const member = TestMember.bootstrapped();
    member.apply(writeOf([setOf('a', secretInput('S', 'x'))]));
    member.apply(createKeyring);
    const asWas = { keyId: 0, nonce: hashOf('x').subarray(0, 12), hash: hashOf('new'), value: sealedBy(1, 4) };
    expect(member.apply(resealed({ ...asWas, nonce: hashOf('y').subarray(0, 12) })).kind).toBe('unchanged');
    expect(member.apply(resealed(asWas)).kind).toBe('applied');
    expect(valueOf(member)).toEqual(sealedBy(1, 4));
  });

  test('invalid keyring commands are refused', () => {
    const member = written();
    const tooLong = { ...sealedBy(2, 9), bytes: fill(5 + 65, 1) };
    expect(member.apply(resealed({ value: tooLong }))).toMatchObject({ refusal: { code: 'invalid', field: 'values[0]' } });
    const many = {
      kind: 'reseal',
      values: Array.from({ length: 101 }, () => resealed().values[0]!),
    } as const;
    expect(member.apply(many)).toMatchObject({ refusal: { code: 'too-large', limit: 'resealedValuesMax' } });
    const badKey = { kind: 'add-data-key', id: 2, key: { wrapped: encodeUtf8(''), check: fill(16, 1) } } as const;
    expect(member.apply(badKey)).toMatchObject({ refusal: { code: 'invalid', field: 'key' } });
  });
});
