import { expect, test } from '@jest/globals';
import { ByteReader, ByteWriter } from '@env-cli/support';
import * as fc from 'fast-check';

import { SessionResults } from './session-results.ts';
import type { Revision } from './revision.ts';

test('session results equal those of a map, and their encoding does not depend on the order of insertion', () => {
  const step = fc.record({ sequence: fc.integer({ min: 1, max: 60 }), drop: fc.boolean() });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
      const results = new SessionResults();
      const naive = new Map<number, number>();
      let below = 0;
      for (const { sequence, drop } of steps) {
        if (drop) {
          below = Math.max(below, Math.floor(sequence / 2));
          results.dropBelow(below);
          for (const sequenceKept of naive.keys()) if (sequenceKept < below) naive.delete(sequenceKept);
        } else if (sequence >= below && !naive.has(sequence)) {
          results.add(sequence, { code: sequence % 7, revision: (sequence * 3) as Revision }, 2 ** 32 - sequence);
          naive.set(sequence, sequence * 3);
        }
      }
      expect(results.size).toBe(naive.size);
      for (let sequence = 1; sequence <= 60; sequence++) {
        const revision = naive.get(sequence);
        expect(results.get(sequence)?.revision).toBe(revision);
        expect(results.fingerprintOf(sequence)).toBe(revision === undefined ? 0 : 2 ** 32 - sequence);
      }
      for (const withFingerprints of [false, true]) {
        const bytes = new ByteWriter();
        results.encode(bytes, withFingerprints);
        const encoded = bytes.take();
        const again = new ByteWriter();
        SessionResults.decode(new ByteReader(encoded), withFingerprints).encode(again, withFingerprints);
        expect(again.take()).toEqual(encoded);
      }
    }),
  );
});
