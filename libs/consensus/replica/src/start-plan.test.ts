import { expect, test } from '@jest/globals';
import type { Index, Term } from '@env-cli/raft';

import type { LogContents } from './ports.ts';
import { planStart } from './start-plan.ts';

/** Entries 11 to 20: 11 to 15 of term 2, 16 to 20 of term 4. Earlier entries are compacted. The current term is 5. */
const log = {
  hardState: { term: 5, votedFor: 3 },
  previous: { index: 10, term: 2 },
  lastIndex: 20,
  termRuns: [
    { firstIndex: 11, term: 2 },
    { firstIndex: 16, term: 4 },
  ],
  configurations: [12, 18],
} as unknown as LogContents;
const configuration = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], learnersJoining: [] };

test.each([
  // why                                                     applied  of term  plan
  ['a state at the start of the log can be used', 10, 2, 'start'],
  ['a state within the log can be used', 17, 4, 'start'],
  ['a state at the end of the log can be used', 20, 4, 'start'],
  ['a state that is older than the first entry of the log is refused', 9, 2, 'refused'],
  ['a log that is older than the state is reset, as after an interrupted snapshot installation', 25, 5, 'reset-log'],
  ['a log with another term at the applied index is reset, because the snapshot replaced its entries', 17, 5, 'reset-log'],
  ['a state with a higher term than the log is refused', 25, 6, 'refused'],
] as const)('%s', (_why, appliedIndex, appliedTerm, kind) => {
  const plan = planStart(log, { appliedIndex, appliedTerm, configuration, configurationIndex: 0 });
  expect(plan.kind).toBe(kind);
  if (plan.kind !== 'reset-log') return;
  // The vote is kept, and the log begins after the state.
  expect(plan.initial.log).toEqual({
    hardState: log.hardState,
    previous: { index: appliedIndex as Index, term: appliedTerm as Term },
    lastIndex: appliedIndex,
    termRuns: [],
    configurations: [],
  });
});
