import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../kit/folder.ts';

/** Each tier has three tests that pass. The variables FAILS, SKIPS, CRASHES and EXITS name the step that goes wrong. */
const npm = `
if [ "$1" = run ]; then
  step=$3
  [ $step != count ] || { shift 4; exec '${process.execPath}' '${resolve('tools/tests/count.mjs')}' "$@"; }
else
  for word; do case $word in --tier=*) step=\${word#*=} ;; --outputFile=*) file=\${word#*=} ;; esac; done
  echo "$@" >options
  until [ -z "$SLOW" ] || [ -s "$SLOW.pid" ]; do sleep 0.05; done
  count() { [ "$1" = "$step" ] && echo 2 || echo 0; }
  [ "$CRASHES" = "$step" ] || printf >"$file" '{ "success": true, "numPassedTests": 3, "numFailedTests": %s, "numPendingTests": %s,
    "numRuntimeErrorTestSuites": 0, "testResults": [] }' $(count "$FAILS") $(count "$SKIPS")
fi
echo $step >>steps
[ "$FAILS$CRASHES$EXITS" != "$step" ]`;
/** The installation that SLOW names lasts as long as the file `hold` exists. */
const installation = (name: string): string =>
  `echo $$ >${name}.pid; while [ "$SLOW" = ${name} ] && [ -e hold ]; do sleep 0.05; done; echo done; touch ${name}.done`;
const allSteps = ['build', 'pretest', 'quick', 'verify', 'verify:site', 'audit', 'system', 'platforms', 'long'];

let folder: string;
const has = (file: string): boolean => existsSync(join(folder, file));
const read = (file: string): string => (has(file) ? readFileSync(join(folder, file), 'utf8').trim() : '');

beforeEach(() => {
  folder = useFolder();
  for (const [file, script] of Object.entries({
    'bin/npm': npm,
    'bin/git': 'echo abcdef0',
    '.ci/packages': installation('packages'),
    'node_modules/.bin/node': `case "$*" in *fetch-tools*) ${installation('tools')} ;; *) [ -n "$CACHED" ] ;; esac`,
    hold: '',
  })) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  cpSync('.ci/run', join(folder, '.ci/run'));
});

function run(variables: Readonly<Record<string, string>>, ...args: readonly string[]) {
  const env = { ...variables, PATH: `${folder}/bin:${process.env['PATH']}` };
  const { status, stdout, error } = spawnSync(join(folder, '.ci/run'), args, { env, encoding: 'utf8', timeout: 30_000 });
  // A background process that keeps the output open causes a timeout too.
  if (error !== undefined) throw error;
  return { status, result: /^\d+ passed.*/ms.exec(stdout)?.[0].trim(), steps: read('steps').match(/\S+/g) ?? [] };
}

test('a green run of CI has the checks, three tiers and a turn that must end at minute 84', () => {
  expect(run({})).toEqual({ status: 0, result: '12 passed, 0 failed', steps: allSteps });
  expect(read('options')).toMatch(/--minutes-max=84 .*--turn=abcdef0/);
  expect([has('packages.done'), has('tools.done')]).toEqual([true, true]);
});

test.each([
  ['build', 'FAILS', '0 passed, 1 failed'],
  ['quick', 'FAILS', '3 passed, 2 failed'],
  ['audit', 'FAILS', '3 passed, 1 failed'],
  ['system', 'FAILS', '6 passed, 2 failed'],
  ['system', 'SKIPS', '6 passed, 2 failed'],
  ['system', 'CRASHES', '3 passed, 1 failed'],
  ['system', 'EXITS', '6 passed, 1 failed'],
  ['platforms', 'FAILS', '9 passed, 2 failed'],
  ['long', 'FAILS', '12 passed, 2 failed'],
])('CI ends after the step %s if it %s, with the line "%s"', (step, fault, result) => {
  expect(run({ [fault]: step })).toEqual({ status: 1, result, steps: allSteps.slice(0, allSteps.indexOf(step) + 1) });
});

test('a failed run of CI neither waits for apt nor interrupts it', async () => {
  expect([run({ FAILS: 'quick', SLOW: 'packages' }).status, has('packages.done')]).toEqual([1, false]);
  rmSync(join(folder, 'hold'));
  await eventually('the end of apt', () => has('packages.done'));
});

test('a failed run of CI stops the installation of the other tools', async () => {
  expect(run({ FAILS: 'quick', SLOW: 'tools' }).status).toBe(1);
  await eventually('the end of the installation', () => !existsSync(`/proc/${read('tools.pid')}/cwd`));
});

test.each([
  ['leaves out', 'missing', ''],
  ['can take', 'cached', 'yes'],
])('a turn of CI %s the GitOps controllers if their programs are %s', (_effect, state, CACHED) => {
  run({ CACHED }, '--turn=a.test.ts');
  expect(read('options')).toMatch(/--turn=abcdef0 .*--turn=a.test.ts/);
  expect(read('options').includes('--testPathIgnorePatterns=test/operator/gitops/controllers')).toBe(state === 'missing');
});

test.each([
  ['checks', ['verify', 'verify:site', 'audit'], '0 passed, 0 failed', false],
  ['quick', ['quick'], '3 passed, 0 failed', false],
  ['platforms', ['platforms'], '3 passed, 0 failed', true],
])('.ci/run %s runs only this part', (part, steps, result, installsTools) => {
  expect(run({}, part)).toEqual({ status: 0, result, steps: ['build', 'pretest', ...steps] });
  expect(has('tools.done')).toBe(installsTools);
});

test('.ci/run refuses an unknown part', () => {
  expect(run({}, 'slow')).toMatchObject({ status: 2, steps: [] });
});
