import { globSync, readFileSync } from 'node:fs';
import { dirname, matchesGlob } from 'node:path';

import { expect, test } from '@jest/globals';

interface LintOverride {
  readonly files: readonly string[];
  readonly rules: Readonly<Record<string, unknown>>;
}

const listed = [...readFileSync('libs/README.md', 'utf8').matchAll(/^- `([\w/-]+)`( \(_pure_\))?:/gm)].map(([, name, mark]) => ({
  folder: `libs/${name}`,
  isPure: mark !== undefined,
}));

test('libs/README.md lists each library', () => {
  const folders = globSync('libs/{*,mirrors/providers}/*/package.json').map((path) => dirname(path));
  expect(listed.map(({ folder }) => folder).toSorted()).toEqual(folders.toSorted());
});

test.each(listed.filter(({ isPure }) => isPure))(
  '$folder has no types of Node.js, and the linter forbids its clock',
  ({ folder }) => {
    expect(JSON.parse(readFileSync(`${folder}/tsconfig.json`, 'utf8'))).toMatchObject({ compilerOptions: { types: [] } });
    const { overrides } = JSON.parse(readFileSync('.oxlintrc.json', 'utf8')) as { readonly overrides: readonly LintOverride[] };
    const applied = overrides.filter(({ files }) => files.some((pattern) => matchesGlob(`${folder}/src/index.ts`, pattern)));
    // The last override wins.
    expect(applied.at(-1)?.rules['no-restricted-globals']).toContain('Date');
  },
);
