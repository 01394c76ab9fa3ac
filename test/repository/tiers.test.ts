import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';

import { expect, test } from '@jest/globals';

import { tierOf, unusedPatterns } from '../support/tiers.ts';

const files = globSync('{apps,deploy,libs,test,tools}/**/*.test.{ts,js,mjs,cjs}', {
  exclude: ['**/node_modules/**', '**/dist/**'],
}).toSorted();
const tiers = new Map(files.map((file) => [file, tierOf(file)]));
const filesOf = (tier: string | null): string[] => files.filter((file) => tiers.get(file) === tier);

/** The files that `npm test` would run with these arguments. */
function listed(...args: readonly string[]): string[] {
  const { stdout } = spawnSync(process.execPath, ['tools/tests/test.mjs', '--listTests', ...args], { encoding: 'utf8' });
  return (stdout.match(/.+/g) ?? []).map((path) => relative('.', path)).toSorted();
}

test('every test file belongs to a tier of test/support/tiers.ts, and Jest finds it', () => {
  expect(filesOf(null)).toEqual([]);
  expect(listed('--tier=all')).toEqual(files);
});

test('every pattern of a tier matches a test file', () => {
  expect(unusedPatterns(files)).toEqual([]);
});

test('npm test runs the tier quick, or the given files of any tier', () => {
  expect(listed()).toEqual(filesOf('quick'));
  expect(listed('test/audit/collector')).toEqual(['test/audit/collector.test.ts']);
});

test('the parts of the nightly run together contain each suite once', () => {
  expect(['1/2', '2/2'].flatMap((part) => listed('--tier=all', `--shard=${part}`)).toSorted()).toEqual(files);
});

test('no suite of the tier quick can be skipped or names a program that a machine may lack', () => {
  const requirement = /(describe|test)\.skip|OrSkip\(|describeWhere\(|'openssl'|TestAuthority|selfSigned\(/;
  const others = filesOf('quick').filter((file) => file !== 'test/repository/tiers.test.ts');
  expect(others.filter((file) => requirement.test(readFileSync(file, 'utf8')))).toEqual([]);
});
