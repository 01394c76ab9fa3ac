import { expect, test } from '@jest/globals';

import { exportWarnings } from './export-warnings.ts';

const warningsOf = (values: Readonly<Record<string, string>>): readonly string[] =>
  exportWarnings(
    Object.entries(values).map(([name, value]) => ({ name, value })),
    'dotenv',
  );

test.each<[Record<string, string>, string[]]>([
  [{ A: "it's 5$", B: 'two\nlines', C: 'C:\\data' }, []],
  [{ KEY: 'otter$river9' }, ["Next.js and Vite would misread KEY in the format dotenv. Use 'env-cli run' there."]],
  [{ SHARE: '\\\\files\\shop' }, ['python-dotenv would misread SHARE in the format dotenv. Use the format json there.']],
  [{ PASSWORD: 'abc\\' }, ['systemd would misread PASSWORD in the format dotenv. Use the format systemd there.']],
  [{ 'a.b': '1' }, ['sh and systemd would misread a.b in the format dotenv. Use the format json there.']],
  [
    { PASSWORD: "it's$5", SENDER: '{"name":"O\'Hara"}' },
    [
      'Node.js and dotenv of npm would misread PASSWORD and SENDER in the format dotenv. Use the format json there.',
      "Next.js and Vite would misread SENDER in the format dotenv. Use 'env-cli run' there.",
      'python-dotenv would misread PASSWORD in the format dotenv. Use the format json there.',
    ],
  ],
])('the warnings for a dotenv export of %j name the reader, the variable and a format that works', (values, warnings) => {
  expect(warningsOf(values)).toEqual(warnings);
});
