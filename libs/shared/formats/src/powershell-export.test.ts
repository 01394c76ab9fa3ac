import { expect, test } from '@jest/globals';

import { formatExport } from './export-format.ts';
import { exportWarnings } from './export-warnings.ts';

test.each([
  ['A', "it's $HOME\\", "$env:A = 'it''s $HOME\\'\n"],
  ['a.b-c', '1', "${env:a.b-c} = '1'\n"],
  ['A', '’\n\\n', "$env:A = [regex]::Unescape('\\u2019\\u000a\\u005cn')\n"],
])('%s=%j is one line of ASCII for PowerShell', async (name, value, line) => {
  expect(await formatExport([{ name, value }], 'powershell')).toBe(line);
});

test.each([
  ['A', 'a\0', 'zero byte'],
  ['A}', '', 'not a valid name'],
])('%s=%j is refused for PowerShell', async (name, value, reason) => {
  await expect(formatExport([{ name, value }], 'powershell')).rejects.toThrow(reason);
});

test('an export for PowerShell names empty values, and values that another spelling of their name replaces', () => {
  const variables = Object.entries({ A: '1', B: '1', C: '', a: '2', b: '1' }).map(([name, value]) => ({ name, value }));
  expect(exportWarnings(variables, 'powershell')).toEqual([
    expect.stringContaining('empty value: C.'),
    expect.stringContaining('replaces A.'),
  ]);
});
