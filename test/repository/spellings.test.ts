import { globSync, readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

const hiddenSpelling =
  /(env-cli |commandOf\(')((grant|revoke|block|unblock)\b|cluster snapshot)|--(why|days|apply)\b|env-cli .*--token |placement move .*--force ['A-Z]/;

/** They declare the hidden spellings, test them, or explain the change. */
const exceptions = /\.test\.tsx?$|(released-spellings|backup-commands)\.ts$|upgrading\.md$/;

test('messages, the console, alert rules and the manual propose no hidden spelling of the command line', () => {
  const files = globSync([
    '{apps,libs/*,libs/*/*}/*/src/**/*.{ts,tsx}',
    'deploy/**/*.{yaml,yml,txt,md}',
    'docs/*.md',
    'README.md',
  ]);
  expect(files.length).toBeGreaterThan(500);
  const found = files
    .filter((file) => !exceptions.test(file))
    .flatMap(
      (file) =>
        hiddenSpelling
          .exec(readFileSync(file, 'utf8'))
          ?.slice(0, 1)
          .map((words) => `${file}: ${words}`) ?? [],
    );
  expect(found).toEqual([]);
});
