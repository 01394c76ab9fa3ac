import { readdirSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { compileSpringProgram } from './spring-program.ts';

describeWhere('the Java code of the tests', missingOf('mvn', 'javac'), () => {
  test('the Spring application compiles without a warning', async () => {
    const folder = useFolder();
    await compileSpringProgram(folder);
    expect(readdirSync(folder)).toContain('Payments.class');
  }, 600_000);
});
