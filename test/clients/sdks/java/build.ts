import { execFile } from 'node:child_process';
import { cpSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { cachedTool, cachedToolAsync } from '../../../support/tool-cache.ts';

export const javaPrograms = ['mvn', 'javac'] as const;

const blocks = [...readFileSync('docs/programs/java.md', 'utf8').matchAll(/```sh\n(.*?)```/gs)].map(([, block]) =>
  block!.trimEnd(),
);
const [build = '', setUp = '', variables = '', runs = ''] = blocks;
const [get = '', set = '', follow = ''] = runs.split('\n');
/** The commands of docs/programs/java.md. */
export const page = { setUp, variables, get, set, follow } as const;

const read = (path: string): string => readFileSync(join('sdk/java', path), 'utf8');

/** Compiles the whole API and the example with the command of the page, and returns the folder `target`. Each warning is an error. */
export async function buildExample(): Promise<string> {
  const paths = globSync(['pom.xml', 'proto/**/*.proto', 'src/**/*.java'], { cwd: 'sdk/java' }).toSorted();
  const repository = cachedTool('java-libraries', [read('pom.xml')], () => undefined);
  const project = await cachedToolAsync('java-example', [build, ...paths, ...paths.map(read)], async (cwd) => {
    for (const path of paths) cpSync(join('sdk/java', path), join(cwd, path));
    const options = ['--batch-mode', `-Dmaven.repo.local=${repository}`, '-Dmaven.compiler.failOnWarning=true'];
    await promisify(execFile)('sh', ['-c', `${build} "$@" >&2`, 'sh', ...options], { cwd });
  });
  return join(project, 'target');
}
