import { globSync, readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

/** A size such as `40`, `2 * limit` or `seedsMin`, or a new seed. Zero is no size, because it would omit a step. */
const number = String.raw`(?:[1-9][\d_]*(?: (?:\*\*?|[+/-]) \w+)*|\w+Min|Date\.now\(\))`;
const allowed = new RegExp(String.raw`import \{ isFullRun \}|isFullRun\s+\? ${number}\s+: ${number}(?=\s*[,;)}\]])`, 'g');
/** With `--full`, the kit runs the same tests on processes with the settings of production. */
const exceptions = [
  'test/kit/cluster.ts',
  'test/support/cluster.ts',
  'test/support/full-run.ts',
  'test/repository/full-run.test.ts',
];

function otherUses(source: string): string[] {
  return source.replaceAll(allowed, '').match(/^.*(isFullRun|env\W+ENV_CLI_TEST_FULL).*/gm) ?? [];
}

test('a full run only chooses sizes and seeds, so slow tests need a file NAME.long.test.ts', () => {
  const files = globSync('{apps,libs,test}/**/*.{ts,tsx,mjs}', { exclude: (path) => /\b(node_modules|dist)$/.test(path) });
  expect(files).toEqual(expect.arrayContaining(exceptions));
  const found = files
    .filter((file) => !exceptions.includes(file))
    .flatMap((file) => otherUses(readFileSync(file, 'utf8')).map((line) => `${file}: ${line.trim()}`));
  expect(found).toEqual([]);
});

test.each([
  'if (!isFullRun) return;',
  'const stores = isFullRun ? all : few;',
  'builds.slice(isFullRun ? 0 : -1);',
  'const writes = isFullRun ? 76 : 0;',
  "import { isFullRun as isLong } from './full-run.ts';",
  "if (process.env['ENV_CLI_TEST_FULL']) rareCases();",
])('the check of full runs finds %s', (line) => {
  expect(otherUses(line)).toEqual([line]);
});
