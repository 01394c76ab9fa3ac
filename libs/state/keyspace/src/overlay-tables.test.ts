import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { MemoryTables } from './memory-tables.ts';
import { OverlayTables } from './overlay-tables.ts';
import type { Tables } from './tables.ts';

const bytes = fc.nat(9).map((byte) => Uint8Array.of(byte));
const writes = fc.array(fc.tuple(bytes, fc.option(bytes, { freq: 2 })), { maxLength: 15 });
const ranges = fc.record({ from: bytes, to: bytes, reverse: fc.boolean(), limit: fc.nat(6) }, { requiredKeys: ['limit'] });

function written<T extends Tables>(tables: T, rows: readonly (readonly [Uint8Array, Uint8Array | null])[]): T {
  for (const [key, value] of rows) {
    if (value === null) tables.remove('changes', key);
    else tables.put('changes', key, value);
  }
  return tables;
}

test('an overlay reads like a changed copy, and leaves its base unchanged', () => {
  fc.assert(
    fc.property(writes, writes, ranges, bytes, (earlier, later, range, key) => {
      const base = written(new MemoryTables(), earlier);
      const before = base.range('changes', { limit: 10 });
      const [copy, overlay] = [written(base.clone(), later), written(new OverlayTables(base), later)];
      expect([overlay.range('changes', range), overlay.get('changes', key)]).toEqual([
        copy.range('changes', range),
        copy.get('changes', key),
      ]);
      expect(base.range('changes', { limit: 10 })).toEqual(before);
    }),
    { numRuns: 500 },
  );
});
