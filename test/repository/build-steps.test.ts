import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

/** Runs a module. The tools are plain JavaScript, so they run in a process of their own. */
function runModule(code: string): { readonly stdout: string; readonly stderr: string } {
  return spawnSync(process.execPath, ['--input-type=module', '--eval', code], { encoding: 'utf8' });
}

test('a step of verify that fails is named with its output, and the other steps still run', () => {
  const { stdout, stderr } = runModule(`
    import { runSteps } from './tools/checks/steps.mjs';
    const steps = {
      types: [[process.execPath, '-e', 'console.log(6 * 7); process.exit(1)'], [process.execPath, '-p', '"never"']],
      missing: [['no-such-program']],
      format: [[process.execPath, '-e', '']],
    };
    console.log(await runSteps('verify', steps, (name) => console.log(name)));`);
  expect(stdout).toBe('format\nfalse\n');
  expect(stderr).toMatch(/verify: types failed: .*\n42\n/);
  expect(stderr).toMatch(/verify: failed steps: (types, missing|missing, types)\./);
  expect(stderr).not.toContain('never');
});

test('a step of the build runs again after a change of its inputs, and after a failure with other inputs', () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-stamp-'));
  const { stdout } = runModule(`
    import { createHash } from 'node:crypto';
    import { once } from './tools/setup/stamps.mjs';
    for (const input of ['a', 'a', 'b', 'broken', 'b']) {
      await once(${JSON.stringify(join(folder, 'stamp'))}, createHash('sha256').update(input), () => {
        console.log(input);
        if (input === 'broken') throw new Error(input);
      }).catch(() => undefined);
    }`);
  rmSync(folder, { recursive: true });
  expect(stdout).toBe('a\nb\nbroken\nb\n');
});
