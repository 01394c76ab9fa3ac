import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, describe, expect, test } from '@jest/globals';

const examples = globSync('deploy/*.toml');
const folder = mkdtempSync(join(tmpdir(), 'env-cli-examples-'));

afterAll(() => rmSync(folder, { recursive: true }));

describe('example configuration files', () => {
  test('deploy contains example configuration files', () => expect(examples.length).toBeGreaterThan(0));

  test.each(examples)('the example configuration %s is valid with ids for its placeholders', async (example) => {
    const file = join(folder, basename(example));
    writeFileSync(file, readFileSync(example, 'utf8').replaceAll(/your-(?:subscription|tenant)-id/g, randomUUID()));
    const { stdout } = await promisify(execFile)(process.execPath, ['dist/lib/main.js', '--config', file, '--print-config']);
    expect(stdout).toContain('member_id = 1');
  });
});
