/**
 * Runs Jest: `npm test -- [--tier=NAME,…|all] [--full] [FILE…] [options of Jest]`. Without a tier, it runs the given files, or
 * else the tier `quick`. CONTRIBUTING.md describes the tiers.
 */
import { resolve } from 'node:path';

import { buildArgv, run } from 'jest';

import { tierNames } from '../../test/support/tiers.ts';

const given = process.argv.slice(2);
const args = given.filter((arg) => !/^--(full$|tier\b)/.test(arg));
const tierFlag = given.findLast((arg) => /^--tier\b/.test(arg));
const { _: files } = await buildArgv(args);
const chosen = tierFlag?.slice('--tier='.length) ?? (files.length > 0 ? 'all' : 'quick');

if (chosen !== 'all' && !chosen.split(',').every((name) => tierNames.includes(name))) {
  process.stderr.write(`${tierFlag} names no tier. Use --tier=NAME with ${tierNames.join(', ')} or all.\n`);
  process.exit(2);
}
if (given.includes('--full') || chosen === 'long') process.env.ENV_CLI_TEST_FULL = 'true';
// Tests start thousands of processes and threads, which then compile each file only once.
process.env.NODE_COMPILE_CACHE ??= resolve('.cache', 'compiled');
process.env.NODE_ENV ??= 'test';
process.env.ENV_CLI_TEST_TIERS = chosen;
await run([...args, ...(chosen === 'all' ? [] : ['--filter=<rootDir>/tools/tests/tier-filter.cjs'])]);
