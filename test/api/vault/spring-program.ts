import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';

import { cachedToolAsync } from '../../support/tool-cache.ts';

const run = (program: string, args: readonly string[]) => promisify(execFile)(program, args, { cwd: 'test/api/vault/spring' });

/** Compiles the Spring application into a folder, and returns its class path. Each warning is an error. */
export async function compileSpringProgram(folder: string): Promise<string> {
  const libraries = await cachedToolAsync('spring', [readFileSync('test/api/vault/spring/pom.xml', 'utf8')], (home) =>
    run('mvn', [
      '--batch-mode',
      '--quiet',
      `-Dmaven.repo.local=${join(home, 'repository')}`,
      `-Dmdep.outputFile=${join(home, 'class-path')}`,
      'dependency:build-classpath',
    ]),
  );
  const classPath = `${folder}${delimiter}${readFileSync(join(libraries, 'class-path'), 'utf8')}`;
  await run('javac', ['-Xlint:all,-path', '-Werror', '-cp', classPath, '-d', folder, 'Payments.java']);
  return classPath;
}
