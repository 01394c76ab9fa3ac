import { expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';

import { EvictingMap } from './evicting-map.ts';

test('an evicting map keeps the entries that were set last and fit into its size', () => {
  const step = fc.record({
    kind: fc.constantFrom('set', 'set', 'set', 'set', 'delete', 'clear'),
    key: fc.nat(9),
    size: fc.nat(12),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const map = new EvictingMap<number, number>(10, (size) => size);
      let model: { readonly key: number; readonly size: number }[] = [];
      for (const { kind, key, size } of steps) {
        model = kind === 'clear' ? [] : model.filter((entry) => entry.key !== key);
        if (kind === 'set') model.push({ key, size });
        while (model.reduce((sum, entry) => sum + entry.size, 0) > 10) model.shift();
        if (kind === 'set') map.set(key, size);
        else if (kind === 'delete') map.delete(key);
        else map.clear();
        expect([...map.values()]).toEqual(model.map((entry) => entry.size));
        expect(map.oldest?.key).toBe(model[0]?.key);
        expect(map.get(key)).toBe(model.find((entry) => entry.key === key)?.size);
      }
    }),
  );
});

test('an eviction does not iterate over a Map, which would walk over its deleted entries', () => {
  const map = new EvictingMap<number, number>(100);
  const iterations = (['keys', 'values', 'entries', 'forEach', Symbol.iterator] as const).map((method) =>
    jest.spyOn(Map.prototype, method as 'keys'),
  );
  for (let key = 0; key < 1_000; key++) map.set(key, key);
  const counts = iterations.map((spy) => spy.mock.calls.length);
  jest.restoreAllMocks();
  expect(counts).toEqual([0, 0, 0, 0, 0]);
  expect(map.oldest?.key).toBe(900);
});
