import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';
import { cliCommand } from '../../kit/user.ts';
import { replaced } from '../../support/examples.ts';

const page = readFileSync('docs/programs/nestjs.md', 'utf8');
const [connection, sdk, token, grpc, start] = [...page.matchAll(/^```\w+\n(.*?)^```/gms)].map(([, block]) => block!);

/** The packages of the recipes, at the versions of this repository. */
export const nestPackages: readonly string[] = [
  '@nestjs/common',
  '@nestjs/core',
  '@nestjs/microservices',
  '@grpc/grpc-js',
  '@grpc/proto-loader',
  '@types/node',
  'reflect-metadata',
  'rxjs',
].map(
  (name) => `${name}@${(JSON.parse(readFileSync(`node_modules/${name}/package.json`, 'utf8')) as { version: string }).version}`,
);

/** Starts a recipe, and prints its value before and after a change. */
const main = `
  import { execFileSync } from 'node:child_process';
  const { AppModule, Payments, Settings } = await import(process.argv[2]);
  ${start}
  console.log(await app.get(Payments).apiKey());
  const changed = Settings && new Promise((done) => app.get(Settings).live.onChange(({ kind }) => kind === 'values' && done()));
  execFileSync('env-cli', ['set', 'shop/prod', 'API_KEY=second']);
  await changed;
  console.log(await app.get(Payments).apiKey());
  await app.close();`;

/** The tests of docs/programs/nestjs.md. `install` returns a project with the packed SDK and {@link nestPackages}. */
export function nestjsRecipes(install: () => string): void {
  let folder: string;

  const sh = async (command: string): Promise<string> => {
    // The CA of the cluster takes the place of a public one.
    const env = {
      PATH: `${folder}:${process.env['PATH']}`,
      HOME: folder,
      NODE_EXTRA_CA_CERTS: 'ca.pem',
      ENV_CLI_CONNECTION_FILE: 'connection',
    };
    return (await runProgram(['sh', '-ec', command], { cwd: folder, env })).stdout;
  };

  beforeAll(async () => {
    folder = install();
    const cluster = await useCluster({ access: true, http: true });
    cpSync(cluster.pem('ca'), join(folder, 'ca.pem'));
    const words = [...Object.entries(cluster.admin.env).map((pair) => pair.join('=')), ...cliCommand];
    writeIn(folder, 'env-cli', `#!/bin/sh\nexec env -u ENV_CLI_CONNECTION_FILE '${words.join("' '")}' "$@"\n`, 0o755);
    await cluster.admin.run('create shop/prod POOL_SIZE=8');
    await sh(connection! + token!);
    writeFileSync(join(folder, 'sdk.ts'), sdk!);
    writeFileSync(
      join(folder, 'grpc.ts'),
      replaced(grpc!, { 'env.example.com:443': cluster.addresses.replace('127.0.0.1', 'localhost') }),
    );
    writeFileSync(join(folder, 'main.js'), main);
    const flags =
      '--strict --skipLibCheck --experimentalDecorators --emitDecoratorMetadata --module nodenext --target es2023 --types node';
    await sh(`node "${resolve('node_modules/typescript/bin/tsc')}" ${flags} sdk.ts grpc.ts >&2`);
  }, 400_000);

  test.each(['sdk', 'grpc'])(
    'the NestJS recipe %s reads a secret, sees its change, and lets the process end',
    async (name) => {
      await sh('echo API_KEY=first | env-cli import - shop/prod --secret');
      expect(await sh(`exec node main.js ./${name}.js`)).toBe('first\nsecond\n');
    },
    180_000,
  );

  test('both NestJS recipes fail with the token of a service without a grant', async () => {
    await sh('env-cli token create blog/api > token; env-cli token create blog/api -o connection > connection');
    for (const name of ['sdk', 'grpc'])
      await expect(sh(`exec node main.js ./${name}.js`)).rejects.toThrow('service:default/blog/api');
  }, 180_000);
}
