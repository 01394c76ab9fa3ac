import { readdirSync, readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

const sourceOf = (file: string) => readFileSync(`libs/clients/client/src/${file}`, 'utf8');

test('the package exports the types of the options of all mirrors', () => {
  const files = readdirSync('libs/clients/client/src/mirrors').filter((file) => /^mirror-[a-z]+\.ts$/.test(file));
  const types = files.flatMap((file) =>
    [...sourceOf(`mirrors/${file}`).matchAll(/^export interface (\w+Options)\b/gm)].map(([, name]) => name!),
  );
  const exported = new Set(sourceOf('index.ts').match(/\w+/g));
  expect(types).toContain('AzureKeyVaultOptions');
  expect(types.filter((name) => !exported.has(name))).toEqual([]);
});
