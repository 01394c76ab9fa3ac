import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { positionOf } from '@env-cli/environments';
import { type MemoryTables, readMembers } from '@env-cli/keyspace';
import { spool } from '@env-cli/store-lmdb';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { storePositionOf } from '../../member/snapshots/store-position.ts';
import { setProposal, testDeadline } from '../../member/testing/test-members.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { checkFetchedState, UnusableState, type StateRequirements } from './fetched-state.ts';

let folder: string;
let path: string;
let member: FakeMember;
let wanted: StateRequirements;

beforeAll(async () => {
  member = FakeMember.alone();
  for (let i = 0; i < 10; i++) await member.propose(setProposal(`shop/${i % 3}`, `V${i}`, `value ${i}`), testDeadline());
  const { clusterId, epoch } = positionOf(member.tables);
  const [own] = readMembers(member.tables);
  const { memberId, diskId } = own!;
  wanted = { clusterId: clusterId!, epoch, memberId, diskId, from: 2, indexMin: 1, repairedIndex: 0 };
});
beforeEach(() => {
  folder = useFolder();
  path = join(folder, 'spool');
});

async function copied(tables: MemoryTables = member.tables): Promise<void> {
  await spool(path, tables, { clusterId: wanted.clusterId, position: storePositionOf(tables), backup: null });
}

async function refusal(changes: Partial<StateRequirements> = {}): Promise<string> {
  return checkFetchedState(path, { ...wanted, ...changes }).then(
    () => 'none',
    (error: unknown) => {
      if (!(error instanceof UnusableState)) throw error;
      return error.message;
    },
  );
}

describe('fetched states', () => {
  test('an intact fetched state is accepted with its position', async () => {
    await copied();
    const { appliedIndex, appliedTerm, revision } = positionOf(member.tables);
    expect(await checkFetchedState(path, wanted)).toEqual({
      index: appliedIndex,
      term: appliedTerm,
      revision,
      alarm: null,
      members: readMembers(member.tables),
    });
  });

  test.each<[string, Partial<StateRequirements>, RegExp]>([
    ['from another cluster', { clusterId: new Uint8Array(16).fill(9) }, /it belongs to cluster/],
    ['from another epoch', { epoch: 77 }, /it has epoch 1, but this member has epoch 77/],
    ['older than the start of the log', { indexMin: 1_000 }, /ends at log index \d+, but this member needs at least index 1000/],
    ['without the repaired member', { memberId: 9 }, /it does not contain member 9/],
    ['with another disk of the repaired member', { diskId: new Uint8Array(16).fill(9) }, /with a different disk/],
  ])('a fetched state is refused if it is %s', async (_what, changes, why) => {
    await copied();
    expect(await refusal(changes)).toMatch(why);
  });

  test('a fetched state is refused if its rows do not match its hashes', async () => {
    const tables: MemoryTables = member.tables.clone();
    tables.remove('environments', tables.range('environments', { limit: 1 })[0]!.key);
    await copied(tables);
    expect(await refusal()).toContain('its rows in environments do not match the hashes of member 2');
  });

  test('a fetched state is refused if it is damaged or truncated at any of a hundred positions', async () => {
    await copied();
    const bytes = readFileSync(path);
    for (let place = 0; place < 100; place++) {
      const at = Math.floor((place / 100) * bytes.length);
      const changed = Uint8Array.from(bytes);
      changed[at]! ^= 0x10;
      for (const damaged of [changed, bytes.subarray(0, at)]) {
        writeFileSync(path, damaged);
        expect(await refusal()).not.toBe('none');
      }
    }
  });

  test('a fetched state contains the alarm about the repaired member, unless an earlier repair covers it', async () => {
    const accused = FakeMember.alone();
    const { memberId } = wanted;
    const body = { kind: 'raise-alarm', alarm: 'state-rotten', member: memberId, index: 5 } as const;
    await accused.propose({ ...setProposal('a', 'V', '1'), body }, testDeadline());
    const { clusterId } = positionOf(accused.tables);
    const [own] = readMembers(accused.tables);
    const of = { ...wanted, clusterId: clusterId!, diskId: own!.diskId, from: 2 };
    await spool(path, accused.tables, { clusterId: of.clusterId, position: storePositionOf(accused.tables), backup: null });
    expect(await checkFetchedState(path, of)).toMatchObject({ alarm: { kind: 'state-rotten', member: memberId, index: 5 } });
    expect(await checkFetchedState(path, { ...of, repairedIndex: 5 })).toMatchObject({ alarm: null });
    // A state is refused if there is an alarm about the member that sent it.
    expect(await refusal({ ...of, from: memberId })).toContain('differs from the majority');
  });
});
