import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { useFolder, writeIn } from '../kit/folder.ts';

export interface SampleRun {
  readonly status: number | null;
  readonly output: string;
  /** The names of the suites that were loaded, in their order. */
  readonly started: readonly string[];
}

/** A repository with small suites, on which the tools of `npm test` run with one worker. */
export class SampleProject {
  readonly #folder = useFolder();

  /** Takes the code of each suite by its name. Without durations, Jest starts with the largest file, which is the first one here. */
  constructor(suites: Readonly<Record<string, string>>, config: object = {}) {
    const jest = { runner: resolve('tools/tests/runner.ts'), transform: {}, cache: false, cacheDirectory: '<rootDir>/.cache' };
    this.write('package.json', JSON.stringify({ type: 'module', jest: { ...jest, ...config } }));
    this.write('.gitignore', '.cache\n*.log\n');
    for (const [index, [name, code]] of Object.entries(suites).entries()) {
      const head = `import fs from 'node:fs'; import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';`;
      this.write(`${name}.test.ts`, `${head}\nfs.appendFileSync('started.log', '${name} ');\n${code}`.padEnd(2_000 - index));
    }
    execFileSync('git', ['init', '--quiet', this.#folder]);
  }

  write(file: string, text: string): void {
    writeIn(this.#folder, file, text);
  }

  read(file: string): string {
    return readFileSync(join(this.#folder, file), 'utf8');
  }

  run(...options: readonly string[]): SampleRun {
    this.write('started.log', '');
    const args = [resolve('tools/tests/test.mjs'), 'test.ts', '--maxWorkers=1', '--reporters=default', '--no-colors', ...options];
    const { status, stderr } = spawnSync(process.execPath, ['--conditions=@env-cli/source', ...args], {
      cwd: this.#folder,
      encoding: 'utf8',
    });
    return { status, output: stderr, started: this.read('started.log').match(/\S+/g) ?? [] };
  }
}
