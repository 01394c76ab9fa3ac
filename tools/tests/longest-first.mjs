import { relative } from 'node:path';

import Sequencer from '@jest/test-sequencer';

import { longestFirst } from '../../test/support/longest-suites.ts';

/** Runs the longest suites first. The other suites keep jest's order: failed, slow and large suites first. */
export default class LongestFirst extends Sequencer {
  sort(tests) {
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the sequencer's method, not the method of an array
    const asUsual = super.sort(tests);
    return longestFirst(asUsual, ({ path, context }) => relative(context.config.rootDir, path));
  }
}
