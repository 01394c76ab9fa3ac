import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { expect, test } from '@jest/globals';

import { plantedBugs } from './planted-bugs.ts';

export function plantedBugTests(bugs: typeof plantedBugs): void {
  test.each(bugs)('the sequences find the planted bug: $name', async ({ name, rule }) => {
    const args = ['--conditions=@env-cli/source', 'test/mirrors/sequences/planted-child.ts', name];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    expect(JSON.parse(stdout)).toMatchObject({ rule });
  });
}
