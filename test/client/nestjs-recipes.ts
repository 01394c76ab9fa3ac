import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { LocalCluster } from '../support/cluster.ts';
import { replaced } from '../support/examples.ts';

const page = readFileSync('docs/nestjs.md', 'utf8');
const [setup, sdk, grpc, start] = [...page.matchAll(/^```\w+\n(.*?)^```/gms)].map(([, block]) => block!);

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

/** The tests of docs/nestjs.md. `install` returns a project with the packed SDK and {@link nestPackages}. */
export function nestjsRecipes(install: () => string): void {
  let folder: string;
  let cluster: LocalCluster;

  const sh = async (command: string): Promise<string> => {
    const env = { PATH: `${folder}:${process.env['PATH']}`, HOME: folder };
    return (await promisify(execFile)('sh', ['-ec', command], { cwd: folder, env, timeout: 120_000 })).stdout;
  };

  beforeAll(async () => {
    folder = install();
    const cli = `node "${resolve('dist/lib/env-cli.js')}"`;
    await sh(`${cli} certs create certs --user alice --members 1 && cp certs/ca.pem .`);
    const files = { ca: 'ca', cert: 'member-1', key: 'member-1-key' };
    const tls = Object.entries(files).map(([flag, file]) => `--tls-${flag}=${folder}/certs/${file}.pem`);
    cluster = await LocalCluster.start({ memberCount: 1, memberFlags: () => [...tls, '--client-certificates=optional'] });
    const admin = `ENV_CLI_ENDPOINT=${cluster.addresses} ENV_CLI_CA=ca.pem ENV_CLI_CERT=certs/user-alice.pem ENV_CLI_KEY=certs/user-alice-key.pem`;
    writeFileSync(join(folder, 'env-cli'), `#!/bin/sh\n${admin} exec ${cli} "$@"\n`, { mode: 0o755 });
    await sh(
      `env-cli grant alice admin; env-cli access dry-run; env-cli access on; env-cli create shop/prod POOL_SIZE=8; ${setup}`,
    );
    for (const [name, source] of Object.entries({ sdk, grpc }))
      writeFileSync(join(folder, `${name}.ts`), replaced(source!, { 'env.example.com:7371': cluster.addresses }));
    writeFileSync(join(folder, 'main.js'), main);
    const flags =
      '--strict --skipLibCheck --experimentalDecorators --emitDecoratorMetadata --module nodenext --target es2023 --types node';
    await sh(`node "${resolve('node_modules/typescript/bin/tsc')}" ${flags} sdk.ts grpc.ts >&2`);
  }, 400_000);
  afterAll(() => cluster?.close());

  test.each(['sdk', 'grpc'])(
    'the NestJS recipe %s reads a secret, sees its change, and lets the process end',
    async (name) => {
      await sh('echo API_KEY=first | env-cli import - shop/prod --secret');
      expect(await sh(`exec node main.js ./${name}.js`)).toBe('first\nsecond\n');
    },
    180_000,
  );

  test('both NestJS recipes fail with the token of a service without a grant', async () => {
    await sh('env-cli token create blog/api > token');
    for (const name of ['sdk', 'grpc'])
      await expect(sh(`exec node main.js ./${name}.js`)).rejects.toThrow('service:default/blog/api');
  }, 180_000);
}
