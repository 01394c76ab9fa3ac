import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';

const run = (program: string, args: readonly string[]) => promisify(execFile)(program, args, { cwd: 'test/vault/spring' });

/** Compiles the Spring application into a folder, and returns its class path. Each warning is an error. */
export async function compileSpringProgram(folder: string): Promise<string> {
  const file = join(folder, 'class-path');
  await run('mvn', [
    '--batch-mode',
    '--quiet',
    `-Dmaven.repo.local=${resolve('.cache/maven')}`,
    `-Dmdep.outputFile=${file}`,
    'dependency:build-classpath',
  ]);
  const classPath = `${folder}${delimiter}${readFileSync(file, 'utf8')}`;
  await run('javac', ['-Xlint:all,-path', '-Werror', '-cp', classPath, '-d', folder, 'Payments.java']);
  return classPath;
}
