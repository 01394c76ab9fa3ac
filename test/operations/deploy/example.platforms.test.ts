import { randomUUID } from 'node:crypto';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { describe, expect, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';

const examples = globSync('deploy/*.toml');
const folder = useFolder();

describe('example configuration files', () => {
  test('deploy contains example configuration files', () => expect(examples.length).toBeGreaterThan(0));

  test.each(examples)('the example configuration %s is valid with ids for its placeholders', async (example) => {
    const file = join(folder, basename(example));
    writeFileSync(file, readFileSync(example, 'utf8').replaceAll(/your-(?:subscription|tenant)-id/g, randomUUID()));
    const { stdout } = await runProgram([process.execPath, 'dist/lib/main.js', '--config', file, '--print-config']);
    expect(stdout).toContain('member_id = 1');
  });
});
