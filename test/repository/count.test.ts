import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../kit/folder.ts';

const folder = useFolder();

const passing = {
  success: true,
  numPassedTests: 3,
  numFailedTests: 0,
  numPendingTests: 0,
  numRuntimeErrorTestSuites: 0,
  testResults: [],
};

test.each([
  ['passed', '6 passed, 0 failed', 0, passing],
  ['had failures', '6 passed, 2 failed', 1, { ...passing, success: false, numFailedTests: 2 }],
  ['could not load a suite', '6 passed, 1 failed', 1, { ...passing, success: false, numRuntimeErrorTestSuites: 1 }],
  ['skipped a test', '6 passed, 1 failed', 1, { ...passing, numPendingTests: 1 }],
  ['was interrupted', '6 passed, 1 failed', 1, { ...passing, success: false }],
  ['ran no test', '3 passed, 1 failed', 1, { ...passing, numPassedTests: 0 }],
  ['crashed', '3 passed, 1 failed', 1, null],
])('if one of two runs %s, the last line of CI is "%s"', (name, line, code, results) => {
  const paths = [join(folder, 'first.json'), join(folder, `${name}.json`)] as const;
  writeFileSync(paths[0], JSON.stringify(passing));
  if (results !== null) writeFileSync(paths[1], JSON.stringify(results));
  const { status, stdout } = spawnSync(process.execPath, ['tools/tests/count.mjs', ...paths], { encoding: 'utf8' });
  expect([stdout.trimEnd().split('\n').at(-1), status]).toEqual([line, code]);
});

test('CI names its 20 slowest suites, and each one that failed', () => {
  const testResults = Array.from({ length: 30 }, (_, n) => ({
    name: `suite-${n}`,
    startTime: 0,
    endTime: n * 1_000,
    status: n === 2 ? 'failed' : 'passed',
  }));
  const path = join(folder, 'times.json');
  writeFileSync(path, JSON.stringify({ ...passing, testResults }));
  const lines = spawnSync(process.execPath, ['tools/tests/count.mjs', path], { encoding: 'utf8' }).stdout.split('\n');
  expect([lines[1], lines[20], lines[21]]).toEqual(['    29 s  suite-29', '    10 s  suite-10', 'Failed: suite-2']);
});
