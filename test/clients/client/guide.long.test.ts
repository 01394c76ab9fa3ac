import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { cliCommand } from '../../kit/user.ts';
import { replaced } from '../../support/examples.ts';
import { blocksOf } from '../../support/page-blocks.ts';

const pages = ['docs/programs/sdk.md', 'libs/clients/client/README.md'];
/**
 * Inside the repository, so that the examples can import the package like the program of a user.
 * Git must ignore the folder, because other suites copy the working tree at the same time.
 */
const folder = resolve(`.cache/guide-${process.pid}`);

interface Example {
  readonly title: string;
  readonly path: string;
  /** The expected output. `…` matches any text. */
  readonly output: string;
}

const examples = pages.flatMap((page, at) =>
  [...readFileSync(page, 'utf8').matchAll(/```ts\n([\s\S]*?)```(?:\s*```text\n([\s\S]*?)```)?/g)].map(
    ([, code, output], i): Example & { readonly code: string } => ({
      title: `${page}, example ${i + 1}`,
      path: join(folder, `example-${at}-${i + 1}.ts`),
      output: output ?? '',
      code: code!,
    }),
  ),
);

const { admin, processes } = await useCluster({ needs: 'signals', access: true, http: true });
const home = useFolder();
const setUp = replaced(blocksOf(pages[0]!, 'Connect, read, write')[0]!.input, { 'env-cli ': `'${cliCommand.join("' '")}' ` });
const { stdout: connection } = await runProgram(['sh', '-ec', `${setUp}printf %s "$ENV_CLI_CONNECTION"`], { env: admin.env });

writeIn(home, 'env-cli.key', randomBytes(32));
mkdirSync(folder, { recursive: true });
atEnd(() => rmSync(folder, { recursive: true }));
for (const { path, code } of examples) writeFileSync(path, code);

async function run(path: string): Promise<string> {
  const flags = ['--conditions=@env-cli/source', '--unhandled-rejections=strict'];
  const { stdout, stderr } = await runProgram([process.execPath, ...flags, path], {
    cwd: home,
    env: { ENV_CLI_CONNECTION: connection },
  });
  expect(stderr).toBe('');
  return stdout;
}

const pattern = (output: string): RegExp =>
  new RegExp(
    `^${output
      .split('…')
      .map((part) => part.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&'))
      .join('.*')}$`,
  );

test('the SDK pages contain examples', () => {
  expect(examples.length).toBeGreaterThanOrEqual(5);
  expect(examples.filter(({ output }) => output === '')).toEqual([]);
});

test.each(examples)('the example "$title" prints the documented output', async ({ path, output }) => {
  expect(await run(path)).toMatch(pattern(output));
});

test('the examples pass the type check', () => {
  const config = join(folder, 'tsconfig.json');
  const compilerOptions = { composite: false, noEmit: true, rewriteRelativeImportExtensions: false, rootDir: resolve('.') };
  const base = { extends: resolve('tsconfig.base.json'), compilerOptions, files: examples.map(({ path }) => path) };
  writeFileSync(config, JSON.stringify(base));
  const { stdout } = spawnSync(process.execPath, ['node_modules/typescript/bin/tsc', '-p', config], { encoding: 'utf8' });
  expect(stdout).toBe('');
});

test('the example with a cache starts again without the cluster, and reports that', async () => {
  const example = examples.find(({ code }) => code.includes('cache: {'))!;
  await processes.end(1);
  expect(await run(example.path)).toMatch(/^from the cache, away\ndb\.internal info 9 7\n$/);
});
