/** Runs Jest: `npm test -- [OPTION…] [FILE…]`, with the options of options.ts and those of Jest. */
import { resolve } from 'node:path';

import { buildArgv, run } from 'jest';

import { problemOfOptions, testOptions } from './options.ts';

const problem = problemOfOptions();
if (problem !== null) {
  process.stderr.write(`${problem}\n`);
  process.exit(2);
}
const { tiers, isFull, jestArgs } = testOptions;
const { _: files } = await buildArgv(jestArgs);

if (isFull) process.env.ENV_CLI_TEST_FULL = 'true';
// Tests start thousands of processes and threads, which then compile each file only once.
process.env.NODE_COMPILE_CACHE ??= resolve('.cache', 'compiled');
process.env.NODE_ENV ??= 'test';
await run([...jestArgs, ...(tiers === undefined && files.length > 0 ? [] : [`--filter=${import.meta.dirname}/tier-filter.cjs`])]);
