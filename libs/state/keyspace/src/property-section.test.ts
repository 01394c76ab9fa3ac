import { describe, expect, test } from '@jest/globals';
import { BrokenInvariant, ByteReader, ByteWriter, hexOf, MalformedBytes } from '@env-cli/support';
import * as fc from 'fast-check';

import { readChange } from './change-log.ts';
import { ChangeReader } from './change-row.ts';
import { EnvironmentRow, readLive } from './environment-row.ts';
import { MemoryTables } from './memory-tables.ts';
import { encodeClusterIdentity } from './meta.ts';
import { type PropertyName, propertyRules, PropertySection } from './property-section.ts';
import type { Revision } from './revision.ts';
import { environmentAt } from './state-at-revision.ts';
import { StateCheck } from './state-check.ts';
import { countSize } from './state-size.ts';
import type { StateTransaction } from './state-transaction.ts';
import { beginOn, edit, plain } from './testing/edits.ts';
import { cursorOn, writeVariable } from './variable-bytes.ts';

const { none } = PropertySection;
const names = Object.keys(propertyRules) as PropertyName[];
const levelMax = Math.max(...names.map((name) => propertyRules[name].level));
const value = Uint8Array.of(0xa1, 0xa2);
const placed = none.with('origin', value);

function beginAtLevel(featureLevel: number, tables = new MemoryTables()): StateTransaction {
  const transaction = beginOn(tables);
  const identity = { clusterId: new Uint8Array(16), epoch: 1, featureLevel, hashKey: new Uint8Array(32) };
  transaction.putMeta('cluster', encodeClusterIdentity(identity));
  return transaction;
}

function create(transaction: StateTransaction, properties: PropertySection): EnvironmentRow {
  edit(transaction, 'a', (draft) => {
    draft.create();
    draft.properties = properties;
  });
  return transaction.environments.get('default', 'a')!;
}

/** Sections have only private fields, so `toEqual` would find all of them equal. */
function shown(properties: PropertySection | undefined): string | null {
  if (properties === undefined) return null;
  return names.map((name) => (properties.get(name) === null ? '-' : hexOf(properties.get(name)!))).join();
}

test('the codes of the properties ascend, and none of them belongs to a released feature level', () => {
  const rules = Object.values(propertyRules);
  expect(rules.filter(({ code }, at) => code <= (rules[at - 1]?.code ?? 0))).toEqual([]);
  expect(rules.filter(({ level }) => level < 4)).toEqual([]);
});

test.each(names)('the property %s is written from its feature level on, and never below it', (name) => {
  const { level } = propertyRules[name];
  expect(create(beginAtLevel(level), none.with(name, value)).live?.properties.get(name)).toEqual(value);
  expect(() => create(beginAtLevel(level - 1), none.with(name, value))).toThrow(BrokenInvariant);
});

test('a row returns to format 1 when its last property is removed', () => {
  const transaction = beginAtLevel(levelMax);
  expect(create(transaction, placed).bytes[0]).toBe(2);
  edit(transaction, 'a', (draft) => (draft.properties = draft.properties.with('origin', null)));
  expect(transaction.environments.get('default', 'a')?.bytes[0]).toBe(1);
});

test('equal properties are no change', () => {
  const transaction = beginAtLevel(levelMax);
  create(transaction, placed);
  expect(edit(transaction, 'a', (draft) => (draft.properties = none.with('origin', value.slice())))).toBeNull();
});

test('a tombstone has the properties that its deletion sets, and the next incarnation begins without them', () => {
  const transaction = beginAtLevel(levelMax);
  create(transaction, none.with('parents', value));
  edit(transaction, 'a', (draft) => {
    draft.delete();
    draft.properties = draft.properties.with('origin', value);
  });
  const deleted = transaction.environments.get('default', 'a')!;
  expect([deleted.tombstone?.deleteRevision, shown(deleted.properties)]).toEqual([2, shown(placed)]);
  edit(transaction, 'a', (draft) => draft.create());
  expect(transaction.environments.get('default', 'a')?.properties.isEmpty).toBe(true);
});

test('past states, changes and the size of the state contain the properties, also across keyframes and incarnations', () => {
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.constantFrom(1, 3000).map((bytes) => ({ kind: 'set' as const, bytes })) },
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constant('property' as const),
        name: fc.constantFrom(...names),
        value: fc.option(fc.uint8Array({ maxLength: 200, size: 'max' }), { freq: 3 }),
      }),
    },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('delete' as const, 'recreate' as const) }) },
  );
  fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 80, size: 'max' }), (steps) => {
      const tables = new MemoryTables();
      const transaction = beginAtLevel(levelMax, tables);
      // By revision. Undefined while the environment does not exist.
      const states: (PropertySection | undefined)[] = [undefined];
      for (const [place, operation] of steps.entries()) {
        let expected: PropertySection | undefined = states.at(-1) ?? none;
        if (operation.kind === 'property') expected = expected.with(operation.name, operation.value);
        else if (operation.kind !== 'set') expected = operation.kind === 'delete' ? undefined : none;
        const revision = edit(transaction, 'a', (draft) => {
          if (operation.kind === 'delete' || operation.kind === 'recreate') draft.delete();
          if (operation.kind !== 'delete' && !draft.exists) draft.create();
          if (operation.kind === 'set') draft.setVariable(plain('A', `${place}`.padEnd(operation.bytes)));
          if (operation.kind === 'property') draft.properties = draft.properties.with(operation.name, operation.value);
        });
        if (revision !== null) states.push(expected);
        expect(shown(states.at(-1))).toBe(shown(expected));
      }
      const row = transaction.environments.get('default', 'a');
      const revisions = states.map((_, revision) => revision as Revision);
      const past = revisions.map((revision) => environmentAt(tables, 'default', 'a', row, revision, 0 as Revision));
      expect(past.map((environment) => shown(environment?.properties))).toEqual(states.map(shown));
      const changes = revisions.slice(1).map((revision) => readChange(tables, { revision, ordinal: 0 })!);
      const sides = states.map((properties) => shown(properties ?? none));
      expect(changes.map((change) => shown(change.propertiesBefore))).toEqual(sides.slice(0, -1));
      expect(changes.map((change) => shown(change.propertiesAfter))).toEqual(sides.slice(1));
      transaction.finish();
      expect(transaction.progress.stateBytes).toBe(countSize(tables));
    }),
    { numRuns: 40 },
  );
});

describe('data of a later version is refused', () => {
  const tables = new MemoryTables();
  const row = create(beginAtLevel(levelMax, tables), placed).bytes;
  const change = tables.range('changes', { limit: 1 })[0]!.value;

  test.each([
    // The second column is the distance of the changed byte from the value of the property.
    ['an unknown version', 3, 'unknown version'],
    ['an unknown property', 2, 'unknown property 99'],
  ])('every reader refuses a section with %s', (_what, distance, message) => {
    const changed = (bytes: Uint8Array): Uint8Array => bytes.with(Buffer.from(bytes).indexOf(value) - distance, 99);
    for (const read of [
      () => new EnvironmentRow('default', 'a', changed(row)),
      () => readLive('default', 'a', changed(row)),
      () => new ChangeReader({ revision: 1 as Revision, ordinal: 0 }, changed(change)),
      () => new StateCheck().add('environments', Uint8Array.of(1), changed(row)),
    ]) {
      expect(read).toThrow(MalformedBytes);
      expect(read).toThrow(message);
    }
  });

  test.each([
    ['no property', [1]],
    ['a property twice', [1, 1, 0, 1, 0]],
    ['an incomplete value', [1, 1, 2, 0]],
  ])('a section with %s is refused', (_what, bytes) => {
    expect(() => PropertySection.read(new ByteReader(Uint8Array.of(bytes.length, ...bytes)))).toThrow(MalformedBytes);
  });

  test('a variable with an unknown flag is refused, and not written again without it', () => {
    const writer = new ByteWriter();
    writeVariable(writer, { ...plain('A', '1'), changedRevision: 1 as Revision });
    // The flags follow the length of the variable, the length of its name, and the name.
    expect(() => cursorOn(writer.take().with(3, 0x40)).variable()).toThrow(MalformedBytes);
  });
});
