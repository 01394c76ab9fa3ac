import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';

import { python, type Tool } from '../grpc/tools.ts';
import { go, goMissing } from '../../support/go-checks.ts';

/** The variable `PYTHON` selects another version for the scenarios. */
const pythonProgram = process.env['PYTHON'] ?? 'python3';
const pythonFound = spawnSync(pythonProgram, ['-c', 'import sys; assert sys.version_info >= (3, 13); print(sys.executable)'], {
  encoding: 'utf8',
});

export const sdksMissing: string | null = pythonFound.status === 0 ? goMissing : 'it needs Python 3.13 or newer';

/** Python compiles each module once, and writes nothing beside the sources. */
export const pythonEnv = { PYTHONPATH: resolve('sdk/python/src'), PYTHONPYCACHEPREFIX: resolve('.cache/python') } as const;

/** A Python with the tools that check and build the SDK. */
export function pythonTools(): Tool {
  return python('python-sdk', [
    'ruff==0.17.9',
    'mypy==2.5.0',
    'pydantic==2.14.4',
    'pydantic-settings==2.17.1',
    'flit_core==4.2.0',
  ]);
}

export interface Sdk {
  readonly name: 'Python' | 'Go';
  readonly command: readonly [string, ...string[]];
}

/** `root` contains the folder `sdk`. For another one than this clone, the Python driver needs its `PYTHONPATH`. */
export async function buildDrivers(directory: string, root = '.'): Promise<readonly Sdk[]> {
  const program = resolve(directory, 'go-driver');
  await go(resolve(root, 'sdk/go'), 'build', '-ldflags=-s -w', '-o', program, './internal/driver');
  return [
    // With -S, Python finds only its standard library.
    { name: 'Python', command: [pythonFound.stdout.trim(), '-S', resolve(root, 'sdk/python/tests/driver.py')] },
    { name: 'Go', command: [program] },
  ];
}
