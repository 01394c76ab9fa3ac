import { expect, test } from '@jest/globals';

import { exportWarnings } from './export-warnings.ts';

const warningsOf = (values: Readonly<Record<string, string>>): readonly string[] =>
  exportWarnings(
    Object.entries(values).map(([name, value]) => ({ name, value })),
    'dotenv',
  );

test.each<[Record<string, string>, string[]]>([
  [{ A: "it's 5", B: 'two\nlines', C: 'C:\\data' }, []],
  [{ KEY: 'otter$river9' }, ["Next.js and Vite would misread KEY in the format dotenv. Use 'env-cli run' there."]],
  [{ URL: '${}' }, ['python-dotenv would misread URL in the format dotenv. Use the format json there.']],
  [{ 'a.b': '1' }, ['sh and systemd would misread a.b in the format dotenv. Use the format json there.']],
])('the warnings for a dotenv export of %j name the reader, the variable and a format that works', (values, warnings) => {
  expect(warningsOf(values)).toEqual(warnings);
});
