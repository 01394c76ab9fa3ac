import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { describeWhere, missingOf } from '../support/capability.ts';
import { compileSpringProgram } from './spring-program.ts';

describeWhere('the Java code of the tests', missingOf('mvn', 'javac'), () => {
  test('the Spring application compiles without a warning', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-spring-'));
    try {
      await compileSpringProgram(folder);
      expect(readdirSync(folder)).toContain('Payments.class');
    } finally {
      rmSync(folder, { recursive: true });
    }
  }, 600_000);
});
