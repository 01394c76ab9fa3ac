/** Runs Jest: `npm test -- [OPTION…] [FILE…]`, with the options of options.ts and those of Jest. */
import { resolve } from 'node:path';

import { buildArgv, run } from 'jest';

import { chooseSuites, describeChoice, filesChangedSince } from './changed.ts';
import { problemOfOptions, testOptions } from './options.ts';
import { allSuites } from './tier.ts';

function refuse(problem) {
  process.stderr.write(`${problem}\n`);
  process.exit(2);
}

/** The arguments for Jest that select the suites. */
function selection(files) {
  const { tiers, changedSince } = testOptions;
  if (changedSince === undefined)
    return tiers === undefined && files.length > 0 ? [] : [`--filter=${import.meta.dirname}/tier-filter.cjs`];
  if (tiers !== undefined || files.length > 0)
    refuse('test:changed chooses the suites itself, so it takes no file and no tier. To name a commit, use --since=COMMIT.');
  const changedFiles = filesChangedSince(changedSince);
  if (changedFiles === 'no-clone') refuse('test:changed needs Git and a clone. Without them, run npm test.');
  if (changedFiles === 'no-commit') refuse(`--since=${changedSince} is no commit of this clone. Name one, such as --since=main.`);
  const choice = chooseSuites(changedFiles, allSuites());
  process.stderr.write(`Files changed since ${changedSince}: ${changedFiles.length}\n${describeChoice(choice)}\n\n`);
  return ['--runTestsByPath', ...choice.suites];
}

const problem = problemOfOptions();
if (problem !== null) refuse(problem);
const { isFull, jestArgs } = testOptions;
const { _: files } = await buildArgv(jestArgs);

if (isFull) process.env.ENV_CLI_TEST_FULL = 'true';
// Tests start thousands of processes and threads, which then compile each file only once.
process.env.NODE_COMPILE_CACHE ??= resolve('.cache', 'compiled');
process.env.NODE_ENV ??= 'test';
await run([...jestArgs, ...selection(files)]);
