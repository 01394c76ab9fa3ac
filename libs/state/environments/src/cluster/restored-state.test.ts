import { describe, expect, test } from '@jest/globals';
import { hashedTableNames, HashScrub, MemoryTables, type Revision, revisionGapsMax, tableNames } from '@env-cli/keyspace';
import { readMirrors } from '@env-cli/mirroring';

import { readAuditAnchors } from '../audit/audit-anchors.ts';
import { changesAfter } from '../reads/changes-after.ts';
import type { CommandBody } from '../commands/command.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import { history } from '../reads/environment-history.ts';
import { positionOf } from '../reads/state-position.ts';
import { readKeyHolders } from '../secrets/key-holders.ts';
import { readKeyring } from '../secrets/keyring-commands.ts';
import { RestoredState, restoreRevisionStep } from './restored-state.ts';
import { bootstrapOf, input, mirrorOf, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const clusterId = new Uint8Array(16).fill(1);
const members = [{ memberId: 7, diskId: new Uint8Array(16).fill(8), address: 'z:7381' }];
const restoreOf = (epoch: number): CommandBody => ({
  kind: 'restore',
  clusterId,
  epoch,
  members,
  backupDigest: new Uint8Array(32),
});

/** The tables of a member that was restored from a backup, before its first entry. */
function restoredFrom(tables: MemoryTables) {
  const restored = new MemoryTables();
  const state = new RestoredState();
  for (const table of tableNames) {
    for (const { key, value } of tables.range(table, { limit: 100_000 })) {
      const after = state.row(table, key, value);
      if (after !== null) restored.put(table, key, after);
    }
  }
  const { found, meta } = state.end();
  for (const { key, value } of meta) restored.put('meta', key, value);
  return { restored, found };
}

/** The tables whose rows do not match their hashes. */
function brokenTablesOf(tables: MemoryTables): readonly string[] {
  const scrub = new HashScrub();
  let step = scrub.step(tables, 10);
  while (step.kind === 'more') step = scrub.step(tables, 10);
  return step.broken;
}

function loaded(): TestMember {
  const member = TestMember.bootstrapped({ variablesMax: 7 });
  for (const value of ['1', '2', '3', '4']) member.apply(writeOf([setOf('a', input('A', value))]));
  member.apply(writeOf([setOf('b', input('B', 'x'))]));
  member.apply(writeOf([{ kind: 'delete', environment: 'b' }]));
  member.apply({ kind: 'compact', revision: 2 as Revision });
  member.apply({ kind: 'open-session', session: new Uint8Array(16).fill(5) });
  member.apply({ kind: 'create-mirror', definition: mirrorOf('m') });
  member.settle();
  return member;
}

const page = { namespace: 'default', upTo: null, rowsMax: 100, bytesMax: 1_000_000 };
const shown = (tables: MemoryTables, revision: number | null) => {
  const result = getEnvironment(tables, { namespace: 'default', name: 'a', revision: revision as Revision | null });
  return result.kind === 'refused' ? result.refusal : result.kind;
};

describe('a restored state', () => {
  test('a restored state contains the keys and the holders of their master key', () => {
    const source = loaded();
    source.apply({ kind: 'raise-level', featureLevel: 3 });
    const key = { wrapped: new Uint8Array(60), check: new Uint8Array(16) };
    const holders = [{ name: 'recovery:safe', wrapped: new Uint8Array(124) }];
    const masterKey = new Uint8Array(8);
    source.apply({ kind: 'hold-master-key', version: 0, masterKey, holders, hashKey: key, dataKeys: [key] });
    const { restored } = restoredFrom(source.tables);
    expect(readKeyHolders(restored)).toEqual(holders);
    expect(readKeyring(restored)).toEqual(readKeyring(source.tables));
  });

  test('a restored state contains all environments and their history, and refuses revisions that may have been lost', () => {
    const source = loaded();
    const { restored, found } = restoredFrom(source.tables);
    expect(found).toMatchObject({ environments: 1, broken: [], progress: { revision: 6, floor: 2 }, identity: { epoch: 1 } });
    const member = new TestMember(restored);
    expect(member.apply(restoreOf(2)).kind).toBe('applied');
    const newest = 6 + restoreRevisionStep;
    expect(positionOf(restored)).toMatchObject({ epoch: 2, clusterId, revision: newest, floor: 2, appliedIndex: 1 });

    const before = history(source.tables, { ...page, name: 'a' });
    const after = history(restored, { ...page, name: 'a' });
    expect(after).toMatchObject({ kind: 'page', compacted: true });
    expect(JSON.stringify(after)).toBe(JSON.stringify(before));
    for (const revision of [null, 2, 3, 6, newest]) expect(shown(restored, revision)).toBe('found');
    for (const revision of [7, newest - 1])
      expect(shown(restored, revision)).toEqual({ code: 'compacted', asked: revision, oldest: newest });
    expect(shown(restored, 1)).toEqual({ code: 'compacted', asked: 1, oldest: 2 });
    expect(shown(restored, newest + 1)).toMatchObject({ code: 'future-revision' });

    // New revisions are higher than all lost ones, and a watch from before the gap receives the new changes.
    expect(member.apply(writeOf([setOf('a', input('A', '5'))]))).toEqual({ kind: 'applied', revision: newest + 1 });
    const limit = { rowsMax: 10, bytesMax: 1_000_000 };
    expect(changesAfter(restored, 6 as Revision, limit)).toMatchObject({ kind: 'changes', changes: [{ revision: newest + 1 }] });
    expect(changesAfter(restored, 9 as Revision, limit)).toMatchObject({ refusal: { code: 'compacted', oldest: newest } });
  });

  test('a restored state has the hashes of its rows', () => {
    const { restored } = restoredFrom(loaded().tables);
    const member = new TestMember(restored);
    member.apply(restoreOf(2));
    member.apply(writeOf([setOf('c', input('C', '1'))]));
    member.settle();
    expect(brokenTablesOf(restored)).toEqual([]);
  });

  test('a restored state has no audit anchors, because the audit logs of its members start again', () => {
    const source = loaded();
    source.apply({ kind: 'raise-level', featureLevel: 3 });
    source.apply({ kind: 'anchor-audit', memberId: 7, sequence: 9, hash: new Uint8Array(32) });
    source.settle();
    expect(readAuditAnchors(source.tables, 7)).toHaveLength(1);
    const { restored, found } = restoredFrom(source.tables);
    expect(found.broken).toEqual([]);
    expect(readAuditAnchors(restored, 7)).toEqual([]);
    const member = new TestMember(restored);
    member.apply(restoreOf(2));
    member.settle();
    expect(brokenTablesOf(restored)).toEqual([]);
  });

  test('a restored cluster refuses commands of earlier sessions without executing them', () => {
    const { restored } = restoredFrom(loaded().tables);
    const member = new TestMember(restored);
    member.apply(restoreOf(2));
    const session = { session: new Uint8Array(16).fill(5), sequence: 1, firstIncomplete: 1 };
    const { revision } = positionOf(restored);
    expect(member.apply(writeOf([setOf('a', input('A', '9'))]), { session })).toMatchObject({
      refusal: { code: 'session-unknown' },
    });
    expect(positionOf(restored).revision).toBe(revision);
    expect(member.apply({ kind: 'open-session', session: session.session }).kind).toBe('applied');
  });

  test('a restored cluster delivers all environments to its mirrors again', () => {
    const source = loaded();
    const [mirror] = readMirrors(source.tables, null);
    const report = { mirror: mirror!.id, environment: 'a', revision: 4 as Revision, enqueuedIndex: 0, term: 1 };
    source.apply({ kind: 'withdrawn', ...report });
    const { restored } = restoredFrom(source.tables);
    const member = new TestMember(restored);
    expect(readMirrors(restored, null)[0]!.phases).toEqual(['redeliver', 'retry']);
    member.apply(restoreOf(2));
    member.settle();
    expect(restored.range('outbox', { limit: 10 })).toHaveLength(1);
    expect(readMirrors(restored, null)[0]).toMatchObject({ phases: [], pendingCount: 1 });
  });

  test('the check of a backup names the tables with wrong hashes', () => {
    for (const table of hashedTableNames.filter((name) => loaded().tables.range(name, { limit: 1 }).length > 0)) {
      const { tables } = loaded();
      const [row] = tables.range(table, { limit: 1 });
      tables.remove(table, row!.key);
      expect(restoredFrom(tables).found.broken).toEqual([table]);
    }
    const { tables } = loaded();
    for (const { key } of tables.range('meta', { limit: 100 })) tables.remove('meta', key);
    expect(() => restoredFrom(tables)).toThrow('no row cluster in meta');
  });

  test('repeated restores keep a limited number of gaps and compact the history before the oldest one', () => {
    let { tables } = loaded();
    for (let times = 1; times <= revisionGapsMax + 2; times++) {
      const member = new TestMember(restoredFrom(tables).restored);
      member.apply(restoreOf(times + 1));
      ({ tables } = member);
    }
    const { gaps, floor, revision } = positionOf(tables);
    expect(gaps).toHaveLength(revisionGapsMax);
    expect(floor).toBe(6 + 2 * restoreRevisionStep);
    expect(revision).toBe(6 + (revisionGapsMax + 2) * restoreRevisionStep);
    expect(shown(tables, null)).toBe('found');
  });
});

describe('the command restore', () => {
  test('restore must be the first command of a restored cluster', () => {
    const { restored } = restoredFrom(loaded().tables);
    const member = new TestMember(restored);
    expect(member.apply(restoreOf(2)).kind).toBe('applied');
    expect(member.apply(restoreOf(3))).toMatchObject({ refusal: { code: 'already-bootstrapped' } });
    expect(new TestMember().apply(restoreOf(2))).toMatchObject({ refusal: { code: 'not-bootstrapped' } });
    expect(member.apply(bootstrapOf())).toMatchObject({ refusal: { code: 'already-bootstrapped' } });
  });
});
