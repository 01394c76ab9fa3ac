import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { build } from 'esbuild';

import { pathOf } from '../grpc/tools.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { Program } from '../../kit/program.ts';
import { packedFile } from '../../support/packed.ts';
import { nestjsRecipes, nestPackages } from './nestjs-recipes.ts';
import { oldestNode } from './oldest-node.ts';

const tsc = resolve('node_modules/typescript/bin/tsc');
const oldest = pathOf(oldestNode('20.0.0'));
const programs: readonly (readonly [name: string, node: string])[] = [
  ...(oldest === null ? [] : [['the oldest Node.js that is supported', oldest] as const]),
  ['the Node.js of this repository', process.execPath],
];
const folder = useFolder();
let tarball: string;

/** Runs the same npm that started the test. */
function npm(args: readonly string[], cwd: string): string {
  const { npm_execpath: own } = process.env;
  const options = { cwd, encoding: 'utf8', env: { ...process.env, npm_config_loglevel: 'error' } } as const;
  const child =
    own === undefined
      ? spawnSync('npm', args, { ...options, shell: true })
      : spawnSync(process.execPath, [own, ...args], options);
  if (child.status !== 0) throw new Error(`npm ${args.join(' ')}: ${child.stderr}${child.stdout}`);
  return child.stdout;
}

/** Creates a project with the packed SDK and other packages, and returns its folder. */
function install(name: string, others: readonly string[] = []): string {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), JSON.stringify({ name, private: true, type: 'module' }));
  npm(['install', '--prefer-offline', '--no-audit', '--no-fund', tarball, ...others], project);
  return project;
}

beforeAll(async () => {
  tarball = await packedFile('client');
  install('user');
});

const installed = (...path: readonly string[]): string => join(folder, 'user', 'node_modules', '@env-cli', 'client', ...path);

describe('the SDK package can be installed without other workspaces', () => {
  test('the package contains one program, its types, the protos, its README and its license', () => {
    expect(readdirSync(installed()).toSorted()).toEqual([
      'LICENSE',
      'README.md',
      'THIRD-PARTY-LICENSES.txt',
      'index.cjs',
      'index.d.cts',
      'index.d.ts',
      'index.js',
      'package.json',
      'proto',
      'require.js',
    ]);
  });

  test('the package depends only on two packages of the registry', () => {
    const manifest = JSON.parse(readFileSync(installed('package.json'), 'utf8')) as Readonly<Record<string, object>>;
    expect(Object.keys(manifest['dependencies']!)).toEqual(['@grpc/grpc-js', 'ws']);
    expect(manifest['engines']).toEqual({ node: '>=20' });
    for (const file of ['index.cjs', 'index.d.cts', 'package.json']) {
      expect(readFileSync(installed(file), 'utf8')).not.toMatch(/@env-cli\/(?!client)|env-cli\/source|workspace:/);
    }
  });

  test('the type declarations have no other imports and contain no internal members', () => {
    const types = readFileSync(installed('index.d.cts'), 'utf8');
    expect(types).not.toMatch(/^import /m);
    expect(types).not.toMatch(/@internal|WatchCarrier|Pipeline/);
  });
});

/** Writes the program with the addresses of a cluster into the directory of the user. */
function place(addresses: string): string {
  const path = join(folder, 'user', 'program.ts');
  writeFileSync(
    path,
    readFileSync('test/clients/client/installed/program.ts', 'utf8').replace("'localhost:7371'", `'${addresses}'`),
  );
  return path;
}

/** Compiles the program and runs it with the given Node.js. Stops the cluster when the program prints `ready`. */
async function output(node: string): Promise<object> {
  const { addresses, processes } = await useCluster({ needs: 'signals' });
  place(addresses);
  const user = join(folder, 'user');
  spawnSync(process.execPath, [tsc, '-p', user]);
  const program = new Program([node, '--unhandled-rejections=strict', 'program.js'], { cwd: user });
  await program.waitFor(/^ready$/m);
  await processes.end(1);
  const { exitCode, stdout, stderr } = await program.result();
  return { lines: stdout.split('\n').slice(0, -1), errors: stderr, code: exitCode };
}

describe('a program that uses the package', () => {
  test('a program passes the strict type check with only the package', () => {
    place('localhost:7371');
    const compilerOptions = {
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedIndexedAccess: true,
      skipLibCheck: false,
      target: 'es2022',
      lib: ['ES2022', 'DOM'],
      module: 'nodenext',
      types: [],
    };
    writeFileSync(join(folder, 'user', 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['program.ts'] }));
    const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', join(folder, 'user'), '--noEmit'], { encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
  });

  test.each(programs)('a program runs on %s with a real cluster, including a failure of the cluster', async (_name, program) => {
    expect(await output(program)).toEqual({
      lines: [
        'API_KEY=(secret) PORT=8080',
        'ENVIRONMENT_EXISTS',
        'CANCELLED',
        '8081',
        '8081',
        '8081',
        '1000',
        'ready',
        'cluster 8081 true',
        'DEADLINE_EXCEEDED',
        'CLIENT_CLOSED CLIENT_CLOSED',
      ],
      errors: '',
      code: 0,
    });
  });
});

describe('the ways to load the package', () => {
  let cluster: Cluster;
  let user: string;

  /** Runs Node.js with the address of the cluster, and without the options of this test run. */
  function run(node: string, cwd: string, ...args: readonly string[]): object {
    const env = { PATH: process.env['PATH'], ADDRESS: cluster.addresses };
    const { status, stdout, stderr } = spawnSync(node, args, { cwd, env, encoding: 'utf8' });
    return { status, stdout, stderr };
  }

  /** The output of `commonjs/first-calls.cjs`. */
  const success = {
    status: 0,
    stdout: 'no access token: the source was called\ntrue ENVIRONMENT_NOT_FOUND\ntrue INVALID_FIELD\n8080\n',
    stderr: '',
  };

  beforeAll(async () => {
    user = join(folder, 'user', 'commonjs');
    cpSync('test/clients/client/installed/commonjs', user, { recursive: true });
    writeFileSync(join(user, 'package.json'), '{}');
    cluster = await useCluster({ members: 1 });
  });

  test.each(programs)('require and import give the same classes on %s', (_name, node) =>
    expect(run(node, user, 'both-forms.cjs')).toEqual(success),
  );

  test('the package works in Jest without configuration', () => {
    writeFileSync(
      join(user, 'sdk.test.js'),
      "test('calls', () => require('./first-calls.cjs')(require('@env-cli/client')), 60_000);",
    );
    const cache = `--cacheDirectory=${join(folder, 'jest')}`;
    expect(run(process.execPath, user, resolve('node_modules/jest/bin/jest.js'), cache)).toMatchObject({
      status: 0,
      stdout: expect.stringContaining('true ENVIRONMENT_NOT_FOUND'),
    });
  });

  test.each([
    ['esm', 'both-forms.cjs', 'bundle.mjs'],
    ['esm', 'imports.mjs', 'bundle.mjs'],
    ['cjs', 'both-forms.cjs', 'bundle.cjs'],
  ] as const)('the package works in a bundle of esbuild in the format %s, from %s', async (format, entry, name) => {
    // No `node_modules` lies above the bundle.
    const outfile = join(folder, name);
    const { warnings } = await build({ entryPoints: [join(user, entry)], outfile, format, bundle: true, platform: 'node' });
    expect(warnings).toEqual([]);
    expect(run(oldest ?? process.execPath, folder, name)).toEqual(success);
  });

  test.each([
    ['node16', 'node16'],
    ['commonjs', 'node10'],
    ['preserve', 'bundler'],
  ])(
    'a CommonJS file and an ES module get the same types with the module %s and the resolution %s',
    (module, moduleResolution) => {
      writeFileSync(
        join(user, 'required.cts'),
        "import { connect } from '@env-cli/client';\nexport const client = connect('a');",
      );
      writeFileSync(
        join(user, 'imported.mts'),
        `import type { Client } from '@env-cli/client';
      import { client } from './required.cjs';
      export const same: Promise<Client> = client;
      // @ts-expect-error The type is known.
      export const other: Promise<string> = client;`,
      );
      const compilerOptions = {
        strict: true,
        noEmit: true,
        target: 'es2022',
        types: [],
        ignoreDeprecations: '6.0',
        module,
        moduleResolution,
      };
      writeFileSync(join(user, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['required.cts', 'imported.mts'] }));
      expect(run(process.execPath, user, tsc)).toEqual({ status: 0, stdout: '', stderr: '' });
    },
  );
});

describe('docs/programs/nestjs.md', () => {
  nestjsRecipes(() => install('nest', nestPackages));
});
