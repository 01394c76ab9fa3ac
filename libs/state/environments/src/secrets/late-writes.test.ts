import { expect, test } from '@jest/globals';
import { returnsLevel } from '@env-cli/keyspace';

import type { CommandBody } from '../commands/command.ts';
import { encodeEntryData } from '../commands/entry-data.ts';
import { bootstrapOf, bytesOf, input, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { readKeyring } from './keyring-commands.ts';

const key = { wrapped: new Uint8Array(60), check: new Uint8Array(16) };
const sealed = (name: string, keyId: number) =>
  secretInput(name, 'x', {
    value: { kind: 'sealed', keyId, nonce: new Uint8Array(12), bytes: new Uint8Array(21), plainLengthBytes: 5 },
  });
const write = (keyId: number) => writeOf([setOf('a', sealed('S', keyId))]);
const resealedIdOf = ({ tables }: TestMember): number => readKeyring(tables)!.resealedId;

/** Returns a member with a second data key, and the command with which the leader ends its scan. */
function rotated(featureLevel = returnsLevel): readonly [TestMember, CommandBody] {
  const member = new TestMember();
  member.apply(bootstrapOf({}));
  member.apply({ kind: 'raise-level', featureLevel });
  member.apply({ kind: 'found-keyring', masterKey: new Uint8Array(8), hashKey: key, dataKey: key });
  member.apply(writeOf([setOf('a', input('P', 'plain'))]));
  member.apply({ kind: 'add-data-key', id: 2, key });
  return [member, { kind: 'mark-resealed', id: 2 }];
}

const request = {
  kind: 'submit-request',
  submission: new Uint8Array(16),
  groups: [],
  rights: [],
  runMs: 1_700_000_600_000,
} as const;

test.each<[string, (keyId: number) => CommandBody]>([
  ['a write', write],
  ['a write to a new environment', (keyId) => writeOf([setOf('b', sealed('A', 2), sealed('B', keyId))])],
  [
    'a request',
    (keyId) => ({ ...request, write: { kind: 'write', conditions: [], operations: [setOf('a', sealed('S', keyId))] } }),
  ],
])('%s needs another scan only if it uses a retired key, also after a restart', (_what, bodyOf) => {
  for (const keyId of [1, 2]) {
    const [running, endScan] = rotated();
    running.apply(endScan);
    for (const member of [running.restarted(), running]) {
      expect(member.apply(bodyOf(keyId)).kind).toBe('applied');
      expect(resealedIdOf(member)).toBe(keyId);
    }
  }
});

test('a scan that began before a late write cannot retire the key, even in the same entry', () => {
  const [together, endScan] = rotated();
  const apart = together.restarted();
  together.entry([bytesOf(write(1)), bytesOf(endScan)]);
  apart.apply(write(1));
  apart.apply(endScan);
  expect([together, apart].map(resealedIdOf)).toEqual([1, 0]);
});

test('a late write leaves the keyring unchanged at level 5, as in version 0.5.0', () => {
  const [member, endScan] = rotated(returnsLevel - 1);
  member.apply(endScan);
  const before = readKeyring(member.tables);
  expect(member.apply(write(1)).kind).toBe('applied');
  expect(readKeyring(member.tables)).toEqual(before);
});

test('the oldest key in an entry counts, unless its write was refused', () => {
  const [member] = rotated();
  for (const id of [3, 4]) member.apply({ kind: 'add-data-key', id, key });
  member.apply({ kind: 'mark-resealed', id: 4 });
  const writes = [
    writeOf([{ kind: 'set', environment: 'missing', createIfAbsent: false, variables: [sealed('S', 1)] }]),
    write(2),
    writeOf([setOf('b', sealed('S', 3))]),
  ];
  const { outcomes } = member.entry(writes.map((body) => bytesOf(body)));
  expect(outcomes.map(({ result }) => result.kind)).toEqual(['refused', 'applied', 'applied']);
  expect(resealedIdOf(member)).toBe(2);
});

test('the state after a late write does not depend on where transactions end', () => {
  const entries = [write(1), { kind: 'mark-hashes' } as const].map((body) => ({
    kind: 'command' as const,
    data: encodeEntryData({ stampMs: 0, deltaMs: 0, commands: [bytesOf(body)] }),
  }));
  const [together] = rotated();
  const [apart] = rotated();
  const outcomes = together.transact(entries);
  expect(outcomes[1]!.hashes).not.toBeNull();
  expect(entries.flatMap((entry) => apart.transact([entry]))).toEqual(outcomes);
});
