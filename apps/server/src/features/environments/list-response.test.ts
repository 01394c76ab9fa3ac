import { Environments, View } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Callers } from '../../calls/callers/callers.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';

let api: InProcessApi;

beforeAll(async () => {
  const faults = { unexpected: () => undefined, broken: () => undefined };
  api = await InProcessApi.of(FakeMember.alone(), { deadlineMs: 60_000, faults, hasTls: true });
  for (let n = 0; n < 20; n++)
    await api.call(
      Environments.method.write,
      { operations: [setOperation(`app/${n}`, { A: `${n}`.padEnd(200_000, 'x') }, true)] },
      'ann',
    );
  // The turns of `bulk` end after each environment, and those of `whole` never.
  Object.defineProperty(api.modules.get(Callers).turnsOf('bulk'), 'hasTime', { value: false });
  Object.defineProperty(api.modules.get(Callers).turnsOf('whole'), 'hasTime', { value: true });
});
afterAll(() => api.close());

test.each([
  ['its requested size', 10, 10],
  ['the limit of a response', 100, 15],
])('a page that takes many turns lets other calls pass, and is the same page up to %s', async (_limit, pageSize, count) => {
  const request = { pageSize, options: { view: View.FULL } };
  const order: string[] = [];
  const [inTurns, whole] = await Promise.all(
    ['bulk', 'whole'].map((caller) => api.call(Environments.method.list, request, caller).finally(() => order.push(caller))),
  );
  expect([order, whole!.environments.length]).toEqual([['whole', 'bulk'], count]);
  expect(inTurns).toEqual(whole);
});
