import { expect, test } from '@jest/globals';

import { RouterSequence, type Step } from './router-sequences.ts';

const script = (text: string): Step[] => text.split('; ').map((step) => step.split(/(?<!back) /) as unknown as Step);

test.each([
  [
    'a restored home takes no client back before it has rejoined',
    'write; reach us; settle; reach eu; settle; get; restore eu; get; settle; restart; get; settle',
  ],
  [
    'a client of a copy that is cut off admits its age, and leaves for the home',
    'reach us; get; restart; settle; cut us; write; get; settle; reach us eu; settle',
  ],
  [
    'clients follow a completed restore that has lost a write',
    'reach eu; cut eu; write; settle; get; restore eu; get; rejoin; settle; get',
  ],
])('%s', (_rule, steps) => expect(RouterSequence.run(script(steps))).resolves.toBeUndefined(), 300_000);
