import { spawnSync } from 'node:child_process';

import { describe, expect, test } from '@jest/globals';

function run(...args: readonly string[]): { readonly status: number | null; readonly stdout: string; readonly stderr: string } {
  const flags = ['--conditions=@env-cli/source', '--unhandled-rejections=strict', '--disable-warning=ExperimentalWarning'];
  const child = ['libs/clients/client/src/testing/unhandled-rejections-child.ts', ...args];
  return spawnSync(process.execPath, [...flags, ...child], { encoding: 'utf8', timeout: 60_000 });
}

describe('the client causes no unhandled rejections', () => {
  test('no rejection is unhandled when connections break, members fail, calls are cancelled or clients close', () => {
    const { status, stdout, stderr } = run();
    expect(stderr).toBe('');
    expect(status).toBe(0);
    expect(stdout.trim().split('\n')).toHaveLength(7);
  });

  test('the test detects an unhandled rejection', () => {
    const { status, stderr } = run('control');
    expect(status).not.toBe(0);
    expect(stderr).toContain('an unhandled rejection');
  });
});
