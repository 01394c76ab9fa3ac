import { setImmediate as nextTurn } from 'node:timers/promises';

import { create } from '@bufbuild/protobuf';
import { WriteRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import type { WriteCallbacks } from '../../../calls/writes/writes.ts';
import { setOperation } from '../../../testing/operations.ts';
import { sliceValuesMax, writeInSlices } from './write-slices.ts';

test('a slice waits until the previous one has started, so that it cannot overtake it', async () => {
  const values = Object.fromEntries(Array.from({ length: sliceValuesMax }, (_, at) => [`V${at}`, 'x']));
  const request = create(WriteRequestSchema, { operations: [setOperation('app', values, true)] });
  const slices: WriteCallbacks[] = [];
  const starting = writeInSlices(
    { writeAll: (_context, _requests, callbacks) => void slices.push(callbacks) },
    {} as CallContext,
    [request, request, request, request],
    { done: () => undefined, failed: () => undefined },
  );
  for (const count of [1, 2, 3, 4]) {
    for (let turn = 0; turn < 3; turn++) await nextTurn();
    expect(slices).toHaveLength(count);
    slices.at(-1)!.started!();
  }
  await starting;
});
