import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

/** The regular expression that a file assigns to a constant. */
function patternIn(path: string, constant: string): string {
  const text = readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
  const found = new RegExp(`^(?:export )?const ${constant} = /(?<pattern>.+)/;$`, 'm').exec(text)?.groups?.['pattern'];
  if (found === undefined) throw new Error(`${path} assigns no regular expression to ${constant}`);
  return found;
}

const rules = 'libs/state/environments/src/validation/name-rules.ts';

// These workspaces cannot import the rules: see .dependency-cruiser.mjs.
test.each([
  ['libs/shared/formats/src/variable-limits.ts', 'variablePattern', patternIn(rules, 'variablePattern')],
  ['apps/cli/src/verbs/import/import-folder.ts', 'environmentPattern', patternIn(rules, 'environmentPattern')],
  // One segment of the name of an environment.
  ['libs/mirrors/providers/file/src/names.ts', 'segment', patternIn(rules, 'environmentPattern').replace(/\(\?:.*\)\*/, '')],
])('the copy of a name rule in %s is equal to the rule', (path, constant, rule) => {
  expect(patternIn(path, constant)).toBe(rule);
});
