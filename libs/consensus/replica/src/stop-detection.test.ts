import { expect, test } from '@jest/globals';

import { detectStop, type PortState } from './stop-detection.ts';

const never = Infinity;
const cases: [rule: string, states: PortState[], mayHaveProxy: boolean, connectedAfterProbes: number, reports: number][] = [
  ['has stopped if its port refuses a connection', ['refused'], false, never, 1],
  ['has stopped if its listener closes after its connections', ['closed', 'refused'], false, never, 1],
  ['may run if its port accepts a connection or does not reply', ['silent'], false, never, 0],
  ['may run if its port closes three connections', ['closed', 'closed', 'closed'], false, never, 0],
  ['runs if it connects during the probe', ['refused'], false, 1, 0],
  ['is not probed while its other stream is open', [], false, 0, 0],
  ['is not probed behind a proxy', [], true, never, 0],
];

test.each(cases)('a peer whose stream has closed %s', (_rule, states, mayHaveProxy, connectedAfterProbes, reports) => {
  const counts = { probes: 0, reports: 0 };
  detectStop({
    mayHaveProxy,
    isConnected: () => counts.probes >= connectedAfterProbes,
    probe: (done) => done(states[counts.probes++] ?? 'refused'),
    stopped: () => counts.reports++,
  });
  expect(counts).toEqual({ probes: states.length, reports });
});
