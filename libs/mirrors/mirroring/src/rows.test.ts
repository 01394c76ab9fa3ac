import { readFileSync, writeFileSync } from 'node:fs';
import { env } from 'node:process';
import { describe, expect, test } from '@jest/globals';
import { DraftBuffers, MemoryTables, readProgress, type Revision, StateTransaction } from '@env-cli/keyspace';
import { encodeUtf8, hexOf } from '@env-cli/support';

import type { MirrorDefinition } from './definition.ts';
import { targetsOverlap } from './definition-codec.ts';
import { DeliveryRows, readDelivery } from './delivery-rows.ts';
import { decodeMirror, encodeMirror, type MirrorRow, withPhases } from './mirror-row.ts';
import { OutboxRows, readOutbox, readOutboxRow } from './outbox-rows.ts';

const at = (revision: number): Revision => revision as Revision;

const definition: MirrorDefinition = {
  name: 'files',
  prefix: 'shop/',
  labels: [
    { kind: 'in', key: 'tier', values: ['prod', 'test'] },
    { kind: 'has-not', key: 'legacy' },
  ],
  provider: 'file',
  targetKey: 'file/srv/envs',
  options: [{ key: 'directory', value: '/srv/envs' }],
  layout: 'per-variable',
  onLeave: 'leave',
  onDrift: 'report',
  deleteShareMaxPercent: 50,
  paused: true,
};
const mirror: MirrorRow = {
  id: 70000,
  namespace: 'default',
  definition,
  createRevision: at(3),
  modifyRevision: at(300),
  sinceMs: 1_700_000_000_000,
  deleting: true,
  pendingCount: 1000,
  failedCount: 2,
  phases: ['select', 'withdraw-pending'],
  phaseAfter: 'shop/a',
};
const delivered = {
  revision: at(300),
  timeMs: 1_700_000_000_000,
  contentHash: new Uint8Array(32).fill(4),
  remoteVersion: encodeUtf8('v7'),
  detail: Uint8Array.of(1, 2),
};
const failed = { revision: at(301), timeMs: 1_700_000_000_500, status: 'TARGET_ERROR', detail: Uint8Array.of(3) };

/** The rows as a transaction writes them. */
function written() {
  const tables = new MemoryTables();
  const transaction = new StateTransaction(tables, readProgress(tables), new Map(), new DraftBuffers());
  const outbox = new OutboxRows(transaction.outbox);
  outbox.put(70000, 'a/b', { kind: 'deliver', revision: at(299), timeMs: 1_700_000_000_000, index: 900 });
  outbox.put(70000, 'a/b', { kind: 'withdraw', revision: at(300), timeMs: 1_700_000_000_900, index: 1000 });
  new DeliveryRows(transaction.deliveries).put(70000, 'a/b', { delivered, failed });
  transaction.finish();
  return tables;
}

const tables = written();
const rowOf = (table: 'outbox' | 'deliveries') => tables.range(table, { limit: 1 }).at(0)!;
const samples: Record<string, Uint8Array> = {
  'mirror row 1 (mirror-row.ts)': encodeMirror(mirror),
  'outbox key (mirror-keys.ts)': rowOf('outbox').key,
  'outbox row 1 (outbox-rows.ts)': rowOf('outbox').value,
  'delivery row 1 (delivery-rows.ts)': rowOf('deliveries').value,
};
const file = new URL('./golden/rows-1.hex', import.meta.url);
const text = Object.entries(samples)
  .map(([name, bytes]) => `${name}\n${hexOf(bytes)}\n`)
  .join('\n');
if (env['GOLDEN'] === 'write') writeFileSync(file, text);

test('rows have exactly the bytes of their format version', () => {
  // Data on disk has this format. If this test fails, the format has changed: increase its number in the named file, keep support
  // for the old number, keep this golden file as its test, and write another golden file with GOLDEN=write.
  expect(text).toBe(readFileSync(file, 'utf8'));
});

describe('rows are unchanged after encoding and decoding', () => {
  test('a mirror is unchanged after encoding and decoding', () => {
    expect(decodeMirror('default', encodeMirror(mirror))).toEqual(mirror);
  });

  test('an adoption sets the highest flag of a definition, and follows it', () => {
    const adoption = { managed: true, encrypt: false, omittedPrefix: 't/', spellings: ['A'] };
    const adopting = { ...mirror, definition: { ...mirror.definition, adoption } };
    const plain = [...encodeMirror(mirror)];
    expect([...encodeMirror(adopting)]).toEqual([...plain.slice(0, -1), plain.at(-1)! | 0x80, 1, 0, 2, 0x74, 0x2f, 1, 1, 0x41]);
    expect(decodeMirror(mirror.namespace, encodeMirror(adopting))).toEqual(adopting);
  });

  test('a mirror with custody has format 2, with these fields after its definition', () => {
    const custody = { abandonedCount: 3, hasForgotten: true, fencedEpoch: 4, takenEpoch: 5, takenMs: 6 };
    const bytes = encodeMirror({ ...mirror, custody });
    expect(hexOf(bytes)).toBe(`02${hexOf(encodeMirror(mirror)).slice(2)}0301040506`);
    expect(decodeMirror('default', bytes)).toEqual({ ...mirror, custody });
  });

  test('a mirror with a binding has format 3, with its fields after the rest of the custody', () => {
    const binding = { revision: 7, environment: 'a', isChosen: true };
    const custody = { abandonedCount: 3, hasForgotten: true, fencedEpoch: 4, takenEpoch: 5, takenMs: 6, binding };
    const bytes = encodeMirror({ ...mirror, custody });
    expect(hexOf(bytes)).toBe(`03${hexOf(encodeMirror(mirror)).slice(2)}030104050607016101`);
    expect(decodeMirror('default', bytes)).toEqual({ ...mirror, custody });
  });

  test('an outbox row keeps the time of its first revision', () => {
    const row = { kind: 'withdraw', revision: 300, firstRevision: 299, sinceMs: 1_700_000_000_000, enqueuedIndex: 1000 };
    expect(readOutboxRow(tables, 70000, 'a/b')).toEqual(row);
    expect(readOutbox(tables, 70000, '', 10)).toEqual([{ environment: 'a/b', ...row }]);
    expect(readOutbox(tables, 70000, 'a/b', 10)).toEqual([]);
    expect(readOutbox(tables, 70001, '', 10)).toEqual([]);
  });

  test('a delivery row is unchanged after encoding and decoding', () => {
    expect(readDelivery(tables, 70000, 'a/b')).toEqual({ delivered, failed });
    expect(readDelivery(tables, 70000, 'a')).toBeNull();
  });
});

describe('requested phases are merged with the current ones', () => {
  const cases: [string, MirrorRow['phases'], MirrorRow['phases'], MirrorRow['phases'], string][] = [
    ['no phase is requested', ['select'], [], ['select'], 'shop/a'],
    ['a later phase is requested', ['select'], ['retry'], ['select', 'retry'], 'shop/a'],
    ['an earlier phase is requested', ['retry'], ['select'], ['select', 'retry'], ''],
    ['the current phase is requested again', ['select', 'retry'], ['select'], ['select', 'retry'], ''],
    ['a phase is requested while none is running', [], ['retry'], ['retry'], ''],
  ];
  test.each(cases)('requested phases are merged with the current ones: %s', (_why, phases, asked, expected, after) => {
    expect(withPhases({ ...mirror, phases }, asked)).toMatchObject({ phases: expected, phaseAfter: after });
  });
});

describe('the overlap of two targets', () => {
  test.each([
    ['file/srv', 'file/srv', true],
    ['file/srv', 'file/srv/a', true],
    ['file/srv/a/b', 'file/srv', true],
    ['file/srv', 'file/srv2', false],
    ['file/srv/a', 'file/srv/b', false],
  ])('the targets %s and %s overlap: %s', (a, b, overlap) => {
    expect(targetsOverlap(a, b)).toBe(overlap);
  });
});
