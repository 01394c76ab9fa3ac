import { relative } from 'node:path';

import Sequencer from '@jest/test-sequencer';

import { costOf } from './costs.ts';

const durationOf = ({ path }) => costOf(relative('.', path)).duration;

/** Starts the longest suites first. If one of them started last, the other workers would be idle meanwhile. */
export default class LongestFirst extends Sequencer {
  sort(tests) {
    return tests.toSorted((a, b) => durationOf(b) - durationOf(a));
  }
}
