import { expect } from '@jest/globals';

import { fuzz, mutated } from '../../../../../test/support/fuzz.ts';
import { decodedByGeneratedCode, decodedBySdk, pipelineResponses } from '../testing/pipeline-responses.ts';

function resultOf(decode: () => unknown): string {
  try {
    return JSON.stringify(decode(), (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
  } catch {
    return 'malformed';
  }
}

fuzz(
  'the SDK decodes a damaged response like protobuf-es, or refuses it',
  mutated(pipelineResponses),
  (bytes) => {
    const decoded = resultOf(() => decodedBySdk(bytes));
    const expected = resultOf(() => decodedByGeneratedCode(Buffer.from(bytes)));
    // protobuf-es accepts a field that leaves its message, and a second result of a call.
    expect(decoded === 'malformed' ? expected : decoded).toBe(expected);
  },
  2_000,
);
