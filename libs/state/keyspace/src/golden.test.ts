import { readFileSync, writeFileSync } from 'node:fs';
import { env } from 'node:process';
import { describe, expect, test } from '@jest/globals';
import { ByteReader, ByteWriter, encodeUtf8 } from '@env-cli/support';

import { extendChain } from './chain.ts';
import { ChangeReader, encodeChange } from './change-row.ts';
import { type ContentParts, encodeHead, EnvironmentReader, writeContent, writeTombstone } from './environment-content.ts';
import { EnvironmentRow, writeRowStart } from './environment-row.ts';
import { SessionResults } from './session-results.ts';
import { changeKey, changePosition, type ChangePosition } from './row-keys.ts';
import { encodeLabels } from './label.ts';
import { decodeRoster, encodeClusterIdentity, encodeLevelHold, encodeRoster } from './meta.ts';
import { decodeProgress, encodeProgress, type StateProgress, sizeUnknown } from './state-progress.ts';
import { PropertySection } from './property-section.ts';
import type { Revision } from './revision.ts';
import { decodeSession, encodeSession, type SessionStart } from './session-row.ts';
import { formatGolden, parseGolden } from './testing/golden.ts';
import { writeVariable } from './variable-bytes.ts';
import { VariableEdits } from './variable-edits.ts';
import type { Variable } from './variable.ts';

const at = (revision: number): Revision => revision as Revision;
const place = (revision: number, ordinal = 0): ChangePosition => ({ revision: at(revision), ordinal });
const none = new Uint8Array(0);

const variables: Variable[] = [
  { name: 'API_KEY', value: sealed(), secret: true, hash: fill(16, 7), type: 'string', comment: none, changedRevision: at(300) },
  { name: 'EMPTY', value: text(''), secret: false, hash: null, type: null, comment: none, changedRevision: at(2) },
  { name: 'PIN', value: text('1234'), secret: true, hash: fill(16, 8), type: null, comment: none, changedRevision: at(5) },
  {
    name: 'URL',
    value: text('https://é.example/'),
    secret: false,
    hash: null,
    type: 'url',
    comment: encodeUtf8('öffentlich'),
    changedRevision: at(300),
  },
];

function text(value: string) {
  return { kind: 'plain', bytes: encodeUtf8(value) } as const;
}

function fill(length: number, byte: number): Uint8Array {
  return new Uint8Array(length).fill(byte);
}

function sealed() {
  return { kind: 'sealed', keyId: 70000, nonce: fill(12, 1), bytes: fill(21, 2), plainLengthBytes: 5 } as const;
}

const head = {
  createRevision: at(2),
  createTimeMs: 1_700_000_000_000,
  modifyRevision: at(300),
  modifyTimeMs: 1_700_000_600_000,
  modifiedBy: 'alice',
  version: 4,
};
const before = { ...head, modifyRevision: at(5), modifyTimeMs: 1_700_000_300_000, modifiedBy: 'bob', version: 3 };
const labels = encodeLabels(new ByteWriter(), [
  { key: 'region', value: 'eu' },
  { key: 'tier', value: '' },
]);

function bytesOf(variable: Variable): Uint8Array {
  const writer = new ByteWriter();
  writeVariable(writer, variable);
  return writer.take();
}

/** The environment with the head `head` and the given variables, as the result of edits to `base`. */
function partsOf(set: readonly Variable[], base: EnvironmentReader | null = null): ContentParts {
  const edits = new VariableEdits(base);
  edits.clear();
  for (const variable of set) edits.set(variable.name, bytesOf(variable));
  return {
    head: encodeHead(new ByteWriter(), head),
    description: encodeUtf8('The shop'),
    labels,
    variables: edits.merge('replace'),
  };
}

function content(parts = partsOf(variables)): Uint8Array {
  const writer = new ByteWriter();
  writeContent(writer, parts);
  return writer.take();
}

const linked = PropertySection.none.with('parents', encodeUtf8('base')).with('linkGrants', none);
const placed = linked.with('origin', fill(3, 5));
const frozen = linked.with('frozen', Uint8Array.of(1));

function change(
  kind: 'updated' | 'deleted',
  keyframeContent: Uint8Array | null,
  [propertiesBefore, propertiesAfter] = [PropertySection.none, PropertySection.none],
): Uint8Array {
  const both = [variables[0]!, variables[3]!];
  const old = {
    ...partsOf(kind === 'updated' ? both.slice(1) : both),
    head: encodeHead(new ByteWriter(), before),
    description: none,
  };
  const base = new EnvironmentReader('default', 'shop/prod', propertiesBefore, content(old));
  const after = kind === 'updated' ? partsOf(both, base) : { ...partsOf([], base), labels: none, description: none };
  return encodeChange(
    new ByteWriter(),
    { kind, namespace: 'default', name: 'shop/prod', reason: encodeUtf8('rotation'), before: base, after, propertiesAfter },
    { depth: 4, previous: place(5), skip: place(2, 1), keyframe: keyframeContent === null ? place(2, 1) : place(300, 2) },
    keyframeContent,
  );
}

const progress: StateProgress = {
  appliedIndex: 1000,
  appliedTerm: 3,
  revision: at(300),
  floor: at(2),
  sweptRevision: at(1),
  peopleTimeMs: 1_700_000_600_000,
  clusterTimeMs: 900_000,
  sessionCount: 2,
  sessionSweepDueMs: 900_100,
  sessionSweepAfter: fill(16, 3),
  mirrorIdLast: 4,
  mirrorsVersion: 9,
  stateBytes: 70_000,
  accessVersion: 0,
  accessFloor: 0,
  chainLow: -1,
  chainHigh: 0x1234_5678,
  gaps: [],
};

/** The progress of a cluster with access rules. */
const ruled = { ...progress, accessVersion: 300, accessFloor: 299 };

const gaps = [
  { below: at(10), above: at(2 ** 32 + 10) },
  { below: at(2 ** 32 + 10), above: at(2 ** 33 + 10) },
];

function session(counted: boolean, fingerprintKind: number, opened?: SessionStart): Uint8Array {
  const results = new SessionResults();
  results.add(7, { code: 0, revision: at(299) }, 0);
  results.add(9, { code: 4, revision: at(300) }, 0x89ab_cdef);
  const parts = { principal: 'alice', counted, fingerprintKind, lastUsedMs: 890_000, firstIncomplete: 7, results, opened };
  return encodeSession(new ByteWriter(), parts);
}

const members = [
  { memberId: 1, diskId: fill(16, 1), address: 'a:7381' },
  { memberId: 2, diskId: fill(16, 2), address: 'b:7381' },
];

const roster = { members: [members[1]!, members[0]!], memberIdLast: 7 };

const tombstone = { createRevision: at(2), deleteRevision: at(300), deleteTimeMs: 1_700_000_600_000, deletedBy: 'alice' };

/** The row after the fourth change of a name. */
function row(isLive: boolean, properties = PropertySection.none): Uint8Array {
  const writer = new ByteWriter();
  // Depth 3 with one head at revision 5. After the keyframe at 2/1, there were two changes with 500 bytes.
  for (const integer of [3, 1, 5, 0, 2, 1, 2, 500]) writer.varint(integer);
  extendChain(writer, new ByteReader(writer.take()), { position: place(300, 2), changedBytes: 12, contentBytes: 100 });
  writeRowStart(writer, isLive, writer.take(), properties);
  if (isLive) writeContent(writer, partsOf(variables));
  else writeTombstone(writer, tombstone);
  return writer.take();
}

const samples = {
  'environment row 1, live (environment-row.ts)': row(true),
  'environment row 1, tombstone (environment-row.ts)': row(false),
  'change row 1, updated (change-row.ts)': change('updated', null),
  'change row 1, updated, keyframe (change-row.ts)': change('updated', content()),
  'change row 1, deleted (change-row.ts)': change('deleted', null),
  'change key (keys.ts)': changeKey(2 ** 40 + 5, 258),
  'session row 1 (session-row.ts)': session(false, 0),
  'session row 2, counted (session-row.ts)': session(true, 2),
  'session row 2, not counted (session-row.ts)': session(false, 1),
  'session row 3 (session-row.ts)': session(true, 2, {
    federationVersion: 5,
    clusterTimeMs: 880_000,
    peopleTimeMs: 1_790_000_000_000,
  }),
  'progress row 2 (progress.ts)': encodeProgress(new ByteWriter(), progress),
  'progress row 2, restored (progress.ts)': encodeProgress(new ByteWriter(), { ...progress, gaps }),
  'progress row 3 (progress.ts)': encodeProgress(new ByteWriter(), { ...ruled, gaps }),
  'cluster row 1 (meta.ts)': encodeClusterIdentity({ clusterId: fill(16, 1), epoch: 2, featureLevel: 1, hashKey: fill(32, 9) }),
  'cluster row 1, restored (meta.ts)': encodeClusterIdentity({
    clusterId: fill(16, 1),
    epoch: 2 ** 51 + 2047,
    featureLevel: 1,
    hashKey: fill(32, 9),
  }),
  'members row 2 (meta.ts)': encodeRoster({ ...roster, replacements: new Map() }),
  'members row 3 (meta.ts)': encodeRoster({ ...roster, replacements: new Map([[2, 1]]) }),
  'level-hold row 1 (meta.ts)': encodeLevelHold(true),
};

const propertySamples = {
  'environment row 2, live (environment-row.ts)': row(true, placed),
  'environment row 2, tombstone (environment-row.ts)': row(false, placed),
  'change row 2, same properties (change-row.ts)': change('updated', null, [linked, linked]),
  'change row 2, other properties, keyframe (change-row.ts)': change('updated', content(), [linked, placed]),
  'change row 2, deleted (change-row.ts)': change('deleted', null, [linked, PropertySection.none]),
  'environment row 2, frozen (environment-row.ts)': row(true, frozen),
  'change row 2, frozen (change-row.ts)': change('updated', null, [linked, frozen]),
};

function goldenOf(name: string, written: Record<string, Uint8Array>): Record<string, Uint8Array> {
  const file = new URL(`./golden/${name}`, import.meta.url);
  if (env['GOLDEN'] === 'write') writeFileSync(file, formatGolden(written));
  return parseGolden(readFileSync(file, 'utf8'));
}

const golden = { ...goldenOf('rows-2.hex', samples), ...goldenOf('property-rows-1.hex', propertySamples) };

describe('the encoding of rows never changes', () => {
  // Data on disk and in backups has this format. If this test fails, the format has changed: increase its number in the named
  // file, keep support for the old number, keep this golden file as its test, and write another golden file with GOLDEN=write.
  test.each(Object.entries({ ...samples, ...propertySamples }))('the encoding is unchanged: %s', (name, bytes) => {
    expect(Buffer.from(bytes).toString('hex')).toBe(Buffer.from(golden[name] ?? none).toString('hex'));
  });
});

const read = (name: keyof typeof samples | keyof typeof propertySamples): Uint8Array => golden[name] ?? none;

describe('rows of every earlier format are readable', () => {
  test('an environment row is readable', () => {
    const found = new EnvironmentRow('default', 'shop/prod', read('environment row 1, live (environment-row.ts)'));
    const { live } = found;
    expect(found.newestChange).toEqual(place(300, 2));
    expect(live?.head).toEqual(head);
    expect(variables.map(({ name }) => live?.variable(name))).toEqual(variables);
    expect(live?.variable('NONE')).toBeNull();
    expect(live?.labels()).toEqual([
      { key: 'region', value: 'eu' },
      { key: 'tier', value: '' },
    ]);
  });

  test('the property frozen is readable', () => {
    const { live } = new EnvironmentRow('default', 'shop/prod', read('environment row 2, frozen (environment-row.ts)'));
    expect(live?.properties.get('frozen')).toEqual(Uint8Array.of(1));
  });

  test('a tombstone is readable', () => {
    const found = new EnvironmentRow('default', 'shop/prod', read('environment row 1, tombstone (environment-row.ts)'));
    expect([found.newestChange, found.tombstone, found.live]).toEqual([place(300, 2), tombstone, null]);
  });

  test('rows with properties are readable', () => {
    const { live } = new EnvironmentRow('default', 'shop/prod', read('environment row 2, live (environment-row.ts)'));
    expect([live?.properties.get('origin'), live?.properties.get('linkGrants'), live?.content]).toEqual([
      fill(3, 5),
      none,
      content(),
    ]);
    const deleted = new EnvironmentRow('default', 'shop/prod', read('environment row 2, tombstone (environment-row.ts)'));
    expect([deleted.properties.equals(placed), deleted.tombstone]).toEqual([true, tombstone]);
    const found = new ChangeReader(place(300, 2), read('change row 2, other properties, keyframe (change-row.ts)'));
    expect([found.propertiesBefore.equals(linked), found.propertiesAfter.equals(placed)]).toEqual([true, true]);
    expect(found.keyframeContent).toEqual(content());
  });

  test('a change row is readable', () => {
    const found = new ChangeReader(place(300, 2), read('change row 1, updated, keyframe (change-row.ts)'));
    expect(found).toMatchObject({ kind: 'updated', namespace: 'default', name: 'shop/prod', head, before, depth: 4 });
    expect(found.keyframeContent).toEqual(content());
    const [added, set] = found.variableChanges();
    expect([added?.before, added?.after?.variable()]).toEqual([null, variables.at(0)]);
    expect([set?.before?.variable(), set?.after?.variable()]).toEqual([variables.at(3), variables.at(3)]);
    expect(changePosition(read('change key (keys.ts)'))).toEqual(place(2 ** 40 + 5, 258));
  });

  test.each([
    ['session row 1 (session-row.ts)', false, 0, 0],
    ['session row 2, counted (session-row.ts)', true, 2, 0x89ab_cdef],
    ['session row 2, not counted (session-row.ts)', false, 1, 0x89ab_cdef],
    ['session row 3 (session-row.ts)', true, 2, 0x89ab_cdef],
  ] as const)('a session row is readable: %s', (name, counted, fingerprintKind, fingerprint) => {
    const found = decodeSession(read(name));
    expect(found).toMatchObject({ principal: 'alice', counted, fingerprintKind, lastUsedMs: 890_000, firstIncomplete: 7 });
    expect(found.results.get(9)).toEqual({ code: 4, revision: 300 });
    expect(found.results.fingerprintOf(9)).toBe(fingerprint);
  });

  test('the progress row is readable', () => {
    expect(decodeProgress(read('progress row 2 (progress.ts)'))).toEqual(progress);
    expect(decodeProgress(read('progress row 2, restored (progress.ts)'))).toEqual({ ...progress, gaps });
    expect(decodeProgress(read('progress row 3 (progress.ts)'))).toEqual({ ...ruled, gaps });
  });

  test('the members row is readable, also from before members could be removed', () => {
    expect(decodeRoster(read('members row 2 (meta.ts)'))).toEqual({ members, memberIdLast: 7, replacements: new Map() });
    expect(decodeRoster(read('members row 3 (meta.ts)'))).toEqual({ members, memberIdLast: 7, replacements: new Map([[2, 1]]) });
    const first = parseGolden(readFileSync(new URL('./golden/rows-1.hex', import.meta.url), 'utf8'));
    expect(decodeRoster(first['members row 1 (meta.ts)']!)).toEqual({ members, memberIdLast: 2, replacements: new Map() });
  });

  test('the progress row of format 1 is readable and has an unknown size', () => {
    const first = parseGolden(readFileSync(new URL('./golden/rows-1.hex', import.meta.url), 'utf8'));
    const sized = { ...progress, stateBytes: sizeUnknown };
    expect(decodeProgress(first['progress row 1 (progress.ts)']!)).toEqual(sized);
    expect(decodeProgress(first['progress row 1, restored (progress.ts)']!)).toEqual({ ...sized, gaps });
  });
});
