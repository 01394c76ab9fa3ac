import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';

import { expect, test } from '@jest/globals';

import { tierOf } from '../../tools/tests/tier.ts';

const files = globSync('{apps,deploy,libs,test,tools}/**/*.test.{ts,js,mjs,cjs}', {
  exclude: ['**/node_modules/**', '**/dist/**'],
}).toSorted();
const filesOf = (tier: string): string[] => files.filter((file) => tierOf(file) === tier);

/** The files that `npm test` would run with these arguments. */
function listed(...args: readonly string[]): string[] {
  const { stdout } = spawnSync(process.execPath, ['tools/tests/test.mjs', '--listTests', ...args], { encoding: 'utf8' });
  return (stdout.match(/.+/g) ?? []).map((path) => relative('.', path)).toSorted();
}

test('Jest finds every test file', () => {
  expect(listed('--tier=all')).toEqual(files);
});

test('the name of a test file has at most one tier, at its end', () => {
  expect(files.filter((file) => !/\/[\w-]+(\.controller|\.fuzz)?(\.(system|platforms|long))?\.test\.ts$/.test(file))).toEqual([]);
});

test('npm test runs the tier quick, or the given files of any tier', () => {
  expect(listed()).toEqual(filesOf('quick'));
  expect(listed('test/security/audit/collector')).toEqual(['test/security/audit/collector.long.test.ts']);
});

test('the parts of the nightly run together contain each suite once', () => {
  expect(['1/2', '2/2'].flatMap((part) => listed('--tier=all', `--shard=${part}`)).toSorted()).toEqual(files);
});

test('no suite of the tier quick can be skipped or names a program that a machine may lack', () => {
  const requirement = /(describe|test)\.skip|OrSkip\(|describeWhere\(|'openssl'|TestAuthority|selfSigned\(/;
  expect(filesOf('quick').filter((file) => requirement.test(readFileSync(file, 'utf8')))).toEqual([]);
});
