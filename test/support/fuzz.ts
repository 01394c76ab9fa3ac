import { randomInt } from 'node:crypto';

import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

/** `FUZZ_SECONDS=N` runs each file of fuzz tests for N seconds, with a random seed. `FUZZ_SEED` repeats such a run. */
const seconds = Number(process.env['FUZZ_SECONDS'] ?? 0);
const seed = Number(process.env['FUZZ_SEED'] ?? (seconds > 0 ? randomInt(2 ** 31) : 1));
/** Time for the last input, and to shrink one that fails. */
const graceMs = 120_000;

/** Number of fuzz tests in each file. They share its time. */
const testCounts = new Map<string | undefined, number>();

/**
 * Defines a test that calls `check` with generated inputs. By default, it uses the same `runs` inputs each time.
 *
 * `check` reports a fault by throwing. The failure shows the seed and the smallest input that fails.
 */
export function fuzz<Input>(
  title: string,
  inputs: fc.Arbitrary<Input>,
  check: (input: Input) => void | Promise<void>,
  runs: number = 500,
): void {
  const { testPath } = expect.getState();
  testCounts.set(testPath, (testCounts.get(testPath) ?? 0) + 1);
  const run = async (): Promise<void> => {
    const limits =
      seconds > 0
        ? { numRuns: Infinity, plugins: [fc.interruptAfterTimeLimit((seconds * 1_000) / testCounts.get(testPath)!)] }
        : { numRuns: runs };
    let count = 0;
    const property = fc.asyncProperty(inputs, async (input) => {
      count++;
      await check(input);
    });
    await fc.assert(property, { seed, ...limits });
    if (seconds > 0) process.stderr.write(`FUZZ_SEED=${seed}: ${count} inputs: ${title}\n`);
  };
  // oxlint-disable-next-line jest/expect-expect, jest/valid-title
  test(title, run, seconds * 1_000 + graceMs);
}

/** Bytes at which lengths and variable-length integers change their meaning. */
const edgeByte = fc.constantFrom(0, 1, 0x7f, 0x80, 0xff);
const anyByte = fc.oneof(edgeByte, fc.nat(0xff));

/** Valid encodings with one to four changes: bytes are replaced, inserted, removed or repeated, or the end is cut off. */
export function mutated(valid: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Buffer> {
  const change = fc.record({
    kind: fc.constantFrom('replace', 'replace', 'insert', 'remove', 'repeat', 'cut'),
    place: fc.noBias(fc.nat()),
    bytes: fc.oneof(fc.tuple(anyByte), fc.array(anyByte, { minLength: 1, maxLength: 10 })),
  });
  return fc.tuple(valid, fc.array(change, { minLength: 1, maxLength: 4 })).map(([original, changes]) => {
    let result = Buffer.from(original);
    for (const { kind, place, bytes } of changes) {
      const at = place % (result.length + 1);
      const end = at + bytes.length;
      const middle = {
        replace: [Buffer.from(bytes), result.subarray(end)],
        insert: [Buffer.from(bytes), result.subarray(at)],
        remove: [result.subarray(end)],
        repeat: [result.subarray(at, end), result.subarray(at)],
        cut: [],
      }[kind];
      result = Buffer.concat([result.subarray(0, at), ...middle]);
    }
    return result;
  });
}
