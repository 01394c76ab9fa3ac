import { expect, test } from '@jest/globals';

import type { CloudProvider } from '../provider.ts';
import { probeTarget } from '../testing/probe-target.ts';

const timedOut = { class: 'timed-out', message: 'no response', retryAfterMs: null } as const;

test.each([
  ['was acknowledged', null, 'ok ok failed failed failed', 'exists'],
  ['timed out', timedOut, 'ok failed not-checked not-checked not-checked', 'unknown'],
])('a test names a probe whose creation %s, and that the target does not show yet', async (_how, failure, results, state) => {
  const provider: CloudProvider = {
    limits: { callMsMax: 1, callsPerSecond: 1, callsBurst: 1, deliveriesMax: 1, perMember: false },
    render: (key, variables) =>
      variables.map(({ name, value }) => ({ key, variables: [name], content: { kind: 'value', bytes: value } })),
    read: async () => ({ keys: [] }),
    apply: (steps, calls) => calls.write(async () => steps.map(({ key }) => ({ key, failure, version: '' }))),
    countOwned: async () => 0,
    ownedEnvironments: async function* () {},
    close: async () => {},
  };
  const definition = { provider: 'late', targetKey: 'late', options: [], layout: 'blob' } as const;
  expect(await probeTarget({ definition, open: () => provider })).toMatchObject({ results, remaining: [{ state }] });
});
